package primary

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/controllers/topology/transition"
)

// primaryUnreachable reports an unreachable primary. It replaces it only if it is also unroutable.
func primaryUnreachable(p *plan.Plan) bool {
	v := failover.Evidence(p, p.Primary())
	if v.State != health.Unreachable {
		return false
	}
	i := p.Primary()
	if to := p.RequestedPrimary(); to != "" && p.Snapshot.Lease.HeldBy(i.Name) && election.TargetBlocker(p.View, to) == "" && switchover.RequestMayStart(p) {
		// It can read the Cluster, so it can hand over.
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "the primary %s: %s", p.Status.CurrentPrimary, v.Why)
	p.Recheck(v.Again)
	failover.ExplainWait(p)
	// An operator that has just started keeps the phase until it has queried the primary.
	p.Outcome.Keep = !i.Asked && p.Status.Phase != "" && p.Snapshot.NotReadyYet == ""
	if i.Asked && !p.HadReason(api.ReasonPrimaryUnreachable) {
		p.Warn(api.EventPrimaryUnreachable, "the operator cannot reach the primary %s; it does not fail over while the primary may still be running", i.Name)
	}
	failover.ReplaceUnroutable(p, i, p.Outcome)
	return true
}

// primaryNotWritable waits for a newly promoted or resuming primary to become writable.
func primaryNotWritable(p *plan.Plan) bool {
	v := failover.Evidence(p, p.Primary())
	if v.State != health.Opening {
		return false
	}
	failover.StopFormerTarget(p)
	failover.MarkFailing(p)
	p.Recheck(v.Again)
	switch problem, reason := health.Problem(p.Primary()); {
	case reason == api.ReasonServerHung:
		p.SetOutcome(api.PhaseDegraded, reason, "%s", problem)
		return true
	case health.Busy(p.View):
		p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "the primary %s: %s", p.Status.CurrentPrimary, v.Why)
		return true
	}
	phase := api.PhaseFailingOver
	switch {
	case p.Status.EstablishedAt == nil:
		phase = api.PhaseProvisioning
	case p.Cluster.Status.Phase == api.PhaseSwitchover, p.Cluster.Status.Phase != api.PhaseFailingOver && ChangesAccess(p):
		phase = api.PhaseSwitchover
	}
	p.SetOutcome(phase, api.ReasonNoPrimary, "%s is about to be %s", p.Status.CurrentPrimary, p.Serving())
	if left := transition.OpeningQuietPeriod - (health.FailureTimeout(p.View) - health.TimeLeft(p.View)); left > 0 {
		p.Recheck(left)
	} else {
		p.Outcome.Message += ": " + v.Why
	}
	return true
}

// ChangesAccess reports whether a running primary keeps its lease while a demotion or promotion of the Cluster makes it
// read-only or writable. It may report no role for a moment.
func ChangesAccess(p *plan.Plan) bool {
	r, i := p.Status.Replica, p.Primary()
	switch {
	case !i.Running() || i.Stopping() || !p.Snapshot.Lease.HeldBy(i.Name):
		return false
	case r == nil || i.Report.Role.ReadOnlyPrimary:
		return i.Report.Role.ReadOnlyPrimary
	}
	return r.State == api.ReplicaDemoting || r.Since != nil && p.Snapshot.Now.Sub(r.Since.Time).Abs() < transition.OpeningQuietPeriod
}

// failureReasons are the reasons in the status while a failed primary is not yet replaced.
var failureReasons = []string{api.ReasonPrimaryFailed, api.ReasonLeaseHeld, api.ReasonNoSafeCandidate, api.ReasonWitnessesMissing, api.ReasonWitnessesAwaited, api.ReasonFailoverBraked, api.ReasonHistoryUnreadable}

// primaryHealthy is the steady state.
func primaryHealthy(p *plan.Plan) bool {
	if slices.ContainsFunc(failureReasons, p.HadReason) {
		p.Event(api.EventPrimaryRecovered, "the primary %s is %s", p.Status.CurrentPrimary, p.Serving())
	}
	p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "%s", p.Note)
	return true
}

// Hibernated handles a Cluster that is hibernated or waking up. Having no serving instance is not a failure then.
func Hibernated(p *plan.Plan) bool {
	asleep := p.Hibernated()
	if !asleep && p.Waking() == nil {
		return false
	}
	c := meta.FindStatusCondition(p.Status.Conditions, api.ConditionHibernated)
	phase := api.PhaseProvisioning
	if asleep {
		phase = api.PhaseHibernated
		if to := p.RequestedPrimary(); to != "" {
			transition.DropRequest(p)
			p.Warn(api.EventSwitchoverRefused, "%s cannot become the primary: the Cluster is hibernated", to)
		}
	}
	p.SetOutcome(phase, c.Reason, "%s", c.Message)
	p.Outcome.Creating = c.Reason != api.ReasonHibernated
	return true
}
