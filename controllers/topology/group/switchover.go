package group

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/controllers/topology/transition"
)

// startSwitchover writes the transition. A manager then asks the group for the change. The transition ends when package
// quorum mirrors the new primary.
func startSwitchover(p *plan.Plan, cause api.TransitionCause, to, why string) {
	transition.StartSwitchover(p, cause, to, why)
	p.Event(api.EventSwitchoverStarted, "switching over from %s to %s (%s)", p.Status.CurrentPrimary, to, why)
	p.Recheck(min(election.NoticeTimeout, p.MaxSwitchoverDelay()))
}

func pendingSwitchover(view *plan.View) *api.PrimaryTransition {
	if t := view.Pending(); t != nil && t.Kind == api.TransitionSwitchover {
		return t
	}
	return nil
}

// switchoverRunning waits for the group to change its primary. An abort is always safe: it only ends the wait, and a
// change that the group completes later is mirrored like an election.
func switchoverRunning(p *plan.Plan) bool {
	t := pendingSwitchover(p.View)
	if t == nil {
		return false
	}
	transition.ReportSwitchover(p, t)
	fault, why := switchoverProblem(p, t)
	if why == "" {
		return true
	}
	transition.Abort(p)
	if t.Cause != api.CauseAsked {
		rememberAbort(p, fault, why)
	}
	p.Warn(api.EventSwitchoverAborted, "the switchover from %s to %s was aborted: %s", t.From, t.To, why)
	p.SetOutcome(api.PhaseSwitchover, api.ReasonSwitchover, "the switchover to %s was aborted: %s", t.To, why)
	p.Recheck(plan.Soon)
	return true
}

// switchoverProblem returns why a switchover must be aborted, and the instance at fault.
func switchoverProblem(p *plan.Plan, t *api.PrimaryTransition) (fault, why string) {
	if p.Status.TargetPrimary == t.From {
		return t.To, "it was cancelled"
	}
	for _, name := range []string{t.From, t.To} {
		if m := membership(p.Instance(name)); m.FailedHandover == t.Attempt {
			return t.To, plan.WithCause("the group refused it", m.HandoverError)
		}
	}
	if why := targetUnavailable(p.View, t.To); why != "" {
		return t.To, fmt.Sprintf("%s cannot take over: %s", t.To, why)
	}
	if t.Deadline != nil && elapsed(p, t.Deadline.Time, 0) {
		return t.To, fmt.Sprintf("it did not finish within maxSwitchoverDelay (%d s)", p.Cluster.Spec.MaxSwitchoverDelay)
	}
	return sourceProblem(p, t)
}

// sourceProblem returns why the old primary does not hand over, and the instance at fault.
func sourceProblem(p *plan.Plan, t *api.PrimaryTransition) (fault, why string) {
	from := p.Instance(t.From)
	// The group may have replaced it with a primary that the status cannot name; see primaryUnconfirmed.
	elected := p.Instance(seenBy(p.Instance(t.To)).Primary())
	replaced := t.Cause == api.CauseUnreachable && elected != nil && elected != from
	if why := failure(p.View, from); why != "" && !replaced {
		// A primary that has handed over may stop before the others report that. Otherwise the group elects.
		if since := p.Status.PrimaryFailingSince; since == nil || elapsed(p, since.Time, electionTime) {
			return t.From, t.From + " has failed: " + why
		}
		return "", ""
	}
	if from.StorageProblem() != "" && elapsed(p, t.StartedAt.Time, failureTimeout) {
		return t.From, t.From + " cannot hand over: " + from.StorageProblem()
	}
	// An unrouted primary may not reach the API server, so the target makes the request.
	caller := from
	if t.Cause == api.CauseUnreachable {
		caller = p.Instance(t.To)
	}
	if r := caller.Report; r != nil && r.Role.Attempt == t.Attempt || r == nil && !caller.Asked {
		return "", ""
	}
	if elapsed(p, t.StartedAt.Time, election.NoticeTimeout) {
		return caller.Name, "the manager of " + caller.Name + " has not seen the request"
	}
	return "", ""
}

// rememberAbort records an aborted automatic switchover, so that it is not retried at once.
func rememberAbort(p *plan.Plan, fault, why string) {
	attempts := int32(1)
	if f := p.Status.Failback; f != nil && f.Instance == fault {
		attempts = min(f.Attempts, 1000) + 1
	}
	p.Status.Failback = &api.FailbackStatus{Instance: fault, Reason: why, Attempts: attempts, EndedAt: metav1.NewTime(p.Snapshot.Now)}
}

// probeTimeout is how long the kubelet may take to mark the Pod of an ONLINE member Ready.
const probeTimeout = 15 * time.Second

// switchoverRequested validates what a user wrote to targetPrimary.
func switchoverRequested(p *plan.Plan) bool {
	to := p.Status.TargetPrimary
	if to == "" || to == p.Status.CurrentPrimary {
		return false
	}
	switch why := TargetBlocker(p.View, to); {
	case why == "":
		if !switchover.RequestMayStart(p) {
			return false
		}
		startSwitchover(p, api.CauseAsked, to, "requested")
	case p.Instance(to).Settling(p.Snapshot.Now) || awaitsProbe(p.View, to):
		p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "the switchover to %s is waiting for its next status report: %s", to, why)
		p.Recheck(time.Second)
	default:
		transition.DropRequest(p)
		p.Warn(api.EventSwitchoverRefused, "%s cannot become the primary: %s", to, why)
		return false
	}
	return true
}

// awaitsProbe reports whether an eligible member may be not Ready only because it has just joined.
func awaitsProbe(view *plan.View, name string) bool {
	if switchoverBlocker(view, name) != "" {
		return false
	}
	// Both times are by the clocks of other nodes.
	recent := func(t time.Time) bool { return view.Snapshot.Now.Sub(t).Abs() < probeTimeout }
	asked := view.Status.TargetPrimaryTimestamp
	return recent(view.Instance(name).Report.Server.Since) || asked != nil && recent(asked.Time)
}
