package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// StorageConfiguration is a volume of each instance.
type StorageConfiguration struct {
	// Size of the volume, such as 10Gi. A larger size expands the existing PVCs, if their storage class allows it. A size
	// below status.reachedStorage replaces the instances one at a time, if the data fits.
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).isGreaterThan(quantity('0'))",message="size must be above zero"
	Size resource.Quantity `json:"size"`

	// StorageClass of the volume. A change replaces the instances one at a time. Default: the default StorageClass.
	// +optional
	StorageClass *string `json:"storageClass,omitempty"`

	// MaxSize enables automatic growth: when a volume is more than 80% full, this volume of every instance grows by a
	// quarter, up to maxSize. It must not be below size. Default: no automatic growth.
	// +optional
	MaxSize *resource.Quantity `json:"maxSize,omitempty"`

	// ResizeInUseVolumes expands volumes while their Pods run. Set it to false if the storage driver can only expand
	// volumes that are not in use: instances are then stopped one at a time. Default: true.
	// +optional
	ResizeInUseVolumes *bool `json:"resizeInUseVolumes,omitempty"`

	// PVCTemplate is the rest of the PVC spec; size and storageClass override it. A change applies only to new PVCs.
	// Default access mode: ReadWriteOnce.
	// +kubebuilder:validation:XValidation:rule="self.?volumeMode.orValue('Filesystem') == 'Filesystem'",fieldPath=".volumeMode",message="volumeMode must be Filesystem: remove it"
	// +kubebuilder:validation:XValidation:rule="self.?volumeName.orValue('') == ''",fieldPath=".volumeName",message="volumeName is not allowed, because instances cannot share a volume: remove it"
	// +kubebuilder:validation:XValidation:rule="!has(self.dataSource) && !has(self.dataSourceRef)",fieldPath=".dataSource",message="dataSource is not allowed, because volumes must start empty: remove it"
	// +optional
	PVCTemplate *corev1.PersistentVolumeClaimSpec `json:"pvcTemplate,omitempty"`
}

// BootstrapConfiguration is how the first instance gets its data.
type BootstrapConfiguration struct {
	// InitDB initializes a new, empty server.
	// +optional
	InitDB *InitDBConfiguration `json:"initdb,omitempty"`
	// Recovery restores a backup and replays archived binary logs. It excludes initdb.
	// +optional
	Recovery *RecoveryConfiguration `json:"recovery,omitempty"`
	// RecoverIfExists recovers the newest archive of this name in spec.backup's store. Default: such an archive blocks.
	// +optional
	RecoverIfExists *RecoverIfExists `json:"recoverIfExists,omitempty"`
}

// InitDBConfiguration is the initial content of a new server.
type InitDBConfiguration struct {
	// Database is the application database to create. Default: app.
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="!(self.lowerAscii() in ['mysql', 'sys', 'performance_schema', 'information_schema', 'heartbeat'])",message="database: this name is reserved for a system schema"
	// +optional
	Database string `json:"database,omitempty"`

	// Owner is the account with all privileges on that database. Default: the user name in the secret,
	// else the database's name.
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.lowerAscii() != 'root' && !self.lowerAscii().startsWith('mysql.') && !self.lowerAscii().startsWith('cnmsql_')",message="owner: this account name is reserved by MySQL or the operator"
	// +optional
	Owner string `json:"owner,omitempty"`

	// Secret names an existing Secret with the owner's "username" and "password". Changing that value changes the
	// owner's password. Default: a generated one, <cluster>-app.
	// +optional
	Secret *corev1.LocalObjectReference `json:"secret,omitempty"`

	// Import loads a backup with method logical, or copies a running server, before postInitSQL runs.
	// +optional
	Import *Import `json:"import,omitempty"`

	// PostInitSQL are scripts that root runs once, in order, after the server is initialized. An item may hold several
	// statements and DELIMITER blocks, as in the mysql client. They are replicated. If a statement fails,
	// initialization fails and is retried. At most 128 items of 65536 characters each.
	// +kubebuilder:validation:MaxItems=128
	// +kubebuilder:validation:items:MaxLength=65536
	// +optional
	PostInitSQL []string `json:"postInitSQL,omitempty"`

	// CharacterSet of the database. Default: the server's.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_]+$`
	// +optional
	CharacterSet string `json:"characterSet,omitempty"`

	// Collation of the database. Default: the character set's.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_]+$`
	// +optional
	Collation string `json:"collation,omitempty"`
}

// Import is a logical backup or a server to load into a new Cluster. Set backup or source. A source with
// connectionParameters and no store is a server, which is copied whole, with its accounts.
type Import struct {
	BackupReference `json:",inline"`

	// Databases to load. Default: all in the backup.
	// +kubebuilder:validation:MaxItems=256
	// +listType=set
	// +optional
	Databases []DatabaseName `json:"databases,omitempty"`

	// AllowWritableSource copies a server that is not read-only. Its writes after the snapshot are left behind.
	// +optional
	AllowWritableSource bool `json:"allowWritableSource,omitempty"`
}
