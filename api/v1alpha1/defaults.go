package v1alpha1

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Defaults of the spec.
const (
	DefaultImageName            = "mysql:9.7"
	DefaultMariaDBImageName     = "mariadb:11.8"
	DefaultDatabase             = "app"
	DefaultBinlogFormat         = "ROW"
	DefaultSemiSyncTimeout      = LongestSemiSyncTimeout
	DefaultMaxStartDelay        = int32(3600) // seconds, as those below
	DefaultMaxStopDelay         = int32(1800)
	DefaultSmartShutdownTimeout = int32(30)
	DefaultMaxSwitchoverDelay   = int32(3600)
	DefaultTopologyKey          = "kubernetes.io/hostname"
	DefaultHeartbeatInterval    = time.Second
)

// LongestSemiSyncTimeout is the largest timeout that mysqld accepts, in milliseconds: 49 days.
const LongestSemiSyncTimeout = int64(1<<32 - 1)

// Bounds of the heartbeat interval.
const (
	MinHeartbeatInterval = 500 * time.Millisecond
	MaxHeartbeatInterval = time.Minute
)

// AntiAffinityPreferred and AntiAffinityRequired are the kinds of anti-affinity.
const (
	AntiAffinityPreferred = "preferred"
	AntiAffinityRequired  = "required"
)

// Default fills the empty fields of a Cluster's spec. It is idempotent and never changes a field that the user set.
func (c *Cluster) Default() {
	s := &c.Spec
	// Only admission knows that a Cluster is new. One that was stored without a strategy must stay manual.
	strategy := s.PrimaryUpdateStrategy
	defaultPersisted(c, nil)
	s.PrimaryUpdateStrategy = strategy
	orDefault(&s.Instances, 1)
	c.imply()
	orDefault(&s.MaxSyncReplicas, s.MinSyncReplicas)
	if s.MySQL.SemiSync == nil {
		s.MySQL.SemiSync = &SemiSyncConfiguration{}
	}
	orDefault(&s.MySQL.SemiSync.TimeoutMillis, DefaultSemiSyncTimeout)
	orDefault(&s.MySQL.SemiSync.DataDurability, DurabilityPreferred)
	s.Replication.defaultHeartbeat()
	if m := s.Managed; m != nil && m.Services != nil {
		for n := range m.Services.Additional {
			orDefault(&m.Services.Additional[n].UpdateStrategy, ServicePatch)
		}
	}
	if s.Affinity.EnablePodAntiAffinity == nil {
		s.Affinity.EnablePodAntiAffinity = new(true)
	}
	orDefault(&s.Affinity.TopologyKey, DefaultTopologyKey)
	orDefault(&s.Affinity.PodAntiAffinityType, AntiAffinityPreferred)
	orDefault(&s.MaxStartDelay, DefaultMaxStartDelay)
	orDefault(&s.MaxStopDelay, DefaultMaxStopDelay)
	if s.EnablePrimaryLease == nil {
		s.EnablePrimaryLease = new(true)
	}
	if s.EnablePDB == nil {
		s.EnablePDB = new(true)
	}
	if s.EnableSwitchoverOnDrain == nil {
		s.EnableSwitchoverOnDrain = new(true)
	}
	if s.FailoverPolicy == nil {
		s.FailoverPolicy = &FailoverPolicy{}
	}
	if s.SmartShutdownTimeout == nil {
		s.SmartShutdownTimeout = new(min(DefaultSmartShutdownTimeout, s.MaxStopDelay/2))
	}
	orDefault(&s.MaxSwitchoverDelay, DefaultMaxSwitchoverDelay)
	orDefault(&s.LogLevel, LogLevelInfo)
}

// DefaultStored fills the empty fields whose defaults are persisted: those that data or Pods depend on, which must not
// change if a later version has another default. Other defaults are applied on use, because a stored default that
// depends on another field (maxSyncReplicas on minSyncReplicas) would block changes to that field.
//
// before is the stored Cluster, or nil for a new one. A field that a replacing manifest omits keeps its stored value. A
// field that is empty in before stays empty: it was stored without defaults, and some such fields are immutable.
func (c *Cluster) DefaultStored(before *Cluster) {
	defaultVerification(c, before)
	defaultTuning(c, before)
	defaultQualifiedImage(c, before)
	defaultPersisted(c, before)
	defaultRelayLogFlush(c, before)
	defaultRewind(c, before)
	defaultInstanceServices(c, before)
	defaultRetention(c, before)
	defaultAutoRejoin(c, before)
	defaultJobPlacement(c, before)
}

// defaultQualifiedImage gives a new Cluster the default image with its registry, because CRI-O refuses short names. It is
// not part of Default: another name would restart a Cluster that was stored without one.
func defaultQualifiedImage(c, before *Cluster) {
	if before == nil && c.Spec.ImageCatalogRef == nil {
		orDefault(&c.Spec.ImageName, "docker.io/library/"+c.Spec.Flavor.defaultImage())
	}
}

func defaultJobPlacement(c, before *Cluster) {
	switch {
	case before == nil:
		orDefault(&c.Spec.JobsInheritPlacement, new(true))
	case before.Spec.JobsInheritPlacement != nil:
		orDefault(&c.Spec.JobsInheritPlacement, new(*before.Spec.JobsInheritPlacement))
	}
}

// defaultRetention protects the data from a deletion of the CRD, which deletes every Cluster.
func defaultRetention(c, before *Cluster) {
	retention := VolumesRetain
	if before != nil {
		retention = before.Spec.VolumeRetention
	}
	orDefault(&c.Spec.VolumeRetention, retention)
}

// defaultAutoRejoin leaves rejoining to the manager. The server's own rejoin skips its checks, and can clone over data.
func defaultAutoRejoin(c, before *Cluster) {
	if !c.UsesGroup() {
		return
	}
	var tries int32
	if before != nil {
		stored := before.Spec.Replication.GroupReplication
		if stored == nil || stored.AutoRejoinTries == nil {
			return
		}
		tries = *stored.AutoRejoinTries
	}
	orDefault(&c.Spec.Replication.GroupReplication, &GroupReplicationConfiguration{})
	orDefault(&c.Spec.Replication.GroupReplication.AutoRejoinTries, &tries)
}

// defaultTuning is not part of Default: a Cluster that was stored without tuning keeps its my.cnf.
func defaultTuning(c, before *Cluster) {
	tuning := TuningV3
	if before != nil {
		tuning = before.Spec.MySQL.Tuning
	}
	orDefault(&c.Spec.MySQL.Tuning, tuning)
}

func defaultPersisted(c, before *Cluster) {
	stored := before != nil
	if before == nil {
		before = &Cluster{Spec: ClusterSpec{
			Flavor: FlavorMySQL, ImageName: c.Spec.Flavor.defaultImage(), ImagePullPolicy: corev1.PullIfNotPresent,
			MySQL: MySQLConfiguration{BinlogFormat: DefaultBinlogFormat}, Replication: ReplicationConfiguration{Mode: ReplicationAsync},
			Bootstrap: &BootstrapConfiguration{InitDB: &InitDBConfiguration{Database: DefaultDatabase}},

			PrimaryUpdateStrategy: UpdateUnsupervised,
		}}
	}
	s, was := &c.Spec, &before.Spec
	orDefault(&s.Flavor, was.Flavor)
	c.defaultImage(before, stored)
	orDefault(&s.ImagePullPolicy, was.ImagePullPolicy)
	orDefault(&s.MySQL.BinlogFormat, was.MySQL.BinlogFormat)
	orDefault(&s.Replication.Mode, was.Replication.Mode)
	orDefault(&s.PrimaryUpdateStrategy, was.PrimaryUpdateStrategy)
	if b := was.Bootstrap; b != nil && b.InitDB != nil && b.InitDB.Database != "" && c.Recovery() == nil {
		s.defaultDatabase(b.InitDB.Database)
	}
}

func (f Flavor) defaultImage() string {
	if f == FlavorMariaDB {
		return DefaultMariaDBImageName
	}
	return DefaultImageName
}

func (r *ReplicationConfiguration) defaultHeartbeat() {
	if r.Heartbeat == nil {
		r.Heartbeat = &HeartbeatConfiguration{}
	}
	if r.Heartbeat.Enabled == nil {
		r.Heartbeat.Enabled = new(true)
	}
	if r.Heartbeat.Interval == nil {
		r.Heartbeat.Interval = &metav1.Duration{Duration: DefaultHeartbeatInterval}
	}
}

func (s *ClusterSpec) defaultDatabase(name string) {
	if s.Bootstrap == nil {
		s.Bootstrap = &BootstrapConfiguration{}
	}
	if s.Bootstrap.InitDB == nil {
		s.Bootstrap.InitDB = &InitDBConfiguration{}
	}
	orDefault(&s.Bootstrap.InitDB.Database, name)
}

func orDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// UsesLease reports whether the primary is chosen by the operator and guarded by the primary Lease, as in asynchronous
// and semi-synchronous replication. Unlike LeaseEnabled, it is also true for a primary that does not renew the Lease.
func (c *Cluster) UsesLease() bool {
	mode := c.Spec.Replication.Mode
	return mode == "" || mode == ReplicationAsync
}

// LeaseEnabled reports whether the primary renews its lease.
func (c *Cluster) LeaseEnabled() bool {
	return c.Spec.EnablePrimaryLease == nil || *c.Spec.EnablePrimaryLease
}

// MaintenanceInProgress reports whether a node maintenance window is open, during which evictions are not blocked.
func (c *Cluster) MaintenanceInProgress() bool {
	return c.Spec.NodeMaintenanceWindow != nil && c.Spec.NodeMaintenanceWindow.InProgress
}

// HeartbeatEnabled reports whether the primary writes the heartbeat.
func (c *Cluster) HeartbeatEnabled() bool {
	h := c.Spec.Replication.Heartbeat
	return h == nil || h.Enabled == nil || *h.Enabled
}

// HeartbeatInterval is the time between heartbeat writes, clamped to its bounds.
func (c *Cluster) HeartbeatInterval() time.Duration {
	if h := c.Spec.Replication.Heartbeat; h != nil && h.Interval != nil {
		return min(max(h.Interval.Duration, MinHeartbeatInterval), MaxHeartbeatInterval)
	}
	return DefaultHeartbeatInterval
}

// MaxReadyLag is the largest lag at which a replica is Ready; 0 if there is no limit or no heartbeat.
func (c *Cluster) MaxReadyLag() time.Duration {
	if d := c.Spec.Replication.MaxReadyLag; d != nil && c.HeartbeatEnabled() {
		return d.Duration
	}
	return 0
}

// Established reports whether the Cluster ever had a primary. From then on no instance is initialized empty.
func (c *Cluster) Established() bool {
	return c.Status.EstablishedAt != nil || c.Status.CurrentPrimary != "" || c.Status.CurrentPrimaryGeneration > 0
}

// defaultRelayLogFlush stores the value even while semi-sync is disabled. When it is enabled later, nothing else would
// distinguish this Cluster from one that predates the field.
func defaultRelayLogFlush(c, before *Cluster) {
	m, flush := &c.Spec.MySQL, FlushBackground
	switch {
	case before != nil && before.Spec.MySQL.SemiSync != nil:
		flush = before.Spec.MySQL.SemiSync.RelayLogFlush
	case before != nil, c.UsesGroup():
		flush = ""
	case m.SemiSync != nil && m.SemiSync.DataDurability == DurabilityRequired && c.Spec.Profile == "":
		flush = FlushEveryEvent
	}
	if flush == "" {
		return
	}
	if m.SemiSync == nil {
		m.SemiSync = &SemiSyncConfiguration{}
	}
	orDefault(&m.SemiSync.RelayLogFlush, flush)
}

// defaultRewind stores the value even while semi-sync is disabled, as defaultRelayLogFlush does.
func defaultRewind(c, before *Cluster) {
	var rewind *bool
	switch {
	case before == nil && c.UsesLease():
		rewind = new(true)
	case before != nil && before.Spec.FailoverPolicy != nil && before.Spec.FailoverPolicy.Rewind != nil:
		rewind = new(*before.Spec.FailoverPolicy.Rewind)
	default:
		return
	}
	if c.Spec.FailoverPolicy == nil {
		c.Spec.FailoverPolicy = &FailoverPolicy{}
	}
	orDefault(&c.Spec.FailoverPolicy.Rewind, rewind)
}

// defaultInstanceServices leaves a group headless: group communication has not been tested through kube-proxy.
func defaultInstanceServices(c, before *Cluster) {
	var kind InstanceServiceKind
	switch {
	case before != nil:
		kind = before.managedServices().InstanceServices
	case c.UsesLease():
		kind = InstanceServiceClusterIP
	}
	if kind == "" {
		return
	}
	orDefault(&c.Spec.Managed, &ManagedConfiguration{})
	orDefault(&c.Spec.Managed.Services, &ManagedServices{})
	orDefault(&c.Spec.Managed.Services.InstanceServices, kind)
}
