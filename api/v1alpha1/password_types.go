package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The built-in accounts, as named in status.passwords and in the Pods' credentials directory.
const (
	BuiltinRoot        = "root"
	BuiltinApp         = "app"
	BuiltinControl     = "control"
	BuiltinReplication = "replication"
)

// Further keys of a generated account Secret.
const (
	SecretKeyHost = "host"
	SecretKeyPort = "port"
	SecretKeyURI  = "uri"
)

// RotationState is how far an account has followed its Secret.
type RotationState string

// The states of a built-in account's password.
const (
	// RotationApplied: the account has the Secret's password and no other.
	RotationApplied RotationState = "Applied"
	// RotationWaiting: the change has not started.
	RotationWaiting RotationState = "Waiting"
	// RotationChanging: the servers are getting the new password.
	RotationChanging RotationState = "Changing"
	// RotationRetiring: the new password works, and the previous one may still be valid.
	RotationRetiring RotationState = "Retiring"
	// RotationFailed: the Secret is unusable, the server rejects the change, or the account does not log in with exactly
	// the Secret's password. A previous password stays valid.
	RotationFailed RotationState = "Failed"
)

// BuiltinPassword is the state of the password of one built-in account.
type BuiltinPassword struct {
	// Account is root, app, control or replication.
	Account string `json:"account"`
	// State is Applied, Waiting (the change has not started), Changing, Retiring (the new password works, and the
	// previous one may still be valid) or Failed.
	State RotationState `json:"state"`
	// Message explains every state but Applied.
	// +optional
	Message string `json:"message,omitempty"`
	// SecretName is the Secret whose password was last applied, or recorded as the baseline.
	// +optional
	SecretName string `json:"secretName,omitempty"`
	// SecretResourceVersion is the latest resourceVersion of that Secret that had this password.
	// +optional
	SecretResourceVersion string `json:"secretResourceVersion,omitempty"`
	// PreviousValidUntil is when the grace period of the previous password ends.
	// +optional
	PreviousValidUntil *metav1.Time `json:"previousValidUntil,omitempty"`
}

// ConditionPasswordsApplied is True if the built-in accounts accept their Secrets' passwords and root's network access
// matches enableSuperuserAccess; status.passwords has the state of each account.
const ConditionPasswordsApplied = "PasswordsApplied"

// Reasons of PasswordsApplied.
const (
	// ReasonPasswordChanging: a changed password or enableSuperuserAccess is being applied, or waits for an instance.
	ReasonPasswordChanging = "PasswordChanging"
	// ReasonPasswordRetiring: the new passwords work, and a previous one may still be valid.
	ReasonPasswordRetiring = "PasswordRetiring"
	// ReasonPasswordNotApplied: a password Secret is unusable, or the server rejected a change of a built-in account.
	ReasonPasswordNotApplied = "PasswordNotApplied"
)

// Events of the built-in accounts.
const (
	// EventPasswordChanged: a built-in account accepts the new password in its Secret.
	EventPasswordChanged = "PasswordChanged"
	// EventPasswordRetired: no instance accepts the previous password of a built-in account any more.
	EventPasswordRetired = "PasswordRetired"
	// EventSuperuserAccessChanged: root's network access was enabled or disabled.
	EventSuperuserAccessChanged = "SuperuserAccessChanged"
)

// AppliedPasswordsSecretName is the Secret in which the operator records the passwords that it last applied. The dot
// keeps it apart from the Secrets of managed roles.
func (c *Cluster) AppliedPasswordsSecretName() string { return c.Name + ".applied-passwords" }

// PreviousPasswordValidity is spec.passwordGracePeriod, or 0.
func (c *Cluster) PreviousPasswordValidity() time.Duration {
	if p := c.Spec.PasswordGracePeriod; p != nil {
		return max(p.Duration, 0)
	}
	return 0
}
