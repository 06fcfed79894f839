package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MySQLConfiguration is the servers' configuration.
type MySQLConfiguration struct {
	// Parameters go to the [mysqld] section of my.cnf. What the operator manages (replication, paths, TLS,
	// read-only) is refused in every spelling. A changed parameter takes effect when an instance is
	// restarted (kubectl cnmsql restart). Values are strings. Unquoted numbers and booleans are stored as strings,
	// except with server-side apply, which needs the quotes.
	// +kubebuilder:validation:MaxProperties=512
	// +optional
	Parameters map[string]string `json:"parameters,omitempty"`

	// BinlogFormat is the format of the binary log. Default: ROW, the only one under which a replica is
	// certain to hold the same data.
	// +kubebuilder:validation:Enum=ROW;MIXED;STATEMENT
	// +optional
	BinlogFormat string `json:"binlogFormat,omitempty"`

	// AdditionalConfigFiles are files (name → content) read after my.cnf's own settings and before the
	// managed ones. Names end in ".cnf". Managed keys are refused in them as in parameters.
	// +kubebuilder:validation:MaxProperties=16
	// +optional
	AdditionalConfigFiles map[string]string `json:"additionalConfigFiles,omitempty"`

	// Plugins are plugin libraries of the image that every instance loads, such as auth_socket. A change takes effect
	// when an instance is restarted.
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=64
	// +listType=set
	// +optional
	Plugins []string `json:"plugins,omitempty"`

	// Components are components of the image that every instance installs when it starts, such as
	// component_validate_password. Removing one from the list does not uninstall it.
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=64
	// +listType=set
	// +optional
	Components []string `json:"components,omitempty"`

	// SemiSync is semi-synchronous replication.
	// +optional
	SemiSync *SemiSyncConfiguration `json:"semiSync,omitempty"`
}

// SemiSyncConfiguration is semi-synchronous replication: a commit is answered only when minSyncReplicas
// replicas have written it to their relay logs.
type SemiSyncConfiguration struct {
	// Enabled turns it on. Default: false.
	// +optional
	Enabled bool `json:"enabled,omitempty"`

	// TimeoutMillis is how long a commit waits for acknowledgements before the primary goes on without
	// them (and may then lose acknowledged writes when it fails). Default: 4294967295, the longest that MySQL
	// waits, 49 days: writes stand still rather than become unsafe. MySQL counts by its machine's date: when that is
	// set forward by more than this time, commits that wait go on at once.
	// +kubebuilder:validation:Minimum=100
	// +optional
	TimeoutMillis int64 `json:"timeoutMillis,omitempty"`

	// DataDurability decides what goes first when replicas are missing. With "preferred", the default, commits wait for
	// as many of minSyncReplicas as can acknowledge, at least for one; and a failover goes on, and says so, while so
	// many replicas do not answer that an acknowledged commit may exist on those alone. With "required" commits wait for
	// all of minSyncReplicas, up to timeoutMillis; and nobody is promoted until enough of them answer. What the primary
	// commits after timeoutMillis, without acknowledgements, is not covered by that: nobody is promoted who is known to lack
	// some of it, and what it committed in its last seconds may be lost.
	// +kubebuilder:validation:Enum=preferred;required
	// +optional
	DataDurability DataDurability `json:"dataDurability,omitempty"`
}

// DataDurability is what goes first when an acknowledged commit may be lost by a failover.
type DataDurability string

// The kinds of durability.
const (
	// DurabilityPreferred promotes the best instance that answers.
	DurabilityPreferred DataDurability = "preferred"
	// DurabilityRequired promotes nobody while a commit may be missing that replicas acknowledged, or is known to be missing
	// that the primary answered without them.
	DurabilityRequired DataDurability = "required"
)

// ReplicationConfiguration is how instances follow the primary.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxReadyLag) || !has(self.heartbeat) || !has(self.heartbeat.enabled) || self.heartbeat.enabled",message="maxReadyLag needs the heartbeat, by which the lag is measured: enable it, or leave maxReadyLag out"
// +kubebuilder:validation:XValidation:rule="!has(self.maxReadyLag) || duration(self.maxReadyLag) >= (has(self.heartbeat) && has(self.heartbeat.interval) ? duration(self.heartbeat.interval) + duration(self.heartbeat.interval) + duration(self.heartbeat.interval) : duration('3s'))",message="maxReadyLag must be at least three intervals of the heartbeat (3s by default): a replica that is not behind is measured to be up to one interval behind"
type ReplicationConfiguration struct {
	// Mode is the kind of replication. Immutable. Default: async (also the mode for semi-synchronous replication).
	// +kubebuilder:validation:Enum=async
	// +optional
	Mode ReplicationMode `json:"mode,omitempty"`

	// Heartbeat is how it is known how far behind a replica is.
	// +optional
	Heartbeat *HeartbeatConfiguration `json:"heartbeat,omitempty"`

	// MaxReadyLag is how far behind a replica may be and still be read from: one that is further behind, or of which it
	// is not known, is not Ready. It goes on replicating and acknowledging, and its lag bounds no failover. The Services
	// -ro and -r then lead to Ready instances only. While no primary stamps the heartbeat every replica falls behind:
	// choose a bound longer than a failover takes, and than clocks of nodes differ. Needs the heartbeat, and at least
	// three of its intervals. For example 30s. Default: unset, replicas are Ready however far behind.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MaxReadyLag *metav1.Duration `json:"maxReadyLag,omitempty"`
}

// HeartbeatConfiguration is the stamps that the primary writes and that replicas are measured by. They are in the table
// heartbeat.heartbeat, which has the columns that pt-heartbeat gives it, with times in UTC. They count as transactions in
// no comparison of instances.
type HeartbeatConfiguration struct {
	// Enabled makes the primary stamp. Default: true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('500ms') && duration(self) <= duration('1m')",message="interval must be from 500ms to 1m"
	// Interval between two stamps, from 500ms to 1m. A replica that is not behind is measured to be up to one interval
	// behind. Default: 1s.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
}

// ReplicationMode is a kind of replication.
type ReplicationMode string

// ReplicationAsync is GTID replication from one primary.
const ReplicationAsync ReplicationMode = "async"
