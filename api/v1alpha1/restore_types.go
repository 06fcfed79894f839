package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Restore loads databases or tables from a backup into a running Cluster, or undoes transactions there, once. Permission to
// create one allows reading the Cluster's backups and replacing its tables.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=myrestore
// +kubebuilder:subresource:status
// +kubebuilder:selectablefield:JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Tables",type=integer,JSONPath=`.status.tableCount`
// +kubebuilder:printcolumn:name="Error",type=string,JSONPath=`.status.error`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type Restore struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the requested restore. It cannot be changed.
	Spec RestoreSpec `json:"spec"`
	// Status is its progress and result.
	// +optional
	Status RestoreStatus `json:"status,omitempty"`
}

// RestoreList is a list of Restores.
//
// +kubebuilder:object:root=true
type RestoreList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Restore `json:"items"`
}

// BackupReference selects backups: a Backup object, or the archive of an entry of the Cluster's spec.externalClusters.
type BackupReference struct {
	// Backup names a completed Backup in the same namespace.
	// +optional
	Backup *corev1.LocalObjectReference `json:"backup,omitempty"`
	// Source names an entry of the Cluster's spec.externalClusters that has a store. An import also takes a server.
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Source string `json:"source,omitempty"`
	// BackupID selects one backup in the store. Default: the newest suitable one.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_-]*$`
	// +kubebuilder:validation:MaxLength=128
	// +optional
	BackupID string `json:"backupID,omitempty"`
	// ArchiveID selects one archive if several unrelated Clusters of the same name wrote to the store.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_-]*$`
	// +kubebuilder:validation:MaxLength=128
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
}

// DatabaseName is the name of a database, without quoting.
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=64
type DatabaseName string

// TableName identifies a table. Neither part is quoted.
type TableName struct {
	// Database contains the table.
	Database DatabaseName `json:"database"`
	// Name of the table.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	Name string `json:"name"`
}

// Undo selects transactions to undo.
type Undo struct {
	// GTID is a MySQL GTID set, or MariaDB GTIDs that are separated by commas.
	// +kubebuilder:validation:MaxLength=65536
	GTID string `json:"gtid"`
	// SkipConflicts leaves the rows alone that have changed since. Default: false, which then fails the Restore before
	// it changes anything.
	// +optional
	SkipConflicts bool `json:"skipConflicts,omitempty"`
	// DryRun only reports what would change, and the conflicts.
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
}

// RestoreSpec is what to restore, from which point, and where to load it. Without backup and source, the data comes from
// the Cluster's own store.
type RestoreSpec struct {
	// Cluster names the Cluster to load into, in the same namespace.
	Cluster corev1.LocalObjectReference `json:"cluster"`

	// Undo reverts the row changes of archived transactions, and keeps all later writes. With into, it only copies the
	// earlier rows there. It excludes the other fields, except jobTemplate.
	// +optional
	Undo *Undo `json:"undo,omitempty"`

	BackupReference `json:",inline"`

	// RecoveryTarget is the point to restore; {} is the latest. Default: the backup that backup or backupID names, else
	// the latest point. To replace tables with the latest point of the Cluster's own archive, write {}.
	// +optional
	RecoveryTarget *RecoveryTarget `json:"recoveryTarget,omitempty"`
	// Databases are restored whole. Without undo, set databases, tables or both.
	// +kubebuilder:validation:MaxItems=64
	// +listType=set
	// +optional
	Databases []DatabaseName `json:"databases,omitempty"`
	// Tables are restored with their triggers.
	// +kubebuilder:validation:MaxItems=256
	// +optional
	Tables []TableName `json:"tables,omitempty"`
	// Into is the database to load into. It is created if necessary. Default: each table's original database.
	// +optional
	Into DatabaseName `json:"into,omitempty"`
	// Replace swaps existing tables for the restored ones in one RENAME TABLE, and keeps the old ones. Default: false,
	// which refuses an existing table.
	// +optional
	Replace bool `json:"replace,omitempty"`
	// Exact makes the databases as they were: newer tables move aside too, and views, routines, events and counters go
	// back. It needs replace, and excludes tables and into.
	// +optional
	Exact bool `json:"exact,omitempty"`
	// SkipUnsupported restores the databases without the tables that cannot be copied exactly, such as system-versioned
	// ones. Default: false, which fails the Restore before it changes anything. It excludes exact.
	// +optional
	SkipUnsupported bool `json:"skipUnsupported,omitempty"`
	// JobTemplate overrides the Cluster's spec.backup.jobTemplate, field by field.
	// +optional
	JobTemplate *JobTemplate `json:"jobTemplate,omitempty"`
}

// RestorePhase is the state of a Restore.
type RestorePhase string

// The phases of a Restore.
const (
	RestorePending   RestorePhase = "pending"
	RestoreRunning   RestorePhase = "running"
	RestoreCompleted RestorePhase = "completed"
	RestoreFailed    RestorePhase = "failed"
)

// Finished reports whether the phase is final.
func (p RestorePhase) Finished() bool { return p == RestoreCompleted || p == RestoreFailed }

// RestoreStatus is the progress and result of a Restore.
type RestoreStatus struct {
	// Phase is pending, running, completed or failed.
	// +optional
	Phase RestorePhase `json:"phase,omitempty"`
	// JobName is the Job that runs the restore.
	// +optional
	JobName string `json:"jobName,omitempty"`
	// Retries counts how often the Job started again, for example because its Pod was evicted.
	// +optional
	Retries int32 `json:"retries,omitempty"`
	// BackupID is the backup that the data came from.
	// +optional
	BackupID string `json:"backupID,omitempty"`
	// VolumeSnapshot is the source of the Job's scratch volume, if that backup is a snapshot.
	// +optional
	VolumeSnapshot string `json:"volumeSnapshot,omitempty"`
	// RecoveredGTID is the GTID set or position that the restored data corresponds to.
	// +optional
	RecoveredGTID string `json:"recoveredGTID,omitempty"`
	// RecoveredTime is the commit time of the last replayed transaction, else the time of the backup.
	// +optional
	RecoveredTime *metav1.MicroTime `json:"recoveredTime,omitempty"`
	// TableCount is the number of restored tables.
	// +optional
	TableCount int32 `json:"tableCount,omitempty"`
	// Rows is the number of restored rows, or of undone row changes.
	// +optional
	Rows int64 `json:"rows,omitempty"`
	// ReplacedIn is the database that keeps the replaced tables. Drop it when you no longer need them.
	// +optional
	ReplacedIn DatabaseName `json:"replacedIn,omitempty"`
	// Warning lists what was not restored or needs attention, each with its remedy.
	// +optional
	Warning string `json:"warning,omitempty"`
	// StartedAt is when the first Job was created.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// StoppedAt is when the restore completed or failed.
	// +optional
	StoppedAt *metav1.Time `json:"stoppedAt,omitempty"`
	// Progress is set while the restore runs.
	// +optional
	Progress *JobProgress `json:"progress,omitempty"`
	// Error is why the restore failed.
	// +optional
	Error string `json:"error,omitempty"`
	// Conditions has Completed, whose reason shows what the restore is waiting for or why it failed.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}
