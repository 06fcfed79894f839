package v1alpha1

// ConditionCleanedUp on a Restore is False while its account or its staging databases may exist in the Cluster.
const ConditionCleanedUp = "CleanedUp"

// FinalizerRestore keeps a Restore until its account and its staging databases are removed from the Cluster.
const FinalizerRestore = "mysql.cnmsql.co/restore-cleanup"

// Reasons of a Restore's conditions and events, besides those that it shares with a Backup.
const (
	// ReasonRestoreClusterUpgrading: the restore is waiting until all instances run the same server series.
	ReasonRestoreClusterUpgrading = "ClusterUpgrading"
	// ReasonRestoreRepeated: an undo changed nothing, because a Restore with its name and spec had run before.
	ReasonRestoreRepeated = "Repeated"
	// ReasonRestoreInUse: the restore still needs its account and its staging databases.
	ReasonRestoreInUse = "InUse"
	// ReasonRestoreCleaningUp: the restore's account and staging databases are being removed.
	ReasonRestoreCleaningUp = "CleaningUp"
	// ReasonRestoreCleanedUp: the restore's account and staging databases are removed.
	ReasonRestoreCleanedUp = "CleanedUp"
)

// Reasons of a Restore's events.
const (
	// EventRestoreWarning: the restore completed, and its status.warning lists what needs attention.
	EventRestoreWarning = "RestoreWarning"
)
