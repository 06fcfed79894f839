package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ContinuousArchivingStatus is the state of the binary log archive, as the primary last reported it.
type ContinuousArchivingStatus struct {
	// Enabled is true while archiving is on.
	// +optional
	Enabled bool `json:"enabled,omitempty"`
	// LastArchivedBinlog is the primary's binary log file that was last uploaded from.
	// +optional
	LastArchivedBinlog string `json:"lastArchivedBinlog,omitempty"`
	// LastArchivedGTID is the covered set: the transactions that are archived or precede the oldest base backup.
	// +optional
	LastArchivedGTID string `json:"lastArchivedGTID,omitempty"`
	// OldestGTIDPosition is the MariaDB GTID position at which the oldest archived binary log starts. The operator
	// keeps the entries of mariadbTimeline from there on.
	// +optional
	OldestGTIDPosition string `json:"oldestGTIDPosition,omitempty"`
	// LastArchivedTime is when transactions were last uploaded.
	// +optional
	LastArchivedTime *metav1.Time `json:"lastArchivedTime,omitempty"`
	// PendingFiles counts the primary's closed binary log files that hold unarchived transactions.
	// +optional
	PendingFiles int32 `json:"pendingFiles,omitempty"`
	// LastFailureReason is the most recent archiving error.
	// +optional
	LastFailureReason string `json:"lastFailureReason,omitempty"`
	// LastFailureTime is when that error began.
	// +optional
	LastFailureTime *metav1.Time `json:"lastFailureTime,omitempty"`
	// DisownedGTIDs are archived transactions that a failover left behind. Recovery skips them, and an instance that
	// holds one is diverged.
	// +optional
	DisownedGTIDs string `json:"disownedGTIDs,omitempty"`
	// MissingGTIDs are committed transactions that are neither in the archive nor in any reachable instance's binary
	// log. Recovery cannot cross them without a later base backup.
	// +optional
	MissingGTIDs string `json:"missingGTIDs,omitempty"`
	// HistoryStartedAt is when the archive last started a new history, because the primary's binary log no longer
	// continued the archived one. That follows a reset of the binary log or a volume restored from a snapshot.
	// +optional
	HistoryStartedAt *metav1.Time `json:"historyStartedAt,omitempty"`
}

// ClusterBackupStatus summarizes the Cluster's backups.
type ClusterBackupStatus struct {
	// ArchiveID is the directory of this Cluster in the store: its UID.
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
	// LastSuccessful is when the newest backup completed.
	// +optional
	LastSuccessful *metav1.Time `json:"lastSuccessful,omitempty"`
	// OldestGTIDPosition is the MariaDB GTID position of the oldest base backup, while archiving is off. The operator
	// keeps the entries of mariadbTimeline from there on.
	// +optional
	OldestGTIDPosition string `json:"oldestGTIDPosition,omitempty"`
	// LastVerified is when a verification last passed.
	// +optional
	LastVerified *metav1.Time `json:"lastVerified,omitempty"`
	// LastVerifiedLongTerm is the ID of the long-term backup that was verified last.
	// +optional
	LastVerifiedLongTerm string `json:"lastVerifiedLongTerm,omitempty"`
	// Verification is the last verification that was started.
	// +optional
	Verification *VerificationStatus `json:"verification,omitempty"`
	// Recoverable lists the time ranges that targetTime can name, oldest first.
	// +listType=atomic
	// +optional
	Recoverable []RecoverableWindow `json:"recoverable,omitempty"`
}

// VerificationStatus is one run of the backup verification.
type VerificationStatus struct {
	// Request is the last value of the annotation mysql.cnmsql.co/verify-backup for which a run was started.
	// +optional
	Request string `json:"request,omitempty"`
	// JobName is the Job of this run.
	// +optional
	JobName string `json:"jobName,omitempty"`
	// Retries counts how often this run started again, as after an eviction or a full scratch volume.
	// +optional
	Retries int32 `json:"retries,omitempty"`
	// VolumeSnapshot is the source of the Job's scratch volume, if the run starts from a snapshot backup.
	// +optional
	VolumeSnapshot string `json:"volumeSnapshot,omitempty"`
	// StartedAt is when the run started.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// StoppedAt is when it passed or failed; the condition BackupVerified has the result.
	// +optional
	StoppedAt *metav1.Time `json:"stoppedAt,omitempty"`
	// RecoverySeconds is how long restore and replay took.
	// +optional
	RecoverySeconds int64 `json:"recoverySeconds,omitempty"`
	// Progress is set while it runs.
	// +optional
	Progress *JobProgress `json:"progress,omitempty"`
}

// RecoverableWindow is a time range in which every point can be recovered.
type RecoverableWindow struct {
	// From is the earliest point.
	From metav1.Time `json:"from"`
	// To is the latest point. It is absent while archiving keeps up with the primary.
	// +optional
	To *metav1.Time `json:"to,omitempty"`
}

// RecoveryStatus records what a recovered Cluster was created from.
type RecoveryStatus struct {
	// ArchiveID is the source's archive.
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
	// Automatic is true if recoverIfExists chose it.
	// +optional
	Automatic bool `json:"automatic,omitempty"`
	// BackupID is the base backup that was restored.
	// +optional
	BackupID string `json:"backupID,omitempty"`
	// EndGTID is exactly the set of transactions that the recovered data holds.
	// +optional
	EndGTID string `json:"endGTID,omitempty"`
	// EndTime is the commit time of the last replayed transaction, or the time of the base backup if none was replayed.
	// +optional
	EndTime *metav1.MicroTime `json:"endTime,omitempty"`
	// Warning lists what needed attention when the recovery ended: disabled scheduled events, tables without their rows,
	// and tables that a replication group cannot write to.
	// +optional
	Warning string `json:"warning,omitempty"`
}
