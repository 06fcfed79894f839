package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// StorageConfiguration is a volume of each instance. What of it cannot change once there are data is among the rules of Cluster.
type StorageConfiguration struct {
	// Size of the volume, for example 10Gi. Once there are data it never shrinks. A larger size is that of volumes made
	// from then on; volumes that exist keep theirs, and nothing grows them yet.
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).isGreaterThan(quantity('0'))",message="size must be above zero"
	Size resource.Quantity `json:"size"`

	// StorageClass of the volume. Default: the Kubernetes cluster's default class. Immutable once there are data.
	// +optional
	StorageClass *string `json:"storageClass,omitempty"`

	// PVCTemplate is the rest of the claim's specification; size and storageClass win over it. Default
	// access mode: ReadWriteOnce. A change concerns volumes made from then on.
	// +kubebuilder:validation:XValidation:rule="self.?volumeMode.orValue('Filesystem') == 'Filesystem'",fieldPath=".volumeMode",message="volumeMode can only be Filesystem, which the server needs: remove it"
	// +kubebuilder:validation:XValidation:rule="self.?volumeName.orValue('') == ''",fieldPath=".volumeName",message="volumeName has no place here, because one volume cannot serve several instances: remove it"
	// +kubebuilder:validation:XValidation:rule="!has(self.dataSource) && !has(self.dataSourceRef)",fieldPath=".dataSource",message="dataSource has no place here, because volumes begin empty and the operator fills them: remove it"
	// +optional
	PVCTemplate *corev1.PersistentVolumeClaimSpec `json:"pvcTemplate,omitempty"`
}

// BootstrapConfiguration is how the first instance gets its data.
type BootstrapConfiguration struct {
	// InitDB makes a new, empty server.
	// +optional
	InitDB *InitDBConfiguration `json:"initdb,omitempty"`
	// Recovery restores a backup and replays archived binary logs. It excludes initdb.
	// +optional
	Recovery *RecoveryConfiguration `json:"recovery,omitempty"`
}

// InitDBConfiguration is what a new server contains.
type InitDBConfiguration struct {
	// Database that is created. Default: app.
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="!(self.lowerAscii() in ['mysql', 'sys', 'performance_schema', 'information_schema', 'heartbeat'])",message="database: this name is the server's own"
	// +optional
	Database string `json:"database,omitempty"`

	// Owner is the account with all privileges on that database. Default: the user name in the secret,
	// else the database's name.
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.lowerAscii() != 'root' && !self.lowerAscii().startsWith('mysql.') && !self.lowerAscii().startsWith('cnmsql_')",message="owner: this account is the server's or the operator's own"
	// +optional
	Owner string `json:"owner,omitempty"`

	// Secret names an existing Secret with the owner's "username" and "password". Default: a generated one, <cluster>-app.
	// +optional
	Secret *corev1.LocalObjectReference `json:"secret,omitempty"`

	// PostInitSQL are scripts that root runs once, in order, after the server is initialized. An item may hold several
	// statements and DELIMITER blocks, as in the mysql client. They are
	// replicated. A statement that fails makes the initialisation fail and be done again. At most 128, of
	// 65536 characters each.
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
