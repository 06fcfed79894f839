package protocol

import "time"

// PathAccounts takes a Declaration by PUT and returns a DeclarationResult. Only the operator may call it. The status is
// 409 unless the instance is the writable primary of the Declaration's generation.
const PathAccounts = "/v1/accounts"

// The kinds of Owner.
const (
	// OwnerCluster declares managed roles. Only it may grant administrative privileges.
	OwnerCluster      = "Cluster"
	OwnerDatabase     = "Database"
	OwnerDatabaseUser = "DatabaseUser"
)

// Owner is the object that declares an account. It has no UID, so it still matches after a restore.
type Owner struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

func (o Owner) String() string { return o.Kind + "/" + o.Name }

// Declaration is the desired schema and accounts of one object. Accounts that it does not list are left alone.
type Declaration struct {
	// Generation is the currentPrimaryGeneration of the primary that may apply it.
	Generation int64 `json:"generation"`
	Owner      Owner `json:"owner"`
	// Adopt takes over, or drops, existing accounts that Owner does not own.
	Adopt bool `json:"adopt,omitempty"`
	// Inherit takes over the accounts of another object, unless that is among Rivals. It drops none of them.
	Inherit bool `json:"inherit,omitempty"`
	// Rivals are the other objects that declare one of the accounts.
	Rivals []Owner `json:"rivals,omitempty"`
	// GracePeriod is how long a replaced password stays valid. The primary discards it without another request.
	GracePeriod time.Duration     `json:"gracePeriod,omitempty"`
	Schema      *DeclaredSchema   `json:"schema,omitempty"`
	Accounts    []DeclaredAccount `json:"accounts,omitempty"`
}

// DeclaredSchema is a schema as it should be. An empty character set or collation is not compared.
type DeclaredSchema struct {
	Name         string `json:"name"`
	Absent       bool   `json:"absent,omitempty"`
	CharacterSet string `json:"characterSet,omitempty"`
	Collation    string `json:"collation,omitempty"`
}

// DeclaredAccount is an account as it should be. Of an absent or removed one, only Name and Host are read.
type DeclaredAccount struct {
	Name string `json:"name"`
	// Host defaults to %.
	Host      string        `json:"host,omitempty"`
	Absent    bool          `json:"absent,omitempty"`
	Password  Password      `json:"password,omitempty"`
	Superuser bool          `json:"superuser,omitempty"`
	Limits    AccountLimits `json:"limits,omitzero"`
	// RequireTLS is none, ssl or x509. Empty means none.
	RequireTLS string `json:"requireTLS,omitempty"`
	Comment    string `json:"comment,omitempty"`
	// Grants is the complete set of grants, and Revokes that of partial revokes.
	Grants  []DeclaredGrant `json:"grants,omitempty"`
	Revokes []DeclaredGrant `json:"revokes,omitempty"`

	// The fields below need api.ProtocolSafeDefaults.

	// Removed locks the account if Owner owns it. Every instance then ends its sessions. Declaring it again unlocks it.
	Removed bool `json:"removed,omitempty"`
	// KeepPassword leaves the password of an account that is adopted, now or earlier. Password may then be empty.
	KeepPassword bool `json:"keepPassword,omitempty"`
	// FormerHosts are the hosts of removed accounts with this name that Host includes. The server prefers them to this
	// account, so locking them would lock its clients out. They become copies of it instead, as do those that are
	// already locked.
	FormerHosts []string `json:"formerHosts,omitempty"`
}

// Password is text that the fmt package does not print. It must be valid UTF-8 to survive JSON.
type Password string

func (Password) String() string { return "[redacted]" }

// GoString implements fmt.GoStringer.
func (p Password) GoString() string { return p.String() }

// AccountLimits are an account's resource limits. 0 means no limit.
type AccountLimits struct {
	UserConnections    int64 `json:"userConnections,omitempty"`
	QueriesPerHour     int64 `json:"queriesPerHour,omitempty"`
	UpdatesPerHour     int64 `json:"updatesPerHour,omitempty"`
	ConnectionsPerHour int64 `json:"connectionsPerHour,omitempty"`
}

// DeclaredGrant is a grant as the user wrote it. On defaults to the Declaration's schema, or else to *.*.
type DeclaredGrant struct {
	Privileges []string `json:"privileges"`
	On         string   `json:"on,omitempty"`
}

// DeclarationResult has one result for the schema, if there is one, and one for each account, in the order of the
// Declaration. An item that fails does not stop the others.
type DeclarationResult struct {
	Schema   *ItemResult  `json:"schema,omitempty"`
	Accounts []ItemResult `json:"accounts,omitempty"`
}

// ItemOutcome is whether a schema or an account matches its declaration, or why not. It can be a condition's reason.
type ItemOutcome string

// The outcomes.
const (
	// ItemApplied: the server matches the declaration.
	ItemApplied ItemOutcome = "Applied"
	// ItemConflict: the account exists and has another owner, or none. It was not changed or dropped.
	ItemConflict ItemOutcome = "UserConflict"
	// ItemInvalid: the declaration is wrong, or this server does not support it. Nothing was changed.
	ItemInvalid ItemOutcome = "Invalid"
	// ItemNeedsPassword: the declaration has no password, and the account has none to keep. Nothing was changed.
	ItemNeedsPassword ItemOutcome = "NeedsPassword"
	// ItemBusy: a lock, missing semi-sync replicas or a step-down prevented the change. Retry in a few seconds.
	ItemBusy ItemOutcome = "Busy"
	// ItemFailed: the server rejected a statement. Earlier statements may have taken effect.
	ItemFailed ItemOutcome = "Failed"
)

// ItemResult is the result for one schema or account. It contains no password.
type ItemResult struct {
	// Name is the schema's name, or name@host.
	Name    string      `json:"name"`
	Outcome ItemOutcome `json:"outcome"`
	// Message explains an outcome other than ItemApplied.
	Message string `json:"message,omitempty"`
	// Unusable is why an account cannot log in although it matches its declaration.
	Unusable string `json:"unusable,omitempty"`
	// KeptPassword is set if the account has its own password, and not the declared one.
	KeptPassword bool `json:"keptPassword,omitempty"`
	// FormerHosts are the hosts of locked, removed accounts that this request has made copies of the account.
	FormerHosts []string `json:"formerHosts,omitempty"`
	// Changes describes what this request changed, such as "set the password". It is empty if nothing was written.
	Changes []string `json:"changes,omitempty"`
}
