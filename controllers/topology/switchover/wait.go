package switchover

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
)

// MayStart reports whether a planned switchover to an eligible target may stop writes now. Otherwise it waits for the
// target, or is aborted after maxSwitchoverDelay.
func MayStart(p *plan.Plan, cause api.TransitionCause, to string) bool {
	start, why := catchup.MayStart(p, cause, p.Instance(to))
	if why != "" && cause != api.CauseAsked {
		// The pause does not double, because the wait has its own backoff.
		attempts := int32(1)
		if f := p.Status.Failback; f != nil && f.Instance == to {
			attempts = f.Attempts
		}
		p.Status.Failback = &api.FailbackStatus{Instance: to, Reason: why, Attempts: attempts, EndedAt: metav1.NewTime(p.Snapshot.Now)}
	}
	return start
}

// RequestMayStart is MayStart for the requested switchover. A request to leave a primary that does not serve, or
// is about to stop, has nothing to wait for. One that was made earlier keeps waiting: the rules for that fault choose
// the best replica.
func RequestMayStart(p *plan.Plan) bool {
	i := p.Primary()
	// The kubelet may not have probed a primary that has just become writable.
	promoted := p.Status.CurrentPrimaryTimestamp
	justOpened := catchup.JustInterrupted(p.View) || promoted != nil && p.Snapshot.Now.Sub(promoted.Time).Abs() < api.PrimaryLeaseTTL
	urgent := i.Stopping() || i.StorageProblem() != "" || p.Status.PrimaryUnroutedSince != nil && !justOpened || i.Running() && !i.Report.Leads()
	return urgent && !catchup.Requested(p.View) || MayStart(p, api.CauseAsked, p.Status.TargetPrimary)
}

// Waiting reports a requested switchover that waits for its target, and keeps automatic ones from replacing it.
func Waiting(p *plan.Plan) bool {
	if !catchup.Requested(p.View) {
		return false
	}
	p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "the switchover to %s starts once it has caught up, and writes continue until then", p.Status.TargetPrimary)
	return true
}

// AbortWaitOnFailure withdraws a waiting request when the primary fails. A request would make the failover prefer a
// lagging replica, and skip delays that the user did not mean to skip.
func AbortWaitOnFailure(p *plan.Plan) {
	if !catchup.Requested(p.View) {
		return
	}
	if v := failover.Evidence(p, p.Primary()); v.State == health.Failed || v.State == health.Fencing {
		catchup.Abort(p, "the primary has failed: "+v.Why)
	}
}

// restartsApplier reports whether the applier of the awaited target was stopped without an error. The user does that to
// remove a replication delay or to add workers, and its manager starts it again.
func restartsApplier(p *plan.Plan) bool {
	i := p.Instance(p.Status.TargetPrimary)
	if !catchup.Requested(p.View) || i.Source() == "" || !health.Receiving(p.View, i) {
		return false
	}
	r := i.Report.MySQL.Replication
	return !r.SQLRunning && r.Fault() == nil
}
