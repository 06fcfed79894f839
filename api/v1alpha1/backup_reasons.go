package v1alpha1

// ConditionReclaimed on a deleted Backup with reclaimPolicy Delete is False until its data is gone from the store.
const ConditionReclaimed = "Reclaimed"

// Reasons of a Backup's conditions and events. A failure of the Job or the store has its cause as the reason.
const (
	// ReasonBackupClusterNotFound: the Cluster does not exist or is being deleted.
	ReasonBackupClusterNotFound = "ClusterNotFound"
	// ReasonBackupClusterRecovering: the backup is waiting for the Cluster's recovery to finish.
	ReasonBackupClusterRecovering = "ClusterRecovering"
	// ReasonBackupInstanceJoining: the backup is waiting for an instance to finish joining the Cluster.
	ReasonBackupInstanceJoining = "InstanceJoining"
	// ReasonBackupQueued: the backup is waiting for another Backup of the same Cluster.
	ReasonBackupQueued = "Queued"
	// ReasonBackupStarting: the backup's Job is being created.
	ReasonBackupStarting = "Starting"
	// ReasonBackupJobPending: the backup's Job exists but is not running yet.
	ReasonBackupJobPending = "JobPending"
	// ReasonBackupRunning: the backup's Job is running.
	ReasonBackupRunning = "Running"
	// ReasonBackupRetrying: the backup's Job lost its Pod or filled its scratch volume, and the backup starts again.
	ReasonBackupRetrying = "Retrying"
	// ReasonBackupCompleted: the backup is in the store.
	ReasonBackupCompleted = "Completed"
	// ReasonBackupCanceled: the Cluster, the Job or the Backup was deleted before the backup finished.
	ReasonBackupCanceled = "Canceled"
	// ReasonBackupMethodUnsupported: the requested backup method is not supported.
	ReasonBackupMethodUnsupported = "MethodUnsupported"
	// ReasonBackupDeleting: the backup's data is being deleted from the store.
	ReasonBackupDeleting = "Deleting"
)

// Reasons of a ScheduledBackup's condition Scheduled.
const (
	// ReasonScheduleActive: Backups are created as scheduled.
	ReasonScheduleActive = "Active"
	// ReasonScheduleInvalid: the schedule or its settings are invalid.
	ReasonScheduleInvalid = "InvalidSchedule"
	// ReasonScheduleSuspended: spec.suspend is true.
	ReasonScheduleSuspended = "Suspended"
	// ReasonSchedulePreviousRunning: the next Backup is waiting for the previous one to finish.
	ReasonSchedulePreviousRunning = "PreviousBackupUnfinished"
)

// Reasons of events about backups that are not also the reason of a condition.
const (
	// EventBackupCreated: a ScheduledBackup created a Backup.
	EventBackupCreated = "BackupCreated"
	// EventBackupIncomplete: the backup completed, but does not include the data of some tables.
	EventBackupIncomplete = "TablesNotCopied"
	// EventBackupDataDeleted: the backup's data was deleted from the store.
	EventBackupDataDeleted = "BackupDataDeleted"
	// EventBackupDataKept: the Backup was deleted, but its data stays in the store despite reclaimPolicy Delete.
	EventBackupDataKept = "BackupDataKept"
	// EventScratchRetained: the StorageClass of a Job's scratch volume keeps the volume after the Job.
	EventScratchRetained = "ScratchVolumeRetained"
	// EventBackupsUnavailable: the Cluster configures backups, but this operator installation cannot run them.
	EventBackupsUnavailable = "BackupsUnavailable"
)
