package v1alpha1

// Metadata of the Backups that the operator creates when no base backup reaches the end of the archive.
const (
	// LabelAutomaticBackup holds the Cluster's UID.
	LabelAutomaticBackup = "mysql.cnmsql.co/automatic-backup"
	// AnnotationBackupAttempt counts consecutive automatic Backups, from 1. The delay before the next one doubles with it.
	AnnotationBackupAttempt = "mysql.cnmsql.co/backup-attempt"
)

// Reasons of a Cluster's backup conditions, and of the events that report their changes. The reason of a failure is its
// cause, such as StoreUnreachable.
const (
	ReasonArchiving         = "Archiving"
	ReasonArchiverStarting  = "ArchiverStarting"
	ReasonArchiverOutdated  = "RestartRequired"
	ReasonArchiveForked     = "TransactionsDisowned"
	ReasonArchiveLinear     = "NotForked"
	ReasonBaseBackupExists  = "BackupAvailable"
	ReasonNoBaseBackup      = "NoBaseBackup"
	ReasonArchiveGap        = "ArchiveGap"
	ReasonVerifying         = "Verifying"
	ReasonVerified          = "Verified"
	ReasonRecoveryCompleted = "RecoveryCompleted"
)

// Reasons of the other events about a Cluster's archive.
const (
	EventAutomaticBackup      = "AutomaticBackup"
	EventBackupsExpired       = "BackupsExpired"
	EventRetentionIncomplete  = "RetentionIncomplete"
	EventUnarchivedPurged     = "UnarchivedBinlogsPurged"
	EventArchiveDeleted       = "ArchiveDeleted"
	EventArchiveRetained      = "ArchiveRetained"
	EventArchiveDeletionWaits = "ArchiveDeletionBlocked"
)
