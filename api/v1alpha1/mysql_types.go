package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MySQLConfiguration configures mysqld.
type MySQLConfiguration struct {
	// Parameters go to the [mysqld] section of my.cnf. Settings that the operator manages (replication, paths, TLS,
	// read-only) are rejected in every spelling. A change is rolled out, without a restart if all changed variables are
	// dynamic. Values are strings. Unquoted numbers and booleans are stored as strings, also with server-side
	// apply.
	// +kubebuilder:validation:MaxProperties=512
	// +optional
	Parameters map[string]string `json:"parameters,omitempty"`

	// BinlogFormat is the format of the binary log. Default: ROW, the only format that guarantees identical data on
	// replicas.
	// +kubebuilder:validation:Enum=ROW;MIXED;STATEMENT
	// +optional
	BinlogFormat string `json:"binlogFormat,omitempty"`

	// AdditionalConfigFiles maps file names to option files that are read after my.cnf's own settings and before the
	// managed ones. Names must end in ".cnf". Managed settings are rejected, as in parameters.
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

	// LoadTimeZones adds the IANA time zones that the server's time zone tables lack, so that names such as
	// Europe/Berlin work in SQL. It needs no restart. If unset, each primary adds them once. If true, it also adds
	// those that go missing later. False adds none, unless default_time_zone is a name, and removes nothing.
	// +optional
	LoadTimeZones *bool `json:"loadTimeZones,omitempty"`

	// SemiSync configures semi-synchronous replication.
	// +optional
	SemiSync *SemiSyncConfiguration `json:"semiSync,omitempty"`

	// Tuning selects the defaults for the replication applier and InnoDB's I/O. "v1" derives them from the instance's
	// resources, "v2" also InnoDB's read threads, and "v3" max_connections. "none" keeps the server's own. Parameters win.
	// A change is rolled out like a change of parameters. Absent means "none". New Clusters store "v3".
	// +kubebuilder:validation:Enum=none;v1;v2;v3
	// +optional
	Tuning Tuning `json:"tuning,omitempty"`
}

// Tuning is a set of my.cnf defaults. A released set never changes, so an operator upgrade does not change my.cnf.
type Tuning string

// The sets of defaults.
const (
	// TuningNone keeps the server's own defaults.
	TuningNone Tuning = "none"
	// TuningV1 derives the applier's and InnoDB's settings from the instance's resources.
	TuningV1 Tuning = "v1"
	// TuningV2 adds InnoDB's read threads to TuningV1.
	TuningV2 Tuning = "v2"
	// TuningV3 adds max_connections to TuningV2.
	TuningV3 Tuning = "v3"
)

// SemiSyncConfiguration configures semi-synchronous replication: a commit returns only after minSyncReplicas replicas
// have written it to their relay logs.
type SemiSyncConfiguration struct {
	// Enabled true makes commits block while no replica can acknowledge. False is asynchronous replication, where a
	// failover can lose writes. Default: commits wait while a replica can acknowledge; otherwise the primary goes on
	// alone, and no replica is promoted. Setting sync_binlog or innodb_flush_log_at_trx_commit to other than 1 means false.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// TimeoutMillis is how long a commit waits for acknowledgements before the primary falls back to asynchronous
	// replication, after which a failover can lose committed writes. Default: 4294967295 (49 days, MySQL's maximum), so
	// writes block instead of becoming unsafe. MySQL uses the wall clock: if that jumps forward by more than the
	// timeout, waiting commits proceed immediately.
	// +kubebuilder:validation:Minimum=100
	// +optional
	TimeoutMillis int64 `json:"timeoutMillis,omitempty"`

	// DataDurability chooses between availability and durability when replicas are missing. With "preferred", commits
	// wait for as many of minSyncReplicas as can acknowledge, but at least one. With "required", they wait for all of
	// minSyncReplicas, up to timeoutMillis. A failover that may lose an acknowledged commit is blocked, unless this is
	// "preferred" and timeoutMillis or a loss limit of failoverPolicy is set. Default: preferred.
	// +kubebuilder:validation:Enum=preferred;required
	// +optional
	DataDurability DataDurability `json:"dataDurability,omitempty"`

	// RelayLogFlush is when a replica flushes its relay log to disk. With "everyEvent", it flushes each event before it
	// acknowledges, so the volume's flush latency limits the commit rate. With "background", the instance manager
	// flushes every 100 ms. An acknowledged commit can then be lost only if the primary never returns and the
	// acknowledging replica's node crashes at the same time; a failover reports that risk or is blocked. An explicit
	// sync_relay_log parameter takes precedence, and any value but 1 counts as "background". A change needs no restart.
	// Absent means "everyEvent". New Clusters store "background", unless dataDurability is "required".
	// +kubebuilder:validation:Enum=background;everyEvent
	// +optional
	RelayLogFlush RelayLogFlush `json:"relayLogFlush,omitempty"`
}

// RelayLogFlush is when a semi-sync replica flushes its relay log to disk.
type RelayLogFlush string

// The relay log flush settings.
const (
	// FlushBackground leaves the flush to the instance manager, after the acknowledgement.
	FlushBackground RelayLogFlush = "background"
	// FlushEveryEvent flushes each event before the acknowledgement (sync_relay_log=1).
	FlushEveryEvent RelayLogFlush = "everyEvent"
)

// DataDurability chooses between availability and durability when replicas are missing.
type DataDurability string

// The kinds of durability.
const (
	// DurabilityPreferred lowers the number of acknowledgements to what the replicas can give.
	DurabilityPreferred DataDurability = "preferred"
	// DurabilityRequired keeps that number.
	DurabilityRequired DataDurability = "required"
)

// ReplicationConfiguration configures how replicas replicate from the primary.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxReadyLag) || !has(self.heartbeat) || !has(self.heartbeat.enabled) || self.heartbeat.enabled",message="maxReadyLag needs the heartbeat to measure lag: enable it, or remove maxReadyLag"
// +kubebuilder:validation:XValidation:rule="!has(self.maxReadyLag) || duration(self.maxReadyLag) >= (has(self.heartbeat) && has(self.heartbeat.interval) ? duration(self.heartbeat.interval) + duration(self.heartbeat.interval) + duration(self.heartbeat.interval) : duration('3s'))",message="maxReadyLag must be at least three intervals of the heartbeat (3s by default), because a replica that is caught up can show one interval of lag"
// +kubebuilder:validation:XValidation:rule="!has(self.groupReplication) || self.?mode.orValue('async') == 'groupReplication'",fieldPath=".groupReplication",message="needs the mode groupReplication: set replication.mode in a new Cluster, or remove this block"
type ReplicationConfiguration struct {
	// Mode is the kind of replication: async, which includes semi-synchronous replication, or groupReplication.
	// Immutable. Default: async.
	// +kubebuilder:validation:Enum=async;groupReplication
	// +optional
	Mode ReplicationMode `json:"mode,omitempty"`

	// GroupReplication configures the group. It requires the mode groupReplication.
	// +optional
	GroupReplication *GroupReplicationConfiguration `json:"groupReplication,omitempty"`

	// Heartbeat configures how replication lag is measured.
	// +optional
	Heartbeat *HeartbeatConfiguration `json:"heartbeat,omitempty"`

	// MaxReadyLag is the largest lag at which a replica still serves reads, such as 30s. A replica with a larger or
	// unknown lag is not Ready, and the -ro and -r Services route only to Ready instances. It keeps replicating and
	// acknowledging, and this limit does not restrict failover. Without a primary the lag of every replica grows, so
	// choose a value above the failover time and the clock skew between nodes. Requires the heartbeat, and must be at
	// least three heartbeat intervals. Default: a replica that is 30s behind stays Ready, and serves reads only if
	// its Service has no current instance.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MaxReadyLag *metav1.Duration `json:"maxReadyLag,omitempty"`

	// ServerIDBase is added to an instance's number to give its server_id. Servers that replicate from each other need
	// different IDs. Immutable. A Cluster that is created with spec.replica enabled stores a random base. Default: 0.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=2000000000
	// +optional
	ServerIDBase int32 `json:"serverIDBase,omitempty"`
}

// HeartbeatConfiguration configures the timestamps that the primary writes to measure replication lag. They go to the
// table heartbeat.heartbeat, which has pt-heartbeat's columns, in UTC. Comparisons between instances do not count
// heartbeat writes as transactions. MariaDB has no such table: replicas sample the primary's position at this interval.
type HeartbeatConfiguration struct {
	// Enabled makes the primary write the heartbeat. Default: true.
	// +optional
	Enabled *bool `json:"enabled,omitempty"`

	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('500ms') && duration(self) <= duration('1m')",message="interval must be from 500ms to 1m"
	// Interval between heartbeat writes, from 500ms to 1m. A replica that is caught up can show up to one interval of
	// lag. Default: 1s.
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

// LoadsTimeZones reports whether the time zone tables are filled, which is the default.
func (m *MySQLConfiguration) LoadsTimeZones() bool { return m.LoadTimeZones == nil || *m.LoadTimeZones }
