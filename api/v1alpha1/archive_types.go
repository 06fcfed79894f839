package v1alpha1

import (
	"fmt"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// BackupConfiguration is where and how a Cluster is backed up.
type BackupConfiguration struct {
	Store `json:",inline"`

	// RetentionPolicy is the recovery window, such as 30d, 8w or 6m (a month is 30 days). Older backups and binary logs
	// are deleted, but never the last usable backup. Default: keep everything.
	// +optional
	RetentionPolicy Period `json:"retentionPolicy,omitempty"`
	// LongTermRetention keeps backups beyond the recovery window. Removing it or a count releases none; 0 does.
	// +optional
	LongTermRetention *LongTermRetention `json:"longTermRetention,omitempty"`
	// ReclaimPolicy Delete removes this Cluster's backups and archive from the store when the Cluster is deleted.
	// Default: Retain.
	// +optional
	ReclaimPolicy ReclaimPolicy `json:"reclaimPolicy,omitempty"`
	// Target is the instance that backups are copied from. Default: prefer-standby.
	// +optional
	Target BackupTarget `json:"target,omitempty"`
	// XtrabackupOptions are ignored, with a warning: backups use the clone plugin.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	XtrabackupOptions []string `json:"xtrabackupOptions,omitempty"`
	// JobTemplate configures the Jobs that take, verify and delete backups.
	// +optional
	JobTemplate *JobTemplate `json:"jobTemplate,omitempty"`
	// VolumeSnapshot configures the backups with method volumeSnapshot.
	// +optional
	VolumeSnapshot *VolumeSnapshotConfiguration `json:"volumeSnapshot,omitempty"`
	// ContinuousArchiving copies the binary log to the store, for point-in-time recovery.
	// +optional
	ContinuousArchiving *ContinuousArchiving `json:"continuousArchiving,omitempty"`
	// Verification restores the backups in a Job and compares table checksums. Default: weekly in a Cluster that is
	// created with a store, else none. Set enabled to false to turn it off.
	// +optional
	Verification *BackupVerification `json:"verification,omitempty"`
}

// LongTermRetention keeps the first backup of each of the last weeks, months and years that have one, in UTC.
type LongTermRetention struct {
	// Weekly is how many weekly backups are kept.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=110
	// +optional
	Weekly *int32 `json:"weekly,omitempty"`
	// Monthly is how many monthly backups are kept.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=120
	// +optional
	Monthly *int32 `json:"monthly,omitempty"`
	// Yearly is how many yearly backups are kept.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=50
	// +optional
	Yearly *int32 `json:"yearly,omitempty"`
}

// Period is a number of days, weeks or months of 30 days: 30d, 8w, 6m.
// +kubebuilder:validation:Pattern=`^[1-9][0-9]{0,3}[dwm]$`
// +kubebuilder:validation:XValidation:rule="self.matches('^[1-9][0-9]*[dwm]$')",message="write days, weeks or months, such as 30d, 8w or 12m"
type Period string

// Duration is the length of the period; 0 for the empty one.
func (p Period) Duration() (time.Duration, error) {
	if p == "" {
		return 0, nil
	}
	const longest = 100 * 365 // days; well within a time.Duration
	days := map[byte]uint64{'d': 1, 'w': 7, 'm': 30}[p[len(p)-1]]
	n, err := strconv.ParseUint(string(p[:len(p)-1]), 10, 16)
	if err != nil || n == 0 || days == 0 {
		return 0, fmt.Errorf("%q is not a period: use a number followed by d, w or m, such as 30d", p)
	}
	return time.Duration(min(n*days, longest)) * 24 * time.Hour, nil
}

// ReclaimPolicy is what happens to stored data when the object that created it is deleted.
// +kubebuilder:validation:Enum=Retain;Delete
type ReclaimPolicy string

// The reclaim policies.
const (
	ReclaimRetain ReclaimPolicy = "Retain"
	ReclaimDelete ReclaimPolicy = "Delete"
)

// BackupTarget selects the instance that a backup is copied from.
// +kubebuilder:validation:Enum=primary;prefer-standby
type BackupTarget string

// The backup targets.
const (
	// BackupTargetPrimary always uses the primary.
	BackupTargetPrimary BackupTarget = "primary"
	// BackupTargetPreferStandby uses the healthy replica with the least lag, else the primary.
	BackupTargetPreferStandby BackupTarget = "prefer-standby"
)

// JobTemplate configures the Jobs that take, verify and delete backups.
type JobTemplate struct {
	// TTL is how long a finished Job is kept. Default: 24h.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:XValidation:rule="self.matches('[0-9](ms|s|m|h)$')",message="use the unit s, m or h, such as 168h for a week"
	// +optional
	TTL *metav1.Duration `json:"ttl,omitempty"`
	// Deadline is how long a Job may run before it fails. Default: until it stalls, or 24h if it only deletes.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +kubebuilder:validation:XValidation:rule="self.matches('[0-9](ms|s|m|h)$')",message="use the unit s, m or h, such as 168h for a week"
	// +optional
	Deadline *metav1.Duration `json:"deadline,omitempty"`
	// Resources of the Job's container, which runs a mysqld of its own. Default: a request of 100m CPU.
	// +optional
	Resources *corev1.ResourceRequirements `json:"resources,omitempty"`
	// NodeSelector is passed to the Job's Pod.
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations are passed to the Job's Pod.
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// Affinity is passed to the Job's Pod.
	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// PriorityClassName is passed to the Job's Pod.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// Labels are added to the Job and its Pod.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations are added to the Job and its Pod.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// Scratch is the temporary volume that holds a copy of the data while a backup is taken or verified.
	// +optional
	Scratch *ScratchVolume `json:"scratch,omitempty"`
}

// ScratchVolume is a volume that is deleted with its Pod.
type ScratchVolume struct {
	// Size of the volume. Default: at least a quarter more than the data, and more with each retry.
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// StorageClass of the volume. Its reclaimPolicy should be Delete. Default: that of spec.storage.
	// +optional
	StorageClass *string `json:"storageClass,omitempty"`
}

// FullVolumePolicy is what an instance does when unarchived binary logs fill its volume.
// +kubebuilder:validation:Enum=purge;keep
type FullVolumePolicy string

// The policies for a full volume.
const (
	FullVolumePurge FullVolumePolicy = "purge"
	FullVolumeKeep  FullVolumePolicy = "keep"
)

// ContinuousArchiving copies the primary's binary log to the store, the active file included.
type ContinuousArchiving struct {
	// Enabled turns archiving on. Default: true, unless a server setting rules it out.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// TargetRPOSeconds is the longest time that a committed transaction waits before its upload begins. Default: 10.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=86400
	// +optional
	TargetRPOSeconds int32 `json:"targetRPOSeconds,omitempty"`
	// MaxBinlogSizeMB is the size at which the server starts a new binary log file, in MiB. Default: 16, or with
	// tuning v3 up to 256, by the size of the volume.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1024
	// +optional
	MaxBinlogSizeMB int32 `json:"maxBinlogSizeMB,omitempty"`
	// BinlogExpireSeconds is how long an instance keeps binary logs that are archived; 0 keeps them until the volume
	// is 85% full. Default: 604800, a week.
	// +kubebuilder:validation:Minimum=0
	// +optional
	BinlogExpireSeconds *int32 `json:"binlogExpireSeconds,omitempty"`
	// OnFullVolume decides what happens when the store is down and the volume is 95% full. purge deletes unarchived
	// binary logs, which leaves a gap in the archive. keep lets the volume fill, which stops writes. Default: purge.
	// +optional
	OnFullVolume FullVolumePolicy `json:"onFullVolume,omitempty"`
}

// BackupVerification is a scheduled test restore.
type BackupVerification struct {
	// Enabled false stops the schedule, and backups record no table checksums. Default: true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// Schedule is a cron expression in UTC with six fields, seconds first. Default: verify only on request.
	// +kubebuilder:validation:MaxLength=256
	// +optional
	Schedule string `json:"schedule,omitempty"`
	// SQL are queries to run on the recovered data. A query fails the verification if it returns an error, no row, or
	// a first value that is NULL or 0.
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=8192
	// +optional
	SQL []string `json:"sql,omitempty"`
}

// Defaults of spec.backup.
const (
	DefaultTargetRPOSeconds    = int32(10)
	DefaultMaxBinlogSizeMB     = int32(16)
	DefaultBinlogExpireSeconds = int32(604800)
	DefaultJobTTL              = 24 * time.Hour
	DefaultJobDeadline         = 24 * time.Hour
	DefaultRegion              = "us-east-1"
)

// BackupStore is the Cluster's own store; it is not set without spec.backup.
func (c *Cluster) BackupStore() Store {
	if c.Spec.Backup == nil {
		return Store{}
	}
	return c.Spec.Backup.Store
}
