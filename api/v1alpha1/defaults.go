package v1alpha1

import (
	"time"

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

// Resolved returns a copy of the Cluster with its profile and all defaults in the spec. Programs decide on this copy.
// Its spec must never be stored, because the defaults follow other fields.
func (c *Cluster) Resolved() *Cluster {
	c = c.DeepCopy()
	c.Default()
	return c
}

// Default resolves the Cluster in place. It is idempotent and never changes a field that the user set.
func (c *Cluster) Default() {
	s := &c.Spec
	c.inherit(baseline())
	if s.ImageCatalogRef == nil {
		orDefault(&s.ImageName, s.Flavor.defaultImage())
	}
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
