package v1alpha1

// ConditionReclaimed on a deleted Backup with reclaimPolicy Delete is False until its data is gone from the store.
const ConditionReclaimed = "Reclaimed"

// Reasons of a Backup's conditions and events. A failure of the Job or the store has its cause as the reason.
const (
	ReasonBackupClusterNotFound   = "ClusterNotFound"
	ReasonBackupClusterRecovering = "ClusterRecovering"
	ReasonBackupInstanceJoining   = "InstanceJoining"
	ReasonBackupQueued            = "Queued"
	ReasonBackupStarting          = "Starting"
	ReasonBackupJobPending        = "JobPending"
	ReasonBackupRunning           = "Running"
	ReasonBackupCompleted         = "Completed"
	ReasonBackupCanceled          = "Canceled"
	ReasonBackupMethodUnsupported = "MethodUnsupported"
	ReasonBackupDeleting          = "Deleting"
)

// Reasons of a ScheduledBackup's condition Scheduled.
const (
	ReasonScheduleActive          = "Active"
	ReasonScheduleInvalid         = "InvalidSchedule"
	ReasonScheduleSuspended       = "Suspended"
	ReasonSchedulePreviousRunning = "PreviousBackupUnfinished"
)

// Reasons of events about backups that are not also the reason of a condition.
const (
	EventBackupCreated      = "BackupCreated"
	EventBackupIncomplete   = "TablesNotCopied"
	EventBackupDataDeleted  = "BackupDataDeleted"
	EventBackupDataKept     = "BackupDataKept"
	EventBackupsUnavailable = "BackupsUnavailable"
)
