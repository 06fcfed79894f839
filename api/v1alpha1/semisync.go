package v1alpha1

import (
	"regexp"
	"strings"
)

// SemiSyncEnabled reports whether the Cluster uses semi-synchronous replication, as written or by default.
func (c *Cluster) SemiSyncEnabled() bool {
	if s := c.Spec.MySQL.SemiSync; s != nil && s.Enabled != nil {
		return *s.Enabled && c.Spec.MinSyncReplicas > 0
	}
	return c.DefaultsToSemiSync() && !c.ManagersOutdated()
}

// DefaultsToSemiSync reports whether the spec leaves semi-sync open, and nothing in it rules semi-sync out. The default
// lasts until a scale-down has removed the last replica, which a failover could promote until then.
func (c *Cluster) DefaultsToSemiSync() bool {
	s := c.Spec.MySQL.SemiSync
	hasReplica := c.Spec.Instances > 1 || len(c.Status.InstanceNames) > 1
	return (s == nil || s.Enabled == nil) && hasReplica && c.UsesLease() && !c.Spec.MySQL.RelaxesFlush()
}

// MayGoAlone reports whether the primary may stop waiting while no replica can acknowledge. Commits block instead for a
// user who has asked for semi-sync or for dataDurability: required.
func (c *Cluster) MayGoAlone() bool {
	s := c.Spec.MySQL.SemiSync
	return (s == nil || s.Enabled == nil && s.DataDurability != DurabilityRequired) && c.SemiSyncEnabled()
}

// PrimaryIsAlone reports whether the status lets the primary commit without acknowledgements: no failover relies on
// any, and none is announced.
func (c *Cluster) PrimaryIsAlone() bool {
	return !c.Status.AcksBegan() && c.Status.AcksRaise().To == 0 && c.MayGoAlone()
}

// AcceptsLoss reports whether the spec lets a failover lose commits that clients saw succeed. That takes asynchronous
// replication, a semi-sync timeout, or a loss limit above zero, and is ruled out by dataDurability: required.
func (c *Cluster) AcceptsLoss() bool {
	s, f := c.Spec.MySQL.SemiSync, c.Spec.FailoverPolicy
	if s != nil && s.DataDurability == DurabilityRequired {
		return false
	}
	return s.timesOut() || f != nil && f.allowsLoss() || !c.SemiSyncEnabled()
}

// timesOut reports whether a commit may stop waiting for its acknowledgement. s may be nil.
func (s *SemiSyncConfiguration) timesOut() bool {
	return s != nil && s.TimeoutMillis > 0 && s.TimeoutMillis < LongestSemiSyncTimeout
}

// allowsLoss reports whether there is a loss limit, and none is zero.
func (f *FailoverPolicy) allowsLoss() bool {
	if f.MaxTransactionsBehind != nil {
		return *f.MaxTransactionsBehind > 0
	}
	return f.MaxReplicationLag != nil
}

// implyBackgroundFlush gives the default semi-sync its flush setting, also in a Cluster that was stored without one.
func (c *Cluster) implyBackgroundFlush() {
	if c.DefaultsToSemiSync() {
		orDefault(&c.Spec.MySQL.SemiSync, &SemiSyncConfiguration{})
		orDefault(&c.Spec.MySQL.SemiSync.RelayLogFlush, FlushBackground)
	}
}

// flushOption matches a line that sets sync_binlog or innodb_flush_log_at_trx_commit in any spelling that a server
// accepts, and captures the name and the value.
var flushOption = regexp.MustCompile(`(?m)^[ \t]*(?:loose[-_])?((?:[a-z]+[-_])*?` +
	`(?:sync[-_]b[a-z]*|innodb[-_]flush[-_]log[-_]at[-_]tr[a-z_-]*))[ \t]*(?:=([^#\n]*))?`)

// RelaxesFlush reports whether a parameter or an option file may let a commit return before it is on disk. Semi-sync
// refuses such a setting.
func (m *MySQLConfiguration) RelaxesFlush() bool {
	for key, value := range m.Parameters {
		if relaxesFlush(key + "=" + value) {
			return true
		}
	}
	for _, text := range m.AdditionalConfigFiles {
		if relaxesFlush(text) {
			return true
		}
	}
	return false
}

func relaxesFlush(optionFile string) bool {
	for _, line := range flushOption.FindAllStringSubmatch(optionFile, -1) {
		name, value := strings.ReplaceAll(line[1], "-", "_"), strings.Trim(line[2], " \t\r\"'")
		if plain := name == "sync_binlog" || name == "innodb_flush_log_at_trx_commit"; !plain || value != "1" {
			return true
		}
	}
	return false
}

// AckCount is how many acknowledgements a primary starts with, and the fewest it may fall back to: the count that the
// operator has published or announced. Until there is one, it is minSyncReplicas with dataDurability required, and
// otherwise 1, which the operator raises later.
func (c *Cluster) AckCount() int {
	if n := max(c.Status.Acknowledgements(), int(c.Status.AcksRaise().To)); n > 0 {
		return n
	}
	if s := c.Spec.MySQL.SemiSync; s != nil && s.DataDurability == DurabilityRequired {
		return max(1, int(c.SyncReplicas()))
	}
	return 1
}

// MinSyncReplicas is spec.minSyncReplicas, or 1 for the default semi-sync.
func (c *Cluster) MinSyncReplicas() int32 {
	if c.Spec.MinSyncReplicas == 0 && c.SemiSyncEnabled() {
		return 1
	}
	return c.Spec.MinSyncReplicas
}

// SyncReplicas is MinSyncReplicas as far as the server can enforce it: MariaDB waits for one acknowledgement.
func (c *Cluster) SyncReplicas() int32 {
	if c.Spec.Flavor == FlavorMariaDB {
		return min(c.MinSyncReplicas(), 1)
	}
	return c.MinSyncReplicas()
}

// AcksBeginWith is how many replicas must be ready before commits first wait for acknowledgements; 0 once they have.
// Waiting for replicas that are still being cloned would block writes on a single instance that is scaling up, whose
// clients were never promised more than one copy. For a primary that may go alone, the operator checks that.
func (c *Cluster) AcksBeginWith() int {
	if c.Status.AcksBegan() || c.MayGoAlone() {
		return 0
	}
	return c.AckCount()
}
