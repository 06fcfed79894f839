package health

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// Isolated reports whether a partition keeps the primary from committing, while enough replicas reach another one. It is
// false if the primary may commit without them, because a failover would then lose commits that clients saw succeed.
func Isolated(view *plan.View) bool {
	if !view.SemiSync() || view.Status.SemiSync == nil || !anyPartitioned(view) || durability.MayStopWaiting(view) {
		return false
	}
	primary := view.InstanceOrEmpty(view.Status.CurrentPrimary).Report
	// A primary that was told to stop no longer shows that its commits waited.
	blocked := primary.AcksMissing() || primary != nil && (view.FailingOver() || view.Primary().RefusesClients())
	left := view.Names(func(i *snapshot.Instance) bool {
		// One that the operator cannot reach may be on the primary's side.
		return mayAcknowledge(view, i) && !partitioned(view, i) && (i.Running() || i.Report == nil && !blocked && !view.Status.Excluded(i.Name))
	})
	need := durability.MinAckers(view.Cluster)
	if primary == nil {
		need = max(need, durability.AckCount(view), lastWaitCount(view, left)) // the operator cannot lower its count
	}
	return len(left) < need && slices.ContainsFunc(view.Status.InstanceNames, func(name string) bool {
		return WouldHaveAckers(view, name) && mayAcknowledge(view, view.Instance(name)) && durability.CoversLapse(view, view.Instance(name))
	})
}

// bridges reports whether a replica is reached by one that cannot connect to the primary.
func bridges(view *plan.View, i *snapshot.Instance) bool {
	return len(view.Names(func(other *snapshot.Instance) bool { return partitioned(view, other) && linked(view, other, i) })) > 0
}

// WouldHaveAckers reports whether enough instances could acknowledge the commits of this replica during a partition. The
// current primary is one of them if the replica receives from it.
func WouldHaveAckers(view *plan.View, name string) bool {
	next, primary := view.Instance(name), view.Status.CurrentPrimary
	if name == primary || !next.Running() {
		return false
	}
	ackers := len(view.Names(func(i *snapshot.Instance) bool { return mayAcknowledge(view, i) && linked(view, i, next) }))
	receives := next.HeardSource(2*flavor.HeartbeatPeriod) || view.FailingOver()
	if receives && !partitioned(view, next) && !view.Cluster.Spec.NeverPromotes(primary) {
		ackers++
	}
	return ackers >= durability.MinAckers(view.Cluster)
}

// linked reports whether two replicas reach each other. That is assumed if both reach the primary, since they then do not
// probe.
func linked(view *plan.View, a, b *snapshot.Instance) bool {
	switch {
	case a.Name == b.Name || !a.Running() || !b.Running():
		return false
	case partitioned(view, a):
		return slices.Contains(a.Report.Partition.Reaches, b.Name)
	case partitioned(view, b):
		return slices.Contains(b.Report.Partition.Reaches, a.Name)
	}
	return true
}

// LacksAckers reports whether a partition would block the commits of this instance, as it does those of the primary.
func LacksAckers(view *plan.View, name string) bool {
	return Isolated(view) && !WouldHaveAckers(view, name)
}

// WithIsolatedPrimary reports whether a replica is on the side of an isolated primary. There are too few of those to
// have acknowledged a commit by themselves, and no other replica can get their last transactions.
func WithIsolatedPrimary(view *plan.View, i *snapshot.Instance) bool {
	return LacksAckers(view, i.Name) && mayAcknowledge(view, i) && !partitioned(view, i) && !bridges(view, i)
}

func anyPartitioned(view *plan.View) bool {
	return len(view.Names(func(i *snapshot.Instance) bool { return partitioned(view, i) })) > 0
}

func mayAcknowledge(view *plan.View, i *snapshot.Instance) bool {
	return i.Name != view.Status.CurrentPrimary && i.Pod != nil && view.IsMember(i.Name) &&
		!view.Cluster.Spec.NeverPromotes(i.Name) && !view.Diverged(i.Name) && !view.Fenced(i.Name)
}

// partitioned reports whether a replica cannot connect to the current primary.
func partitioned(view *plan.View, i *snapshot.Instance) bool {
	return i.Running() && i.Report.Partition != nil && i.Report.Partition.Generation == view.Status.CurrentPrimaryGeneration
}

// AddressMayBeCached reports whether the replicas may still be trying the address of the primary's former Pod: its server
// has just started, and none of them has heard from it since.
func AddressMayBeCached(view *plan.View) bool {
	i := view.InstanceOrEmpty(view.Status.CurrentPrimary)
	r := cmp.Or(i.Report, i.LastReport)
	if r == nil {
		return false
	}
	uptime := serverUptime(r) + i.Age + i.Unread
	return uptime < snapshot.ReturnTimeout && !view.HeardByReplica(uptime)
}

// serverUptime returns how long a server had been running at a report, up to ReturnTimeout. If the node's clock was set
// back to before the start, it returns that maximum, so that nothing waits for the clock to catch up.
func serverUptime(r *protocol.Report) time.Duration {
	uptime := r.ReadAt.Sub(r.Server.Since)
	if uptime < 0 && r.MySQL != nil && !r.ReadAt.IsZero() {
		return snapshot.ReturnTimeout
	}
	// Either time may be unset before the server has started.
	return min(max(uptime, 0), snapshot.ReturnTimeout)
}

// lastWaitCount is how many acknowledgements an unreachable primary last waited for. A request to wait for fewer may never
// have arrived. If it did, the replicas that are left have confirmed commits, so this is 0 unless they can pass those on.
func lastWaitCount(view *plan.View, left []string) int {
	r := view.InstanceOrEmpty(view.Status.CurrentPrimary).LastReport
	if r == nil || r.MySQL == nil || slices.ContainsFunc(left, func(name string) bool { return !bridges(view, view.Instance(name)) }) {
		return 0
	}
	return r.MySQL.SemiSync.WaitFor
}
