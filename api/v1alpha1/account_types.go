package v1alpha1

// Ensure is whether an account or a database should exist.
// +kubebuilder:validation:Enum=present;absent
type Ensure string

// The values of Ensure. Empty means present.
const (
	EnsurePresent Ensure = "present"
	EnsureAbsent  Ensure = "absent"
)

// TLSRequirement is the REQUIRE clause of an account.
// +kubebuilder:validation:Enum=none;ssl;x509
type TLSRequirement string

// The TLS requirements. Empty means none.
const (
	RequireNone TLSRequirement = "none"
	RequireSSL  TLSRequirement = "ssl"
	RequireX509 TLSRequirement = "x509"
)

// AnnotationAdopt on a Database or DatabaseUser, set to "true", takes over accounts that already exist in the server.
// They keep their password unless passwordSecret is set.
const AnnotationAdopt = "mysql.cnmsql.co/adopt"

// Grant is a set of privileges on one target.
type Grant struct {
	// Privileges are privilege names, such as SELECT or CREATE VIEW.
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=64
	Privileges []string `json:"privileges"`

	// On is the target: *.*, schema.* or schema.table. Quote a name that has other characters than letters, digits, _
	// and $ with backticks. In schema.*, % matches any text. Required, except in a Database, where it defaults to the schema.
	// +kubebuilder:validation:MaxLength=300
	// +optional
	On string `json:"on,omitempty"`

	// UnquotedOn is the same as on, which takes precedence. YAML 1.1 parsers, such as kubectl's, read an unquoted key on
	// as true. Without this field the target would be lost.
	// +kubebuilder:validation:MaxLength=300
	// +optional
	UnquotedOn string `json:"true,omitempty"`
}

// Target is the grant's target as the user wrote it; empty for the default.
func (g *Grant) Target() string {
	if g.On != "" {
		return g.On
	}
	return g.UnquotedOn
}

// AccountOptions are the settings that managed roles and DatabaseUsers share.
type AccountOptions struct {
	// Host is the host pattern of the account. Default: %.
	// +kubebuilder:validation:MaxLength=255
	// +optional
	Host string `json:"host,omitempty"`

	// Ensure is present or absent, which drops the account. Default: present.
	// +optional
	Ensure Ensure `json:"ensure,omitempty"`

	// PasswordSecret selects the password. A changed value changes the account's password.
	// +optional
	PasswordSecret *SecretKeySelector `json:"passwordSecret,omitempty"`

	// Superuser grants all privileges with GRANT OPTION. It excludes other grants. Default: false.
	// +optional
	Superuser bool `json:"superuser,omitempty"`

	// MaxUserConnections limits the account's simultaneous connections. Default: 0, no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxUserConnections int32 `json:"maxUserConnections,omitempty"`

	// MaxQueriesPerHour limits the account's statements. Default: 0, no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxQueriesPerHour int32 `json:"maxQueriesPerHour,omitempty"`

	// MaxUpdatesPerHour limits the account's statements that change data. Default: 0, no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxUpdatesPerHour int32 `json:"maxUpdatesPerHour,omitempty"`

	// MaxConnectionsPerHour limits the account's logins. Default: 0, no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxConnectionsPerHour int32 `json:"maxConnectionsPerHour,omitempty"`

	// RequireTLS is none, ssl (an encrypted connection) or x509 (a client certificate). Default: none.
	// +optional
	RequireTLS TLSRequirement `json:"requireTLS,omitempty"`
}

// ManagedRole is an account that is declared in the Cluster. Without passwordSecret, its password is generated into
// the Secret <cluster>-<name>.
type ManagedRole struct {
	// Name is the user name.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	Name string `json:"name"`

	AccountOptions `json:",inline"`

	// Privileges is the complete set of grants. Others are revoked.
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Privileges []Grant `json:"privileges,omitempty"`
}

// ManagedRolesStatus is the state of spec.managed.roles. A role appears by its name, or as name@host if its host is
// not %.
type ManagedRolesStatus struct {
	// ObservedGeneration is the generation of the spec that this status refers to.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// ByStatus lists the roles by state: reconciled or pending-reconciliation.
	// +optional
	ByStatus map[string][]string `json:"byStatus,omitempty"`
	// CannotReconcile has the errors of each role that could not be applied.
	// +optional
	CannotReconcile map[string][]string `json:"cannotReconcile,omitempty"`
	// PasswordStatus identifies the password that each role was last given.
	// +optional
	PasswordStatus map[string]PasswordState `json:"passwordStatus,omitempty"`
}

// PasswordState identifies an applied password without revealing it.
type PasswordState struct {
	// SecretName is the Secret that the password was read from.
	// +optional
	SecretName string `json:"secretName,omitempty"`
	// SecretResourceVersion is the resourceVersion of the Secret that the password was read from.
	// +optional
	SecretResourceVersion string `json:"secretResourceVersion,omitempty"`
}

// AccountStatus is an account that is declared, or was until recently.
type AccountStatus struct {
	// Name is the user name.
	Name string `json:"name"`
	// Host is the host pattern.
	Host string `json:"host"`
	// OwnerKind is the kind of the object that declares the account: Cluster, Database or DatabaseUser.
	OwnerKind string `json:"ownerKind"`
	// OwnerName is the name of that object.
	OwnerName string `json:"ownerName"`
	// KeepsPassword is true if the account is taken over with its password, so that no Secret is generated for it.
	// +optional
	KeepsPassword bool `json:"keepsPassword,omitempty"`
	// PendingLock is why a removed account has not been locked yet.
	// +optional
	PendingLock string `json:"pendingLock,omitempty"`
}

// ManagedRoles is spec.managed.roles.
func (c *Cluster) ManagedRoles() []ManagedRole {
	if m := c.Spec.Managed; m != nil && m.Roles != nil {
		return *m.Roles
	}
	return nil
}

// AnyHost is the default host of an account.
const AnyHost = "%"

// AccountHost is a declared host pattern with its default.
func AccountHost(host string) string {
	if host == "" {
		return AnyHost
	}
	return host
}

// StatusKey is how the role appears in status.managedRolesStatus.
func (r *ManagedRole) StatusKey() string {
	if AccountHost(r.Host) == AnyHost {
		return r.Name
	}
	return r.Name + "@" + r.Host
}

// RolePassword selects a role's password: the user-provided one, or the one in the generated Secret.
func (c *Cluster) RolePassword(r *ManagedRole) SecretKeySelector {
	if r.PasswordSecret != nil {
		return *r.PasswordSecret
	}
	return SecretKeySelector{Name: c.Name + "-" + r.Name, Key: SecretKeyPassword}
}
