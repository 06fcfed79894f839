package v1alpha1

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Defaults of the specification.
const (
	DefaultImageName            = "mysql:9.7"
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

// LongestSemiSyncTimeout is the most that a server takes, in milliseconds: 49 days.
const LongestSemiSyncTimeout = int64(1<<32 - 1)

// Bounds of the time between two stamps of the heartbeat.
const (
	MinHeartbeatInterval = 500 * time.Millisecond
	MaxHeartbeatInterval = time.Minute
)

// AntiAffinityPreferred and AntiAffinityRequired are the kinds of anti-affinity.
const (
	AntiAffinityPreferred = "preferred"
	AntiAffinityRequired  = "required"
)

// Default fills the empty fields of a Cluster's specification, and nothing else: applied twice it changes
// nothing, and no field that a user has set is touched.
func (c *Cluster) Default() {
	c.DefaultStored(nil)
	s := &c.Spec
	orDefault(&s.Instances, 1)
	orDefault(&s.MaxSyncReplicas, s.MinSyncReplicas)
	if s.MySQL.SemiSync == nil {
		s.MySQL.SemiSync = &SemiSyncConfiguration{}
	}
	orDefault(&s.MySQL.SemiSync.TimeoutMillis, DefaultSemiSyncTimeout)
	orDefault(&s.MySQL.SemiSync.DataDurability, DurabilityPreferred)
	c.defaultHeartbeat()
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

// DefaultStored fills in, of what is empty, what is written into a Cluster when it is stored: what must stay as it was though
// a later version has another default, because data or Pods were made by it. The rest is filled in where it is used: a default
// that depends on another field (maxSyncReplicas on minSyncReplicas) would otherwise stand in the way of a change to that.
//
// before is the Cluster as it is stored, nil for a new one. What a manifest leaves out that replaces it stays as it is there: the
// default may be another one by now. What is empty there stays so: it was stored by a version, or at a time, that filled in
// nothing, and some of it may not change any more.
func (c *Cluster) DefaultStored(before *Cluster) {
	if before == nil {
		before = &Cluster{Spec: ClusterSpec{
			Flavor: FlavorMySQL, ImageName: DefaultImageName, ImagePullPolicy: corev1.PullIfNotPresent,
			MySQL: MySQLConfiguration{BinlogFormat: DefaultBinlogFormat}, Replication: ReplicationConfiguration{Mode: ReplicationAsync},
			Bootstrap: &BootstrapConfiguration{InitDB: &InitDBConfiguration{Database: DefaultDatabase}},
		}}
	}
	s, was := &c.Spec, &before.Spec
	orDefault(&s.Flavor, was.Flavor)
	orDefault(&s.ImageName, was.ImageName)
	orDefault(&s.ImagePullPolicy, was.ImagePullPolicy)
	orDefault(&s.MySQL.BinlogFormat, was.MySQL.BinlogFormat)
	orDefault(&s.Replication.Mode, was.Replication.Mode)
	if b := was.Bootstrap; b != nil && b.InitDB != nil && b.InitDB.Database != "" && c.Recovery() == nil {
		c.defaultDatabase(b.InitDB.Database)
	}
}

func (c *Cluster) defaultHeartbeat() {
	r := &c.Spec.Replication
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

func (c *Cluster) defaultDatabase(name string) {
	s := &c.Spec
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

// LeaseEnabled tells whether the primary renews its lease.
func (c *Cluster) LeaseEnabled() bool {
	return c.Spec.EnablePrimaryLease == nil || *c.Spec.EnablePrimaryLease
}

// MaintenanceInProgress tells that nodes are being maintained, and evictions not held back.
func (c *Cluster) MaintenanceInProgress() bool {
	return c.Spec.NodeMaintenanceWindow != nil && c.Spec.NodeMaintenanceWindow.InProgress
}

// SemiSyncEnabled tells whether commits wait for acknowledgements.
func (c *Cluster) SemiSyncEnabled() bool {
	return c.Spec.MySQL.SemiSync != nil && c.Spec.MySQL.SemiSync.Enabled && c.Spec.MinSyncReplicas > 0
}

// AckCount is how many acknowledgements a primary begins with, and the fewest it may go back to: the number that the operator has
// published or announced. Before there is one, it is all that are configured where these are required, else one, which the operator raises.
func (c *Cluster) AckCount() int {
	if n := max(c.Status.Acknowledgements(), int(c.Status.AcksRaise().To)); n > 0 {
		return n
	}
	if s := c.Spec.MySQL.SemiSync; s != nil && s.DataDurability == DurabilityRequired {
		return max(1, int(c.Spec.MinSyncReplicas))
	}
	return 1
}

// AcksBeginWith is how many replicas the first commit to wait needs; 0 once commits have waited. To wait for replicas that are
// still being made would only stop a Cluster of one that is grown: nobody was promised more than it had.
func (c *Cluster) AcksBeginWith() int {
	if c.Status.AcksBegan() {
		return 0
	}
	return c.AckCount()
}

// HeartbeatEnabled tells whether the primary stamps the heartbeat.
func (c *Cluster) HeartbeatEnabled() bool {
	h := c.Spec.Replication.Heartbeat
	return h == nil || h.Enabled == nil || *h.Enabled
}

// HeartbeatInterval is the time between two stamps, within its bounds whatever the specification says.
func (c *Cluster) HeartbeatInterval() time.Duration {
	if h := c.Spec.Replication.Heartbeat; h != nil && h.Interval != nil {
		return min(max(h.Interval.Duration, MinHeartbeatInterval), MaxHeartbeatInterval)
	}
	return DefaultHeartbeatInterval
}

// MaxReadyLag is how far behind a replica may be and be Ready; 0 for no bound, and where nothing measures it.
func (c *Cluster) MaxReadyLag() time.Duration {
	if d := c.Spec.Replication.MaxReadyLag; d != nil && c.HeartbeatEnabled() {
		return d.Duration
	}
	return 0
}

// Established tells whether the Cluster ever had a primary. From then on no instance is initialised empty.
func (c *Cluster) Established() bool {
	return c.Status.EstablishedAt != nil || c.Status.CurrentPrimary != "" || c.Status.CurrentPrimaryGeneration > 0
}
