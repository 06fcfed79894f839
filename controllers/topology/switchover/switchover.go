package switchover

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Running drives a switchover to completion. It ends with one writable primary or a failover, never with
// split-brain: the old primary may resume only once the target cannot write.
func Running(p *plan.Plan) bool {
	t := p.Pending()
	if t == nil || t.Kind != api.TransitionSwitchover {
		return false
	}
	transition.ReportSwitchover(p, t)
	targetHasLease := p.Snapshot.Lease.HeldBy(t.To)
	if p.Status.TargetPrimary == t.From && !targetHasLease {
		abortSwitchover(p, t, t.To, "it was cancelled")
		return true
	}
	if why := sourceLost(p, t); why != "" {
		replaceSwitchover(p, t, why)
		return true
	}
	why, left, fault := failover.TargetLost(p, t), remaining(p, t), t.To
	if why == "" && left <= 0 {
		why = fmt.Sprintf("it did not finish within maxSwitchoverDelay (%d s)", p.Cluster.Spec.MaxSwitchoverDelay)
	} else if why == "" {
		why, fault = sourceStays(p, t), t.From
	}
	if why == "" {
		p.Recheck(left)
		if t.WaitingSince != nil || !failover.Resume(p, t) {
			boundPause(p, t)
		}
		return true
	}
	if targetHasLease {
		failover.StopTargetPod(p, t, why)
		return true
	}
	abortSwitchover(p, t, fault, why)
	return true
}

func remaining(p *plan.Plan, t *api.PrimaryTransition) time.Duration {
	if t.Deadline == nil {
		return time.Duration(1<<63 - 1)
	}
	return t.Deadline.Sub(p.Snapshot.Now)
}

// abortSwitchover aborts a switchover before the target has the lease, and the old primary resumes. fault is the
// instance that failed to do its part.
func abortSwitchover(p *plan.Plan, t *api.PrimaryTransition, fault, why string) {
	transition.Abort(p)
	RememberFailback(p, t, fault, why)
	if p.Status.PrimaryFailingSince != nil {
		// The next attempt waits as long as the first.
		now := p.Now()
		p.Status.PrimaryFailingSince = &now
	}
	p.Warn(api.EventSwitchoverAborted, "the switchover from %s to %s was aborted: %s", t.From, t.To, why)
	p.SetOutcome(api.PhaseSwitchover, api.ReasonSwitchover, "the switchover to %s was aborted (%s); %s resumes", t.To, why, t.From)
}

// sourceLost returns why the old primary can no longer hand over. Being read-only is no reason, since that was
// requested. Once the target holds the whole handoff, the old primary is not needed.
func sourceLost(p *plan.Plan, t *api.PrimaryTransition) string {
	i, to := p.Instance(t.From), p.Instance(t.To)
	handedOver := election.HandedOver(p.View, t)
	if handedOver && to.Running() && to.Report.MySQL.Held().Contains(*p.Snapshot.Lease.Handoff) {
		return ""
	}
	lost := ""
	switch holder := api.HolderInstance(p.Snapshot.Lease.Holder); {
	case handedOver || !p.Snapshot.Lease.Known || holder == t.To:
	case holder == "":
		lost = "it released its lease without recording its last transactions"
	case p.Snapshot.Lease.Expired():
		lost = "it stopped renewing its lease"
	default:
		p.Recheck(p.Snapshot.Lease.Remaining())
		if i.Running() && i.StorageProblem() != "" && p.Snapshot.Now.Sub(t.StartedAt.Time) >= health.FailureTimeout(p.View) {
			lost = i.StorageProblem() + ", so it cannot hand over"
		}
	}
	if i.Running() {
		return lost
	}
	switch v := failover.Evidence(p, i); v.State {
	case health.Failed:
		return v.Why
	case health.Opening:
		// Its server hangs, so the failure timer runs.
		failover.MarkFailing(p)
		p.Recheck(v.Again)
		return ""
	default:
		return lost
	}
}

// sourceStays returns why a healthy old primary does not become read-only. Its clients are refused meanwhile. A primary
// whose Pod is being stopped is exempt, because it could not resume anyway.
func sourceStays(p *plan.Plan, t *api.PrimaryTransition) string {
	i := p.Instance(t.From)
	if !i.Running() || i.Stopping() || i.StorageProblem() != "" || p.Fenced(t.From) || i.Report.MySQL.Closed() || !p.Snapshot.Lease.HeldBy(t.From) {
		return ""
	}
	if left := health.ReadOnlyTimeout - p.Snapshot.Now.Sub(t.StartedAt.Time); left > 0 {
		p.Recheck(left)
		return ""
	}
	return fmt.Sprintf("%s did not become read-only in %d s; a large killed statement may still be rolling back", t.From, int(health.ReadOnlyTimeout.Seconds()))
}

// replaceSwitchover turns a switchover whose old primary died into a failover.
func replaceSwitchover(p *plan.Plan, t *api.PrimaryTransition, why string) {
	failover.MarkFailing(p)
	if !p.Snapshot.Lease.Free() && !p.Snapshot.Lease.HeldBy(t.To) {
		p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s failed during the switchover (%s); waiting until its lease is released or expired", t.From, why)
		p.Recheck(p.Snapshot.Lease.Remaining())
		failover.StopPrimaryPod(p, why)
		return
	}
	failover.Elect(p, fmt.Sprintf("%s failed during a switchover: %s", t.From, why))
}

// Requested validates what a user wrote to targetPrimary.
func Requested(p *plan.Plan) bool {
	to := p.Status.TargetPrimary
	if to == "" || to == p.Status.CurrentPrimary || p.Pending() != nil {
		return false
	}
	switch why := election.TargetBlocker(p.View, to); {
	case why == "":
		if !RequestMayStart(p) {
			return false
		}
	case restartsApplier(p), reattaches(p):
		catchup.Await(p, api.CauseAsked, p.Instance(to))
		return false
	case p.Instance(to).Settling(p.Snapshot.Now) || election.AwaitsProbe(p.View, to) || election.Attaching(p.View, to):
		p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "the switchover to %s is waiting for its next status report: %s", to, why)
		p.Recheck(time.Second)
		return true
	default:
		transition.DropRequest(p)
		p.Warn(api.EventSwitchoverRefused, "%s cannot become the primary: %s", to, why)
		p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "")
		return true
	}
	if p.Primary().StorageProblem() != "" {
		// It may be unable to hand over, so the failure timer runs.
		failover.MarkFailing(p)
	}
	pause := ""
	if !catchup.Ready(p.View, p.Instance(to)) {
		pause = fmt.Sprintf("; the target is behind, and writes are blocked until it has caught up, for up to maxSwitchoverDelay (%d s)", p.Cluster.Spec.MaxSwitchoverDelay)
	}
	transition.StartSwitchover(p, api.CauseAsked, to, "requested")
	p.Event(api.EventSwitchoverStarted, "switching over from %s to %s%s", p.Status.CurrentPrimary, to, pause)
	return true
}
