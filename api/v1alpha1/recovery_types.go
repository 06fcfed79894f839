package v1alpha1

import corev1 "k8s.io/api/core/v1"

// RecoveryConfiguration creates a Cluster from a backup. Set backup or source. It can be corrected until the Cluster
// has its first primary, and is not read afterwards.
type RecoveryConfiguration struct {
	// Backup names a completed Backup in the same namespace. Without recoveryTarget, exactly that backup is restored.
	// +optional
	Backup *corev1.LocalObjectReference `json:"backup,omitempty"`
	// Source names an entry of spec.externalClusters. Recovery then needs only the store.
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Source string `json:"source,omitempty"`
	// BackupID selects a base backup of the source. Default: the newest one that reaches the target.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_-]*$`
	// +kubebuilder:validation:MaxLength=128
	// +optional
	BackupID string `json:"backupID,omitempty"`
	// ArchiveID selects one archive if several unrelated Clusters of the source's name wrote to the store.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_-]*$`
	// +kubebuilder:validation:MaxLength=128
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
	// RecoveryTarget is where recovery stops; {} is the latest point. Default: the backup that backup or backupID names,
	// else the latest point.
	// +optional
	RecoveryTarget *RecoveryTarget `json:"recoveryTarget,omitempty"`
	// Owner is an application account that gets the password in secret. Default: the user name in that Secret.
	// +kubebuilder:validation:MaxLength=32
	// +optional
	Owner string `json:"owner,omitempty"`
	// Secret names a Secret with the owner's "username" and new "password". The account follows later changes of
	// that password. Default: application accounts keep the passwords that they have in the backup.
	// +optional
	Secret *corev1.LocalObjectReference `json:"secret,omitempty"`
}

// RecoverIfExists lets one manifest create a Cluster and bring it back after a disaster.
type RecoverIfExists struct {
	// Enabled true recovers the archive, and needs archiving. false starts anew beside it.
	Enabled bool `json:"enabled"`
	// ArchiveID limits the choice to this archive and those recovered from it.
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][A-Za-z0-9_-]*$`
	// +kubebuilder:validation:MaxLength=128
	// +optional
	ArchiveID string `json:"archiveID,omitempty"`
}

// RecoveryTarget is where recovery stops. Set at most one field; none means the latest point.
type RecoveryTarget struct {
	// TargetTime includes every transaction committed up to and at this time. It is in RFC 3339 with a time zone, such
	// as 2026-03-01T14:30:00Z or 2026-03-01T15:30:00.25+01:00.
	// +kubebuilder:validation:MaxLength=64
	// +optional
	TargetTime string `json:"targetTime,omitempty"`
	// TargetGTID stops as soon as all transactions of this GTID set are applied.
	// +kubebuilder:validation:MaxLength=65536
	// +optional
	TargetGTID string `json:"targetGTID,omitempty"`
	// TargetBeforeGTID stops just before this one transaction.
	// +kubebuilder:validation:MaxLength=128
	// +optional
	TargetBeforeGTID string `json:"targetBeforeGTID,omitempty"`
	// TargetImmediate restores the base backup and replays nothing.
	// +optional
	TargetImmediate bool `json:"targetImmediate,omitempty"`
}

// ExternalCluster is another server or Cluster: a connection to it, its store, or both.
type ExternalCluster struct {
	// Name identifies the entry. With a store, it is the name of the Cluster that wrote to it.
	// +kubebuilder:validation:Pattern=`^[a-z]([-a-z0-9]*[a-z0-9])?$`
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z][-a-z0-9]*$')",message="use lower-case letters, digits and hyphens, and begin with a letter"
	Name string `json:"name"`

	Store `json:",inline"`
	// ConnectionParameters is the server to replicate or import from. Admission refuses unknown keys.
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	ConnectionParameters *ConnectionParameters `json:"connectionParameters,omitempty"`
	// Password is the password of connectionParameters.user.
	// +optional
	Password *SecretKeySelector `json:"password,omitempty"`
	// SSLRootCert is the CA that signed the server's certificate, in PEM. VERIFY_IDENTITY and VERIFY_CA require it.
	// +optional
	SSLRootCert *SecretKeySelector `json:"sslRootCert,omitempty"`
	// SSLCert is a client certificate, in PEM. It requires sslKey.
	// +optional
	SSLCert *SecretKeySelector `json:"sslCert,omitempty"`
	// SSLKey is the private key of sslCert, in PEM.
	// +optional
	SSLKey *SecretKeySelector `json:"sslKey,omitempty"`
}

// Recovery is spec.bootstrap.recovery; nil for a Cluster that starts empty.
func (c *Cluster) Recovery() *RecoveryConfiguration {
	if c.Spec.Bootstrap == nil {
		return nil
	}
	return c.Spec.Bootstrap.Recovery
}

// RecoversIfExists reports whether spec.bootstrap.recoverIfExists is enabled.
func (c *Cluster) RecoversIfExists() bool {
	b := c.Spec.Bootstrap
	return b != nil && b.RecoverIfExists != nil && b.RecoverIfExists.Enabled
}

// NeedsVacantStore reports whether an archive of the Cluster's name blocks its bootstrap. It does while the user has
// chosen neither to recover it nor to start anew.
func (c *Cluster) NeedsVacantStore() bool {
	chosen := c.Spec.Bootstrap != nil && c.Spec.Bootstrap.RecoverIfExists != nil
	return c.BackupStore().IsSet() && !chosen && !c.Established()
}

// MayRecover reports whether the first instance gets its data by a recovery, or first looks for an archive.
func (c *Cluster) MayRecover() bool { return c.Recovery() != nil || c.RecoversIfExists() }

// RecoveredExplicitly reports whether the data came from spec.bootstrap.recovery, so that initdb does not describe it.
func (s *ClusterStatus) RecoveredExplicitly() bool { return s.Recovery != nil && !s.Recovery.Automatic }
