package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ScheduledBackup creates Backups of a Cluster on a cron schedule.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=myscheduledbackup
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Schedule",type=string,JSONPath=`.spec.schedule`
// +kubebuilder:printcolumn:name="Suspend",type=boolean,JSONPath=`.spec.suspend`
// +kubebuilder:printcolumn:name="Last",type=date,JSONPath=`.status.lastScheduleTime`
// +kubebuilder:printcolumn:name="Next",type=string,JSONPath=`.status.nextScheduleTime`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 63",message="metadata.name: at most 63 characters, because it is a label value on each Backup"
type ScheduledBackup struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the schedule and the settings of its Backups.
	Spec ScheduledBackupSpec `json:"spec"`
	// Status has the last and the next run.
	// +optional
	Status ScheduledBackupStatus `json:"status,omitempty"`
}

// ScheduledBackupList is a list of ScheduledBackups.
//
// +kubebuilder:object:root=true
type ScheduledBackupList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ScheduledBackup `json:"items"`
}

// BackupOwner is the object that owns the Backups of a schedule.
// +kubebuilder:validation:Enum=none;self;cluster
type BackupOwner string

// The owners of scheduled Backups.
const (
	BackupOwnerNone    BackupOwner = "none"
	BackupOwnerSelf    BackupOwner = "self"
	BackupOwnerCluster BackupOwner = "cluster"
)

// DefaultFailedBackupsHistoryLimit is how many failed Backups a schedule keeps.
const DefaultFailedBackupsHistoryLimit = int32(10)

// ScheduledBackupSpec is a schedule and the settings that are copied to each of its Backups.
type ScheduledBackupSpec struct {
	BackupOptions `json:",inline"`

	// Schedule is a cron expression with six fields, seconds first: "0 0 3 * * *" is 03:00 every day.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Schedule string `json:"schedule"`
	// FullSchedule is a cron expression for type differential: the first Backup at or after each of its times is full.
	// Default: a full backup only when a differential one is impossible or too large.
	// +kubebuilder:validation:MaxLength=256
	// +optional
	FullSchedule string `json:"fullSchedule,omitempty"`
	// TimeZone of the schedule, such as Europe/Berlin. Default: UTC.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	TimeZone string `json:"timeZone,omitempty"`
	// Suspend pauses the schedule. Default: false.
	// +optional
	Suspend bool `json:"suspend,omitempty"`
	// Immediate also creates one Backup when the schedule is created. Default: false.
	// +optional
	Immediate bool `json:"immediate,omitempty"`
	// BackupOwnerReference is the owner of the Backup objects: none, self (this schedule) or cluster. Default: self.
	// +optional
	BackupOwnerReference BackupOwner `json:"backupOwnerReference,omitempty"`
	// SuccessfulBackupsHistoryLimit is how many completed Backup objects are kept. The newest always stays.
	// Default: no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	SuccessfulBackupsHistoryLimit *int32 `json:"successfulBackupsHistoryLimit,omitempty"`
	// FailedBackupsHistoryLimit is how many failed Backup objects are kept. Default: 10.
	// +kubebuilder:validation:Minimum=0
	// +optional
	FailedBackupsHistoryLimit *int32 `json:"failedBackupsHistoryLimit,omitempty"`
	// RetentionPolicy deletes Backup objects older than this, such as 30d. The newest completed one always stays. Their
	// data is deleted only with reclaimPolicy Delete. Default: no limit.
	// +optional
	RetentionPolicy Period `json:"retentionPolicy,omitempty"`
}

// ScheduledBackupStatus has the last and the next run of a schedule.
type ScheduledBackupStatus struct {
	// LastCheckTime is the time up to which the schedule has been evaluated.
	// +optional
	LastCheckTime *metav1.Time `json:"lastCheckTime,omitempty"`
	// LastScheduleTime is the slot of the last Backup that was created.
	// +optional
	LastScheduleTime *metav1.Time `json:"lastScheduleTime,omitempty"`
	// NextScheduleTime is the next slot.
	// +optional
	NextScheduleTime *metav1.Time `json:"nextScheduleTime,omitempty"`
	// Conditions has Scheduled, whose reason shows why no Backup is created.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}
