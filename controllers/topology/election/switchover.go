package election

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// TargetBlocker returns why a requested switchover to an instance is refused, or "". The target must be eligible and
// Ready. A primary that is being stopped does not require Ready, because its alternative is a failover.
func TargetBlocker(view *plan.View, name string) string {
	if why := cmp.Or(SwitchoverBlocker(view, name), LacksTables(view, name)); why != "" {
		return why
	}
	switch i := view.Instance(name); {
	case i.Pod.Ready:
		return ""
	case !health.Lagging(view, i):
		return "its Pod is not Ready"
	case health.HeartbeatStalled(view):
		// Every replica appears to lag, and moving the role may be the remedy.
		return ""
	}
	return fmt.Sprintf("it is not Ready because its lag exceeds maxReadyLag (%s); retry when it has caught up", view.Cluster.MaxReadyLag())
}

// probeTimeout is how long the kubelet may take to mark a ready Pod as Ready.
const probeTimeout = 15 * time.Second

// AwaitsProbe reports whether an eligible replica may be not Ready only because it has just started or stepped down.
func AwaitsProbe(view *plan.View, name string) bool {
	if SwitchoverBlocker(view, name) != "" {
		return false
	}
	i := view.Instance(name)
	if lag, known := i.Lag(); known && health.Lagging(view, i) && lag > view.Cluster.MaxReadyLag()+probeTimeout {
		return false
	}
	return justChanged(view, i)
}

// Attaching reports whether an instance is blocked only by its replication, for a reason that ends by itself: it has just
// started or got a new primary, or the primary's next report decides whether it has diverged.
func Attaching(view *plan.View, name string) bool {
	if instanceBlocker(view, name) != "" {
		return false
	}
	i := view.Instance(name)
	switch r := i.Report.MySQL.Replication; {
	case r != nil && r.Broken():
		return false
	case r == nil || i.Source() != view.Status.CurrentPrimary || !r.IORunning || !r.SQLRunning || !r.Connected:
		return justChanged(view, i)
	}
	return slices.Contains(view.Suspects, name) && view.PrimaryLeads()
}

// justChanged reports whether an instance's server has started, or the primary has changed, within probeTimeout.
func justChanged(view *plan.View, i *snapshot.Instance) bool {
	// Both times are by the clocks of other nodes.
	recent := func(t time.Time) bool { return view.Snapshot.Now.Sub(t).Abs() < probeTimeout }
	promoted := view.Status.CurrentPrimaryTimestamp
	return recent(i.Report.Server.Since) || promoted != nil && recent(promoted.Time)
}

// SwitchoverBlocker returns why an instance cannot be the target of a switchover. It runs before any demotion.
func SwitchoverBlocker(view *plan.View, name string) string {
	if why := instanceBlocker(view, name); why != "" {
		return why
	}
	return replicationBlocker(view, view.Instance(name))
}

// instanceBlocker is the part of SwitchoverBlocker that does not depend on the instance's replication.
func instanceBlocker(view *plan.View, name string) string {
	i := view.Instance(name)
	switch {
	case i == nil || !view.IsMember(name):
		return "there is no such instance"
	case i.Pod == nil:
		return "it has no Pod"
	case i.Stopping():
		return "its Pod is being deleted"
	case i.Pod.TokenInvalid:
		return "its ServiceAccount was deleted, so its Pod needs a new token"
	case view.Diverged(name):
		return "it has diverged from the primary"
	case i.StorageProblem() != "":
		return i.StorageProblem()
	case Ineligible(view, i) != "":
		return "it " + Ineligible(view, i)
	case i.Report == nil:
		return "its instance manager is unreachable"
	case !i.Joined():
		return "it does not have its data yet"
	case !i.Running():
		return "its server is not running"
	}
	return ""
}

// replicationBlocker is the part of SwitchoverBlocker for an instance whose server runs.
func replicationBlocker(view *plan.View, i *snapshot.Instance) string {
	r := i.Report.MySQL.Replication
	switch fault := r.Fault(); {
	case r == nil:
		return "it is not a replica"
	case fault != nil && fault.Applier:
		// An applier error would also keep it from replicating from another primary.
		return fault.String()
	case i.Source() != view.Status.CurrentPrimary:
		return fmt.Sprintf("it replicates from %s, not from the current primary %s", i.Source(), view.Status.CurrentPrimary)
	case fault != nil:
		return fault.String()
	case !r.IORunning || !r.SQLRunning:
		return "its replication is stopped"
	case !r.Connected:
		return "it has no connection to the current primary"
	case r.SecondsBehind != nil && *r.SecondsBehind > int64(view.Cluster.Spec.MaxSwitchoverDelay):
		return fmt.Sprintf("it is %d s behind, more than maxSwitchoverDelay (%d s)", *r.SecondsBehind, view.Cluster.Spec.MaxSwitchoverDelay)
	case slices.Contains(view.Suspects, i.Name):
		return "it may have diverged from the primary; the check is in progress"
	}
	return ""
}

// BestReplica returns the eligible instance with the least lag among those that pass the filter may, or "". Delayed
// instances rank last, after those on cordoned nodes and those of a different series than the primary.
func BestReplica(view *plan.View, may func(*snapshot.Instance) bool) string {
	var best *snapshot.Instance
	var least uint64
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if !mayTarget(view, i, may) {
			continue
		}
		behind := view.LastSeen().Minus(i.Report.MySQL.Executed).Count()
		if best == nil || betterTarget(view, i, behind, best, least) {
			best, least = i, behind
		}
	}
	if best == nil {
		return ""
	}
	return best.Name
}

// mayTarget reports whether an instance is an eligible replica that passes the filter may, which can be nil.
func mayTarget(view *plan.View, i *snapshot.Instance, may func(*snapshot.Instance) bool) bool {
	return i.Name != view.Status.CurrentPrimary && SwitchoverBlocker(view, i.Name) == "" && (may == nil || may(i))
}

// betterTarget reports whether an instance is a better target of a switchover than another.
func betterTarget(view *plan.View, i *snapshot.Instance, behind uint64, than *snapshot.Instance, least uint64) bool {
	switch {
	case i.Delayed() != than.Delayed():
		return than.Delayed()
	case i.Pod.Cordoned != than.Pod.Cordoned:
		return than.Pod.Cordoned
	case otherSeries(view, i) != otherSeries(view, than):
		return otherSeries(view, than)
	case behind != least:
		return behind < least
	}
	return cmp.Or(Rank(view, i.Name)-Rank(view, than.Name), CompareHistory(i, than)) < 0
}
