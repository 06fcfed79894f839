package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionApplied on a Database or DatabaseUser is True when the primary matches its spec.
const ConditionApplied = "Applied"

// Database is a schema in a Cluster, and optionally its accounts.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=mydatabase
// +kubebuilder:subresource:status
// +kubebuilder:validation:XValidation:rule="(has(self.spec.name) && self.spec.name.size() > 0 ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) && oldSelf.spec.name.size() > 0 ? oldSelf.spec.name : oldSelf.metadata.name)",fieldPath=".spec.name",message="is immutable: create another Database"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Applied",type=boolean,JSONPath=`.status.applied`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type Database struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired schema.
	Spec DatabaseSpec `json:"spec"`
	// Status is whether it has been applied.
	// +optional
	Status DatabaseStatus `json:"status,omitempty"`
}

// DatabaseList is a list of Databases.
//
// +kubebuilder:object:root=true
type DatabaseList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Database `json:"items"`
}

// DropPolicy is what happens in the server when a Database or DatabaseUser is deleted.
// +kubebuilder:validation:Enum=retain;delete
type DropPolicy string

// The drop policies. Empty means retain.
const (
	DropPolicyRetain DropPolicy = "retain"
	DropPolicyDelete DropPolicy = "delete"
)

// DatabaseSpec is the desired state of a schema.
type DatabaseSpec struct {
	// Cluster names the Cluster, in the same namespace. Immutable.
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="set name to a Cluster in this namespace"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="is immutable: create another Database"
	Cluster corev1.LocalObjectReference `json:"cluster"`

	// Name of the schema. Immutable. Default: the object's name.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Name string `json:"name,omitempty"`

	// Ensure is present or absent, which drops the schema with its tables, and the users. Default: present.
	// +optional
	Ensure Ensure `json:"ensure,omitempty"`

	// ReclaimPolicy is retain, or delete to drop the schema and its accounts when this object is deleted. An object
	// that was never applied drops nothing. With retain, the accounts are locked. Default: retain.
	// +optional
	ReclaimPolicy DropPolicy `json:"reclaimPolicy,omitempty"`

	// DriftDetection compares the server with this object every 5 minutes and undoes differences. Default: true.
	// +optional
	DriftDetection *bool `json:"driftDetection,omitempty"`

	// CharacterSet is the default for new tables. Existing tables are not converted. Default: the server's.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_]{1,64}$`
	// +optional
	CharacterSet string `json:"characterSet,omitempty"`

	// Collation is the default for new tables. Default: the character set's.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_]{1,64}$`
	// +optional
	Collation string `json:"collation,omitempty"`

	// Users are accounts that belong to this schema. Removing an entry locks its account and ends its sessions.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Users []DatabaseAccount `json:"users,omitempty"`
}

// DatabaseAccount is an account that is declared in a Database.
type DatabaseAccount struct {
	// Name is the user name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	Name string `json:"name"`

	// Host is the host pattern of the account. Default: %.
	// +kubebuilder:validation:MaxLength=255
	// +optional
	Host string `json:"host,omitempty"`

	// Ensure is present or absent, which drops the account. Default: present.
	// +optional
	Ensure Ensure `json:"ensure,omitempty"`

	// PasswordSecret selects the password. Default: generated into the Secret <cluster>-<name>.
	// +optional
	PasswordSecret *SecretKeySelector `json:"passwordSecret,omitempty"`

	// Grants is the complete set of grants. Others are revoked.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Grants []Grant `json:"grants,omitempty"`
}

// AppliedStatus is whether a Database or DatabaseUser has been applied.
type AppliedStatus struct {
	// Applied is true when the primary matches the spec of observedGeneration.
	// +optional
	Applied *bool `json:"applied,omitempty"`
	// Message is why it has not been applied.
	// +optional
	Message string `json:"message,omitempty"`
	// ObservedGeneration is the generation of the spec that this status refers to.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Conditions has the condition Applied.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// DatabaseStatus is the observed state of a Database.
type DatabaseStatus struct {
	AppliedStatus `json:",inline"`

	// PasswordStatus maps each account, as name@host, to the resourceVersion of the Secret that was last applied.
	// +optional
	PasswordStatus map[string]string `json:"passwordStatus,omitempty"`
}

// SchemaName is the name of the schema.
func (d *Database) SchemaName() string {
	if d.Spec.Name != "" {
		return d.Spec.Name
	}
	return d.Name
}
