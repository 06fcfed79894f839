package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// DatabaseUser is an account in a Cluster.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=myuser
// +kubebuilder:subresource:status
// +kubebuilder:validation:XValidation:rule="(has(self.spec.name) && self.spec.name.size() > 0 ? self.spec.name : self.metadata.name) == (has(oldSelf.spec.name) && oldSelf.spec.name.size() > 0 ? oldSelf.spec.name : oldSelf.metadata.name)",fieldPath=".spec.name",message="is immutable: create another DatabaseUser"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.cluster.name`
// +kubebuilder:printcolumn:name="Applied",type=boolean,JSONPath=`.status.applied`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type DatabaseUser struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired account.
	Spec DatabaseUserSpec `json:"spec"`
	// Status is whether it has been applied.
	// +optional
	Status DatabaseUserStatus `json:"status,omitempty"`
}

// DatabaseUserList is a list of DatabaseUsers.
//
// +kubebuilder:object:root=true
type DatabaseUserList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []DatabaseUser `json:"items"`
}

// DatabaseUserSpec is the desired state of an account. Without passwordSecret, a Secret is generated.
//
// +kubebuilder:validation:XValidation:rule="(has(self.host) && self.host.size() > 0 ? self.host : '%') == (has(oldSelf.host) && oldSelf.host.size() > 0 ? oldSelf.host : '%')",fieldPath=".host",message="is immutable: create another DatabaseUser"
type DatabaseUserSpec struct {
	// Cluster names the Cluster, in the same namespace. Immutable.
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="set name to a Cluster in this namespace"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="is immutable: create another DatabaseUser"
	Cluster corev1.LocalObjectReference `json:"cluster"`

	// Name is the user name. Immutable, as is host. Default: the object's name.
	// +kubebuilder:validation:MaxLength=32
	// +optional
	Name string `json:"name,omitempty"`

	AccountOptions `json:",inline"`

	// ReclaimPolicy is retain to lock the account when this object is deleted, or delete to drop it. Default: retain.
	// +optional
	ReclaimPolicy DropPolicy `json:"reclaimPolicy,omitempty"`

	// DriftDetection compares the server with this object every 5 minutes and undoes differences. Default: true.
	// +optional
	DriftDetection *bool `json:"driftDetection,omitempty"`

	// Comment is free text about the account.
	// +kubebuilder:validation:MaxLength=1024
	// +optional
	Comment string `json:"comment,omitempty"`

	// Grants is the complete set of grants. Others are revoked.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Grants []Grant `json:"grants,omitempty"`

	// Revokes excludes schemas from global grants. Each needs on, and the server needs partial_revokes=ON. MySQL only.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Revokes []Grant `json:"revokes,omitempty"`
}

// DatabaseUserStatus is the observed state of a DatabaseUser.
type DatabaseUserStatus struct {
	AppliedStatus `json:",inline"`

	// PasswordSecretResourceVersion is the resourceVersion of the Secret that was last applied.
	// +optional
	PasswordSecretResourceVersion string `json:"passwordSecretResourceVersion,omitempty"`
}

// UserName is the name of the account.
func (u *DatabaseUser) UserName() string {
	if u.Spec.Name != "" {
		return u.Spec.Name
	}
	return u.Name
}
