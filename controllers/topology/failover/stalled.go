package failover

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
)

// A stalled primary commits nothing, but its manager keeps renewing the lease. That manager also reads the Cluster, so a
// failover without a target makes it step down, or kill a hung server. The election waits for the lease as always.

// stalledRecheck is how often a primary that is about to be stopped is checked.
const stalledRecheck = 500 * time.Millisecond

// stall returns why the primary cannot commit, or "".
func stall(view *plan.View) string {
	switch i := view.InstanceOrEmpty(view.Status.CurrentPrimary); {
	case i.Report.Hung():
		return "its server hangs: " + i.Report.Server.Hang.Describe()
	case health.Isolated(view):
		return "its replicas reach each other, but not the primary"
	}
	return ""
}

// PrimaryStalled stops a stalled primary if a replica could take over. Without one it is left to the other rules.
func PrimaryStalled(p *plan.Plan) bool {
	name, why := p.Status.CurrentPrimary, stall(p.View)
	if why == "" || p.Pending() != nil || p.Primary() == nil || !p.Snapshot.Lease.HeldBy(name) || p.Fenced(name) {
		return false
	}
	hung := p.Primary().Report.Hung()
	if !hung && !outlivesPartition(p) {
		p.Recheck(stalledRecheck)
		return false
	}
	// A trial election. The real one is held on a fresh snapshot.
	view := p.Stored()
	if hung {
		view = withoutPrimary(view)
	}
	e := election.Elect(view)
	if e.Winner == "" && !e.Waits {
		if !hung {
			p.AddWait("the primary is partitioned from its acknowledging replicas, and is not replaced: " + e.Verdict)
		}
		return false
	}
	if e.Winner != "" && !hung && !health.WouldHaveAckers(p.View, e.Winner) {
		p.Recheck(plan.PollInterval)
		return false
	}
	MarkFailing(p)
	if hung && p.RequestedPrimary() == "" && health.FailureTimeout(p.View)-health.TimeLeft(p.View) < hang.ReplaceAfter(p.Cluster) {
		p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryFailed, "the primary %s: %s; it is replaced unless it recovers", name, why)
		p.Recheck(stalledRecheck)
	} else if !awaitsUserLimits(p, why) && !awaitsWorkingDisk(p) {
		StopBeforeElection(p, failoverCause(p), why)
	}
	return true
}

// pauseFailback keeps the role from returning at once to an isolated primary. If that reaches its successor, it looks like
// a healthy replica, but its commits would block again.
func pauseFailback(p *plan.Plan, successor string) {
	if old := p.Primary(); old != nil && p.Snapshot.Lease.Holder == "" && health.Isolated(p.View) && p.Instance(successor).Report.Partition == nil {
		p.Status.Failback = &api.FailbackStatus{Instance: old.Name, Reason: "too few ackers reached it", Attempts: 1, EndedAt: metav1.NewTime(p.Snapshot.Now)}
	}
}

// outlivesPartition reports whether an isolated primary needs to be stopped. One that has lost the API server too lets its
// lease expire, and a silent one may be revoked.
func outlivesPartition(p *plan.Plan) bool {
	if health.AddressMayBeCached(p.View) || health.Silent(p.View) && !Fallback(p.View).Applies() {
		return false
	}
	i, timeout := p.Primary(), protocol.PartitionTimeout(p.Cluster)
	return p.Status.PrimaryFailingSince != nil || p.Snapshot.Lease.Unchanged < timeout || i.Report != nil && i.Age < timeout
}

// withoutPrimary returns the view as it will be once the primary's server has stopped.
func withoutPrimary(view *plan.View) *plan.View {
	next := *view
	next.Snapshot = new(*view.Snapshot)
	next.Snapshot.Instances = slices.Clone(view.Snapshot.Instances)
	if i := next.Primary(); i != nil && i.Report != nil {
		i.Report, i.LastReport = nil, i.Report
	}
	return &next
}

// stopsForStall reports whether a primary that was told to stop, and still holds its lease, is going to release it.
func stopsForStall(p *plan.Plan) bool {
	i := p.Primary()
	return stall(p.View) != "" || i != nil && i.Report != nil && i.Report.Server.State != protocol.ServerRunning
}

// awaitsUserLimits reports whether failoverDelay or the cooldown postpones a failover, and then sets the outcome.
func awaitsUserLimits(p *plan.Plan, why string) bool {
	return awaitsDelay(p, why) || p.RequestedPrimary() == "" && blockedByCooldown(p, why)
}

// awaitsDelay reports whether failoverDelay has yet to pass. A requested promotion waits only for the safety checks.
func awaitsDelay(p *plan.Plan, why string) bool {
	delay := time.Duration(p.Cluster.Spec.FailoverDelay) * time.Second
	left := delay - max(p.Snapshot.Now.Sub(p.Status.PrimaryFailingSince.Time), 0)
	if left <= 0 || p.RequestedPrimary() != "" {
		return false
	}
	p.SetOutcome(api.PhaseFailingOver, api.ReasonPrimaryFailed, "the primary %s has failed (%s); another instance is promoted after failoverDelay (%d s)", p.Status.CurrentPrimary, why, p.Cluster.Spec.FailoverDelay)
	p.Recheck(left)
	return true
}
