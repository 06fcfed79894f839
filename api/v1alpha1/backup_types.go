package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Backup is one backup of a Cluster. Permission to create one gives access to the Cluster's data.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=mybackup
// +kubebuilder:subresource:status
// +kubebuilder:selectablefield:JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Size",type=integer,JSONPath=`.status.size`
// +kubebuilder:printcolumn:name="Error",type=string,JSONPath=`.status.error`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type Backup struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the requested backup. Only reclaimPolicy can be changed.
	Spec BackupSpec `json:"spec"`
	// Status is its progress and result.
	// +optional
	Status BackupStatus `json:"status,omitempty"`
}

// BackupList is a list of Backups.
//
// +kubebuilder:object:root=true
type BackupList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Backup `json:"items"`
}

// BackupMethod is the tool that takes a backup.
// +kubebuilder:validation:Enum=clone;xtrabackup;volumeSnapshot;logical
type BackupMethod string

// The backup methods. xtrabackup is served by clone.
const (
	BackupMethodClone          BackupMethod = "clone"
	BackupMethodXtrabackup     BackupMethod = "xtrabackup"
	BackupMethodVolumeSnapshot BackupMethod = "volumeSnapshot"
	BackupMethodLogical        BackupMethod = "logical"
)

// BackupType is how much of the data a backup stores.
// +kubebuilder:validation:Enum=full;differential
type BackupType string

// The backup types.
const (
	// BackupFull stores all data.
	BackupFull BackupType = "full"
	// BackupDifferential stores the pages that differ from the newest full backup.
	BackupDifferential BackupType = "differential"
)

// LogicalBackup configures a backup with method logical.
type LogicalBackup struct {
	// Databases to dump. Default: all except the system databases.
	// +kubebuilder:validation:MaxItems=256
	// +listType=set
	// +optional
	Databases []DatabaseName `json:"databases,omitempty"`
}

// BackupOptions are the settings that a Backup and a ScheduledBackup share.
type BackupOptions struct {
	// Cluster names the Cluster to back up, in the same namespace.
	Cluster corev1.LocalObjectReference `json:"cluster"`
	// Method is clone, volumeSnapshot or logical. xtrabackup is served by clone, with a warning. Default: clone.
	// +optional
	Method BackupMethod `json:"method,omitempty"`
	// Type differential stores only the pages that differ from the newest full backup. It requires method clone.
	// Default: full.
	// +optional
	Type BackupType `json:"type,omitempty"`
	// Logical selects what method logical dumps.
	// +optional
	Logical *LogicalBackup `json:"logical,omitempty"`
	// Target is the instance to copy from. Default: the Cluster's spec.backup.target.
	// +optional
	Target BackupTarget `json:"target,omitempty"`
	// Online has no effect: a backup never stops the server. false gives a warning. Default: true.
	// +optional
	Online *bool `json:"online,omitempty"`
	// ReclaimPolicy Delete removes the backup from the store when its Backup is deleted. The data stays if it is the
	// Cluster's last usable backup, or while the recovery window, a differential backup or long-term retention needs it.
	// Default: Retain.
	// +optional
	ReclaimPolicy ReclaimPolicy `json:"reclaimPolicy,omitempty"`
	// JobTemplate overrides the Cluster's spec.backup.jobTemplate, field by field.
	// +optional
	JobTemplate *JobTemplate `json:"jobTemplate,omitempty"`
}

// BackupSpec is a requested backup.
type BackupSpec struct {
	BackupOptions `json:",inline"`

	// ObjectStore sends this backup to another store than the Cluster's. Retention and point-in-time recovery apply
	// only to the Cluster's own store.
	// +optional
	ObjectStore *ObjectStore `json:"objectStore,omitempty"`
}

// BackupPhase is the state of a Backup.
type BackupPhase string

// The phases of a Backup.
const (
	BackupPending   BackupPhase = "pending"
	BackupRunning   BackupPhase = "running"
	BackupCompleted BackupPhase = "completed"
	BackupFailed    BackupPhase = "failed"
)

// Finished reports whether the phase is final.
func (p BackupPhase) Finished() bool { return p == BackupCompleted || p == BackupFailed }

// BackupStatus is the progress and result of a Backup.
type BackupStatus struct {
	// Phase is pending, running, completed or failed.
	// +optional
	Phase BackupPhase `json:"phase,omitempty"`
	// InstanceName is the instance that was copied.
	// +optional
	InstanceName string `json:"instanceName,omitempty"`
	// Method is the method that was used.
	// +optional
	Method BackupMethod `json:"method,omitempty"`
	// Type is the type that was stored. A differential backup can fall back to full.
	// +optional
	Type BackupType `json:"type,omitempty"`
	// BaseBackupID is the full backup that a differential one needs.
	// +optional
	BaseBackupID string `json:"baseBackupID,omitempty"`
	// FullBecause is why a full backup was stored instead of the requested differential one.
	// +optional
	FullBecause string `json:"fullBecause,omitempty"`
	// KeptAs has weekly, monthly or yearly if the Cluster's longTermRetention keeps this backup.
	// +listType=atomic
	// +optional
	KeptAs []string `json:"keptAs,omitempty"`
	// VolumeSnapshots hold the data of a backup with method volumeSnapshot.
	// +optional
	VolumeSnapshots *BackupSnapshots `json:"volumeSnapshots,omitempty"`
	// BackupID identifies the backup in the store: this object's UID.
	// +optional
	BackupID string `json:"backupId,omitempty"`
	// ArchiveID is the archive that holds the backup: the Cluster's UID.
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
	// JobName is the Job that takes the backup.
	// +optional
	JobName string `json:"jobName,omitempty"`
	// Retries counts how often the backup started again, as after a killed, evicted or deleted Job or a corrected setting.
	// +optional
	Retries int32 `json:"retries,omitempty"`
	// JobSettings is what a Job needs from the Cluster to delete this backup after the Cluster is gone, such as its IAM
	// role, pull secrets and security context. The format is internal.
	// +optional
	JobSettings string `json:"jobSettings,omitempty"`
	// DestinationPath is the backup's location, as a URL.
	// +optional
	DestinationPath string `json:"destinationPath,omitempty"`

	Store `json:",inline"`

	// SHA256 is the checksum of the backup's manifest, which holds the checksum of every part.
	// +optional
	SHA256 string `json:"sha256,omitempty"`
	// BeginGTID is what the instance had executed when the backup started.
	// +optional
	BeginGTID string `json:"beginGTID,omitempty"`
	// EndGTID is exactly the set of transactions in the backup.
	// +optional
	EndGTID string `json:"endGTID,omitempty"`
	// BeginBinlog is the instance's binary log file when the backup started. For information only.
	// +optional
	BeginBinlog string `json:"beginBinlog,omitempty"`
	// EndBinlog is the instance's binary log file at the backup's consistent point. For information only.
	// +optional
	EndBinlog string `json:"endBinlog,omitempty"`
	// StartedAt is when the Job was created.
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// ConsistentAt is when the copy ended: the backup holds no later transaction.
	// +optional
	ConsistentAt *metav1.MicroTime `json:"consistentAt,omitempty"`
	// StoppedAt is when the backup completed or failed.
	// +optional
	StoppedAt *metav1.Time `json:"stoppedAt,omitempty"`
	// Size is the number of bytes in the store.
	// +optional
	Size int64 `json:"size,omitempty"`
	// Progress is set while the backup runs.
	// +optional
	Progress *JobProgress `json:"progress,omitempty"`
	// Error is why the backup failed.
	// +optional
	Error string `json:"error,omitempty"`
	// Conditions has Completed, whose reason shows what the backup is waiting for or why it failed.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// JobProgress is how far a backup or a verification is.
type JobProgress struct {
	// Step is the current step, such as cloning or uploading.
	Step string `json:"step"`
	// Bytes is how much of this step is done.
	// +optional
	Bytes int64 `json:"bytes,omitempty"`
	// TotalBytes is the size of this step, if known.
	// +optional
	TotalBytes int64 `json:"totalBytes,omitempty"`
	// Percent of this step, 0 to 100.
	// +optional
	Percent int32 `json:"percent,omitempty"`
	// SecondsLeft estimates the rest of this step.
	// +optional
	SecondsLeft int64 `json:"secondsLeft,omitempty"`
}
