package health

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Isolated reports whether a partition keeps the primary from committing, while enough replicas reach another one. It is
// false if the primary may commit without them, because a failover would then lose commits that clients saw succeed.
func Isolated(view *plan.View) bool {
	if !view.SemiSync() || Lapsed(view) || !view.Status.AcksBegan() {
		return false
	}
	successor := slices.ContainsFunc(view.Status.InstanceNames, func(name string) bool { return WouldHaveAckers(view, name) })
	if !successor || mayStopWaiting(view) {
		return false
	}
	blocked := view.InstanceOrEmpty(view.Status.CurrentPrimary).Report.AcksMissing()
	left := view.Names(func(i *snapshot.Instance) bool {
		// One that the operator cannot reach may be on the primary's side.
		return mayAcknowledge(view, i) && !partitioned(view, i) && (i.Running() || i.Report == nil && !blocked && !view.Status.Excluded(i.Name))
	})
	return len(left) < MinAckers(view.Cluster)
}

// WouldHaveAckers reports whether enough of the replicas that cannot reach the primary can reach this instance.
func WouldHaveAckers(view *plan.View, name string) bool {
	ackers := view.Names(func(i *snapshot.Instance) bool {
		return partitioned(view, i) && mayAcknowledge(view, i) && slices.Contains(i.Report.Partition.Reaches, name)
	})
	return len(ackers) >= max(MinAckers(view.Cluster), 1)
}

func mayAcknowledge(view *plan.View, i *snapshot.Instance) bool {
	return i.Name != view.Status.CurrentPrimary && i.Pod != nil && view.IsMember(i.Name) &&
		!view.Cluster.Spec.NeverPromotes(i.Name) && !view.Diverged(i.Name) && !view.Fenced(i.Name)
}

// partitioned reports whether a replica cannot connect to the current primary.
func partitioned(view *plan.View, i *snapshot.Instance) bool {
	return i.Running() && i.Report.Partition != nil && i.Report.Partition.Generation == view.Status.CurrentPrimaryGeneration
}

// mayStopWaiting reports whether the semi-sync timeout could expire before the primary has stepped down.
func mayStopWaiting(view *plan.View) bool {
	timeout := ackTimeout(view)
	return timeout > 0 && !heardByReplica(view, timeout-timeoutMargin)
}

// AddressMayBeCached reports whether the replicas may still be trying the address of the primary's former Pod: its server
// has just started, and none of them has heard from it since.
func AddressMayBeCached(view *plan.View) bool {
	i := view.InstanceOrEmpty(view.Status.CurrentPrimary)
	r := cmp.Or(i.Report, i.LastReport)
	if r == nil {
		return false
	}
	uptime := r.ReadAt.Sub(r.Server.Since) + i.Age + i.Unread
	return uptime < snapshot.ReturnTimeout && !heardByReplica(view, uptime)
}

func heardByReplica(view *plan.View, within time.Duration) bool {
	return len(view.Names(func(i *snapshot.Instance) bool { return i.HeardSource(within) })) > 0
}
