package v1alpha1

// FinalizerDrop keeps a Database or DatabaseUser with reclaimPolicy delete until the primary has dropped what it
// declares.
const FinalizerDrop = "mysql.cnmsql.co/drop"

// Reasons of the condition Applied. It also uses ReasonInvalid, ReasonNoPrimary, ReasonHibernated, ReasonSecretMissing
// and ReasonSecretIncomplete.
const (
	// ReasonApplied: the primary matches the Database or DatabaseUser.
	ReasonApplied = "Applied"
	// ReasonAccountClusterNotFound: the Cluster that a Database or DatabaseUser names does not exist or is being deleted.
	ReasonAccountClusterNotFound = "ClusterNotFound"
	// ReasonClusterReadOnly: a database, an account, a password change or a restore waits until the replica cluster is promoted.
	ReasonClusterReadOnly = "ClusterReadOnly"
	// ReasonDuplicate: an older object, a managed role or the Cluster's bootstrap already declares the schema or account.
	ReasonDuplicate = "Duplicate"
	// ReasonUserConflict: the account exists in the server and does not belong to this object.
	ReasonUserConflict = "UserConflict"
	// ReasonServerRefused: the primary rejected a statement for a database or account; the operator retries.
	ReasonServerRefused = "ServerRefused"
	// ReasonAccountUnusable: the account exists as declared, but it is locked, its password has expired, or no client
	// can match its host.
	ReasonAccountUnusable = "AccountUnusable"
)

// Events about databases and accounts.
const (
	// EventApplied: the primary was changed to match a Database, a DatabaseUser or a managed role.
	EventApplied = "Applied"
	// EventNotApplied: a Database, a DatabaseUser or a managed role cannot be applied, or a removed account cannot be locked.
	EventNotApplied = "NotApplied"
	// EventAccountLocked: an account was locked, because nothing declares it any more.
	EventAccountLocked = "AccountLocked"
	// EventDriftRepaired: a schema or account had been changed in the server and was restored to its declared state.
	EventDriftRepaired = "DriftRepaired"
	// EventSchemaRetained: a deleted Database's schema was kept despite reclaimPolicy delete, because another Database
	// declares it.
	EventSchemaRetained = "SchemaRetained"
)

// The keys of status.managedRolesStatus.byStatus.
const (
	RolesReconciled = "reconciled"
	RolesPending    = "pending-reconciliation"
)
