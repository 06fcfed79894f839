package protocol

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// "instance job" reads a Job from JobFile, serves its Progress as JSON at PathProgress on the probe port, and writes a
// JobResult to its termination message. It exits with 1 if the result has a Failure.
const (
	JobFile      = "/etc/cnmsql/job/job.json"
	PathProgress = "/progress"
	// JobScratchDir is the scratch volume of backup and verify Jobs.
	JobScratchDir = "/var/lib/mysql"
	// MaxJobResult is the size limit of a termination message, in bytes.
	MaxJobResult = 4096
)

// Job is one task on an archive. Exactly one of Backup, Verify, Prune, Delete and Restore is set.
type Job struct {
	Destination Destination `json:"destination"`
	Backup      *BackupJob  `json:"backup,omitempty"`
	Verify      *VerifyJob  `json:"verify,omitempty"`
	Prune       *PruneJob   `json:"prune,omitempty"`
	Delete      *DeleteJob  `json:"delete,omitempty"`
	// Restore has its own source, and no Destination.
	Restore *RestoreJob `json:"restore,omitempty"`
}

// ServerSettings are the Cluster's spec.mysql settings, for the server that a Job runs.
type ServerSettings struct {
	Parameters      map[string]string `json:"parameters,omitempty"`
	AdditionalFiles map[string]string `json:"additionalFiles,omitempty"`
	Plugins         []string          `json:"plugins,omitempty"`
}

// BackupJob takes a base backup.
type BackupJob struct {
	ID     string         `json:"id"`
	Name   string         `json:"name"`
	Donor  Donor          `json:"donor"`
	Server ServerSettings `json:"server"`
	// Logical dumps the copy instead of uploading its files.
	Logical *DatabaseSelection `json:"logical,omitempty"`
	// Checksums records a checksum of every table, for verification.
	Checksums bool `json:"checksums,omitempty"`
	// Differential stores only the pages that differ from the newest full backup, if that is possible.
	Differential bool `json:"differential,omitempty"`
	// Snapshot is set for method volumeSnapshot. Donor then has only its Instance.
	Snapshot *SnapshotBackup `json:"snapshot,omitempty"`
	// Timeline is that of a MariaDB Cluster when the Job was created. The donor sends later entries with the copy.
	Timeline []gtid.TimelineEntry `json:"timeline,omitempty"`
	// DonorChosenAt is set with Group Replication. It is by the operator's clock, like the times of the group's recoveries.
	DonorChosenAt time.Time `json:"donorChosenAt,omitzero"`
	// Origins are those of the primary, which the donor follows. It may be nil.
	Origins *Origins `json:"origins,omitempty"`
}

// Donor is the instance to clone, with the replication account and its TLS material in PEM.
type Donor struct {
	Instance    string `json:"instance"`
	Host        string `json:"host"`
	Port        uint16 `json:"port"`
	User        string `json:"user"`
	Password    string `json:"password"`
	CA          string `json:"ca"`
	Certificate string `json:"certificate"`
	Key         string `json:"key"`
	// ControlPort serves PathCopy, which replaces the clone on MariaDB.
	ControlPort uint16 `json:"controlPort,omitempty"`
	// Critical is true if commits wait for this instance, so that the clone must leave it most of its disk.
	Critical bool `json:"critical,omitempty"`
}

// VerifyJob restores and checks the archive.
type VerifyJob struct {
	Server ServerSettings `json:"server"`
	SQL    []string       `json:"sql,omitempty"`
	// LastLongTerm is the long-term backup that was verified last. This run takes the next one.
	LastLongTerm string `json:"lastLongTerm,omitempty"`
}

// PruneJob applies the retention policy and removes orphaned objects.
type PruneJob struct {
	// Retention is the recovery window; 0 keeps every backup.
	Retention time.Duration `json:"retention,omitempty"`
	// LongTerm is how many backups each tier keeps. In a tier that it lacks, those that are kept already stay.
	LongTerm map[Tier]int `json:"longTerm,omitempty"`
	// Active are the IDs of unfinished Backups, whose parts are not orphans.
	Active []string `json:"active,omitempty"`
	// ServerVersion is the primary's. A backup that it cannot open does not replace one that it can. It may be empty.
	ServerVersion string `json:"serverVersion,omitempty"`
}

// DeleteJob deletes one base backup or, without BackupID, the whole archive.
type DeleteJob struct {
	BackupID string `json:"backupID,omitempty"`
	// Live reports that the archive's Cluster still uses this store. Then a base that the recovery window needs is kept.
	Live      bool          `json:"live,omitempty"`
	Retention time.Duration `json:"retention,omitempty"`
	// Running is the ID of the Cluster's running Backup, which may need this one as its base.
	Running string `json:"running,omitempty"`
	// ServerVersion is as in PruneJob.
	ServerVersion string `json:"serverVersion,omitempty"`
}

// JobResult has a Failure, or the field that matches the Job.
type JobResult struct {
	Failure *Failure       `json:"failure,omitempty"`
	Backup  *BackupResult  `json:"backup,omitempty"`
	Verify  *VerifyResult  `json:"verify,omitempty"`
	Prune   *PruneResult   `json:"prune,omitempty"`
	Delete  *DeleteResult  `json:"delete,omitempty"`
	Restore *RestoreResult `json:"restore,omitempty"`
}

// BackupResult describes a stored base backup. GTIDs is left out if it would not fit into MaxJobResult.
type BackupResult struct {
	SHA256       string    `json:"sha256"`
	GTIDs        gtid.Set  `json:"gtids,omitzero"`
	BeginBinlog  string    `json:"beginBinlog,omitempty"`
	EndBinlog    string    `json:"endBinlog,omitempty"`
	ConsistentAt time.Time `json:"consistentAt"`
	Size         int64     `json:"size"`
	// BaseID is the full backup that a differential one needs. FullBecause is why a differential one was not stored.
	BaseID string `json:"baseID,omitempty"`
	// BaseSHA256 is the checksum of the manifest of BaseID, which its first differential backup changes.
	BaseSHA256  string `json:"baseSHA256,omitempty"`
	FullBecause string `json:"fullBecause,omitempty"`
	// Warning names tables that were copied without their rows because they are not InnoDB.
	Warning string `json:"warning,omitempty"`
}

// VerifyResult describes a verification that passed.
type VerifyResult struct {
	// BackupID is the base that was restored. Tables counts the checksums that were compared.
	BackupID string `json:"backupID"`
	Tables   int    `json:"tables"`
	// RecoveryTime is how long restore and replay took, without the checks.
	RecoveryTime time.Duration `json:"recoveryTime"`
	// LongTermID is the long-term backup that had its turn. LongTermRestored is false if the server cannot open it, so
	// that only its files were read and checked.
	LongTermID       string `json:"longTermID,omitempty"`
	LongTermRestored bool   `json:"longTermRestored,omitempty"`
}

// PruneResult describes a retention run.
type PruneResult struct {
	// KeptFrom is the consistent time of the oldest base that is kept: every older one has expired. Zero without bases.
	KeptFrom time.Time `json:"keptFrom,omitzero"`
	Deleted  int       `json:"deleted"`
	// LogicalKeptFrom is the same for logical backups.
	LogicalKeptFrom time.Time `json:"logicalKeptFrom,omitzero"`
	// LongTerm are kept whatever their age. It may be nil.
	LongTerm *LongTermBackups `json:"longTerm,omitempty"`
	// Warning says what was skipped and why.
	Warning string `json:"warning,omitempty"`
}

// DeleteResult describes a deletion.
type DeleteResult struct {
	// Kept reports that the base was left to retention because the recovery window needs it.
	Kept bool `json:"kept,omitempty"`
	// NeededBy is set with Kept if the reason is instead a differential backup. The base is deleted after the last one.
	NeededBy string `json:"neededBy,omitempty"`
	// LongTerm is set with Kept if the base is a long-term backup, or the full backup of one.
	LongTerm bool `json:"longTerm,omitempty"`
}

// Progress is how far one step of a Job or of a recovery is.
type Progress struct {
	// Step is StepUploading, StepChecking, or a step of provisioning.
	Step        string `json:"step"`
	Bytes       int64  `json:"bytes,omitempty"`
	TotalBytes  int64  `json:"totalBytes,omitempty"`
	Percent     int32  `json:"percent,omitempty"`
	SecondsLeft int64  `json:"secondsLeft,omitempty"`
	// CommitTime is that of the last replayed transaction.
	CommitTime time.Time `json:"commitTime,omitzero"`
	// Outage is why the store cannot be reached, while the step waits for it.
	Outage string `json:"outage,omitempty"`
}

// The steps that only Jobs have.
const (
	StepUploading = "uploading"
	StepChecking  = "checking"
)
