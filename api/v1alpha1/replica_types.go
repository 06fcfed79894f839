package v1alpha1

import (
	"cmp"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// AnnotationForcePromotion on a replica cluster ends a promotion that waits for its source. Its value is
// status.replica.attempt, so it cannot affect a later promotion. Transactions of the source can be lost, and a source
// that is still writable stays writable. The operator removes it.
const AnnotationForcePromotion = "mysql.cnmsql.co/force-promotion"

// AnnotationConfirmIdle on a replica cluster lists the accounts (user@host) and stored programs (schema.name) that can
// bypass read_only on the source, but that the user knows not to write. Commas separate them, and a trailing * matches any
// suffix. A promotion does not wait for them, but still for a read-only source and for all of its transactions.
const AnnotationConfirmIdle = "mysql.cnmsql.co/confirm-idle"

// AnnotationSkipTransaction on a replica cluster names the GTID of a source's account statement that has failed, such as a
// REVOKE or DROP USER. Replication skips it, and the account keeps its access. The condition ReplicaReady shows the value.
const AnnotationSkipTransaction = "mysql.cnmsql.co/skip-transaction"

// ReplicaConfiguration makes the Cluster a read-only copy of another server or Cluster.
type ReplicaConfiguration struct {
	// Source names the entry of spec.externalClusters to follow. With connectionParameters, the primary replicates from
	// that server. With only a store, it applies that store's binary log archive.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Source string `json:"source"`

	// Self is this Cluster's name in the spec.replica.source of the other Cluster. A demoted Cluster hands over only to
	// the Cluster that it names, so no two standbys of one source may have the same. Default: metadata.name.
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Self string `json:"self,omitempty"`

	// Enabled keeps the Cluster read-only and following its source. true demotes a writable Cluster. false promotes a
	// replica cluster, once its source is read-only and all of its transactions are applied. Default: true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// Seed is how the first instance gets the source's data. clone copies the data files from a server of the same
	// series. dump copies the rows, and also works for older series and hosted servers. backup restores
	// bootstrap.recovery. It is not read once the Cluster has data. Default: backup with bootstrap.recovery, otherwise
	// clone for MySQL and dump for MariaDB.
	// +optional
	Seed SeedMethod `json:"seed,omitempty"`

	// MinApplyDelay applies each transaction no sooner than this long after the source committed it, such as 1h. Remove
	// it before a promotion. Default: no delay.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MinApplyDelay *metav1.Duration `json:"minApplyDelay,omitempty"`
}

// SeedMethod is how a replica cluster gets its first copy of the source's data.
// +kubebuilder:validation:Enum=clone;dump;backup
type SeedMethod string

// The seed methods.
const (
	SeedClone  SeedMethod = "clone"
	SeedDump   SeedMethod = "dump"
	SeedBackup SeedMethod = "backup"
)

// ConnectionParameters is how to reach an external server.
type ConnectionParameters struct {
	// Host is a DNS name or an IP address. For another Cluster, use its -rw Service, which follows its failovers.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Host string `json:"host"`

	// Port is a number, which may be quoted. Default: 3306.
	// +kubebuilder:validation:XIntOrString
	// +optional
	Port *intstr.IntOrString `json:"port,omitempty"`

	// User is the account on the external server.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=32
	User string `json:"user"`

	// SSLMode is VERIFY_IDENTITY, which checks the server's certificate and host name; VERIFY_CA, which checks only the
	// certificate; REQUIRED, which encrypts without checking; or DISABLED. Default: VERIFY_IDENTITY.
	// +optional
	SSLMode SSLMode `json:"sslMode,omitempty"`
}

// SSLMode is how a connection to an external server is protected.
// +kubebuilder:validation:Enum=VERIFY_IDENTITY;VERIFY_CA;REQUIRED;DISABLED
type SSLMode string

// The modes, with the meanings of the mysql client's --ssl-mode.
const (
	SSLVerifyIdentity SSLMode = "VERIFY_IDENTITY"
	SSLVerifyCA       SSLMode = "VERIFY_CA"
	SSLRequired       SSLMode = "REQUIRED"
	SSLDisabled       SSLMode = "DISABLED"
)

// PortNumber returns the port or its default. It returns 0 for a port that is not a number.
func (p *ConnectionParameters) PortNumber() int {
	if p.Port == nil {
		return PortMySQL
	}
	return p.Port.IntValue()
}

// Mode returns sslMode or its default.
func (p *ConnectionParameters) Mode() SSLMode { return cmp.Or(p.SSLMode, SSLVerifyIdentity) }

// WantsReplica reports whether the spec asks for a replica cluster. ClusterStatus.ReadOnly reports whether it is one.
func (s *ClusterSpec) WantsReplica() bool {
	return s.Replica != nil && (s.Replica.Enabled == nil || *s.Replica.Enabled)
}

// ReplicaSource returns the external cluster that spec.replica names, or nil.
func (s *ClusterSpec) ReplicaSource() *ExternalCluster {
	if s.Replica == nil {
		return nil
	}
	n := slices.IndexFunc(s.ExternalClusters, func(e ExternalCluster) bool { return e.Name == s.Replica.Source })
	if n < 0 {
		return nil
	}
	return &s.ExternalClusters[n]
}

// ReplicaSelf returns replica.self, or the Cluster's name if that is not set.
func (s *ClusterSpec) ReplicaSelf(clusterName string) string {
	if s.Replica == nil {
		return clusterName
	}
	return cmp.Or(s.Replica.Self, clusterName)
}

// FollowsArchive reports whether the source of spec.replica is a store without a connection.
func (s *ClusterSpec) FollowsArchive() bool {
	e := s.ReplicaSource()
	return e != nil && e.ConnectionParameters == nil
}

// SeedMethod returns replica.seed or its default.
func (s *ClusterSpec) SeedMethod() SeedMethod {
	switch {
	case s.Replica != nil && s.Replica.Seed != "":
		return s.Replica.Seed
	case s.Bootstrap != nil && s.Bootstrap.Recovery != nil:
		return SeedBackup
	case s.Flavor == FlavorMariaDB:
		return SeedDump
	}
	return SeedClone
}

// ApplyDelay returns replica.minApplyDelay, or 0.
func (s *ClusterSpec) ApplyDelay() time.Duration {
	if s.Replica == nil || s.Replica.MinApplyDelay == nil {
		return 0
	}
	return max(s.Replica.MinApplyDelay.Duration, 0)
}

// ServerID returns the server_id of the instance with ordinal n.
func (s *ClusterSpec) ServerID(n int32) uint32 { return ServerID(s.Replication.ServerIDBase + n) }
