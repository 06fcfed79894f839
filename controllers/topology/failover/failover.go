package failover

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// PrimaryFailed replaces a failed primary. In order, it checks the evidence, waits for the delay, waits for the lease,
// queries every instance again, and holds the election.
func PrimaryFailed(p *plan.Plan) bool {
	if p.Pending() != nil {
		return false
	}
	v := Evidence(p, p.Primary())
	if v.State != health.Failed {
		return false
	}
	StopFormerTarget(p)
	if MarkFailing(p) {
		p.Warn(api.EventPrimaryFailing, "the primary %s has failed: %s", p.Status.CurrentPrimary, v.Why)
	}
	if onlyOne(p) {
		soleInstanceFailed(p, v.Why)
		return true
	}
	if awaitsDelay(p, v.Why) || awaitsWorkingDisk(p) {
		return true
	}
	// Fencing the primary is also a request to replace it.
	if p.RequestedPrimary() == "" && !p.Fenced(p.Status.CurrentPrimary) && blockedByCooldown(p, v.Why) {
		if !startsSlowly(p) {
			StopPrimaryPod(p, v.Why)
		}
		return true
	}
	if !p.Snapshot.Lease.Free() {
		if revoke(p, v.Why) {
			return true
		}
		p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "the primary %s has failed (%s); waiting until its lease is released or expired", p.Status.CurrentPrimary, v.Why)
		ExplainWait(p)
		p.Recheck(p.Snapshot.Lease.Remaining())
		if !startsSlowly(p) || hasRunningCandidate(p) {
			StopPrimaryPod(p, v.Why)
		}
		return true
	}
	Elect(p, v.Why)
	return true
}

// StopPrimaryPod ends an otherwise endless wait: the primary has not served for too long, but its manager keeps
// renewing the lease, for example while mysqld hangs.
func StopPrimaryPod(p *plan.Plan, why string) {
	i := p.Primary()
	if i == nil || health.TimeLeft(p.View) > 0 {
		return
	}
	renewsUnseen := i.Unread > 2*api.PrimaryLeaseTTL && p.Snapshot.Lease.HeldBy(i.Name) && !p.Snapshot.Lease.Kept
	if i.Report == nil && !renewsUnseen || i.Report != nil && i.Report.Role.ResumeRefused != "" {
		return
	}
	if transition.EvictHolder(p, i, "it holds the primary lease but is not serving: "+why) {
		p.Warn(api.EventInstanceReplaced, "recreating the Pod %s: it holds the primary lease but is not serving (%s)", i.Name, why)
	}
}

func onlyOne(p *plan.Plan) bool {
	for _, i := range p.Snapshot.Instances {
		if i.Name != p.Status.CurrentPrimary && (p.IsMember(i.Name) || i.Pod != nil) {
			return false
		}
	}
	return true
}

// soleInstanceFailed waits for the only instance to come back. Its data is never replaced by an empty server.
func soleInstanceFailed(p *plan.Plan, why string) {
	i := p.Primary()
	if i.DataGone() {
		p.Block(api.ReasonBootstrapRefused, "the data of %s, the only instance, is gone (%s); the operator does not replace it with an empty server; restore the volume, or delete the Cluster and recreate it from a backup", p.Status.CurrentPrimary, why)
		return
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryFailed, "the primary %s has failed (%s), and there is no replica; waiting for it to come back", p.Status.CurrentPrimary, why)
	if p.Fenced(i.Name) {
		p.SetOutcome(api.PhaseDegraded, api.ReasonFenced, "the primary %s is fenced, and there is no replica that could take over", p.Status.CurrentPrimary)
	}
	if why, reason := health.Problem(i); why != "" {
		p.SetOutcome(api.PhaseDegraded, reason, "%s", why)
	}
}

// Elect holds an election on a fresh snapshot and writes the transition, or reports why it cannot.
func Elect(p *plan.Plan, why string) {
	if stopRequested(p) && PeersConfirmLease(p) {
		awaitStop(p, why)
		return
	}
	if !p.Snapshot.Fresh {
		p.Decision.Refresh = true
		return
	}
	e := election.Elect(p.View)
	p.MarkErrant(e.Errant)
	if e.Waits {
		p.Recheck(e.Recheck)
	}
	if mustStopFirst(p, e) {
		// The primary may still commit, so this result may soon be stale. Having a winner is enough to stop the
		// primary.
		StopBeforeElection(p, failoverCause(p), why)
		return
	}
	p.Status.LastElection = election.Record(p.View, e)
	if e.Waits {
		p.SetOutcome(api.PhaseFailingOver, e.Reason, "the primary %s has failed (%s); %s", p.Status.CurrentPrimary, why, e.Verdict)
		p.Recheck(5 * time.Second)
		return
	}
	if e.Winner == "" {
		if !p.HadReason(e.Reason) {
			p.Warn(api.EventFailoverBlocked, "the primary %s has failed (%s), and failover is blocked: %s", p.Status.CurrentPrimary, why, e.Verdict)
		}
		p.Block(e.Reason, "the primary %s has failed (%s); %s", p.Status.CurrentPrimary, why, e.Verdict)
		p.Recheck(5 * time.Second)
		return
	}
	switch {
	case e.Winner != p.Status.CurrentPrimary:
		promoteWinner(p, e, why)
	case needsPromotion(p):
		takeBack(p, e, why)
	default:
		keepPrimary(p, e)
	}
}

// keepPrimary ends a failover whose election the old primary has won.
func keepPrimary(p *plan.Plan, e election.Result) {
	transition.Abort(p)
	if o := p.Status.PrimaryOpening; o != nil {
		// It could not become writable during the transition, so its time for that starts now.
		p.Status.PrimaryOpening = &api.PrimaryOpening{Server: o.Server, Expansion: o.Expansion, Busy: o.Busy, Since: p.Now()}
	}
	p.Event(api.EventPrimaryRecovered, "%s came back and resumes as primary: %s", e.Winner, e.Verdict)
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s came back and resumes as primary", e.Winner)
}

// mustStopFirst reports whether an election has a winner only once the primary is known to have stopped.
func mustStopFirst(p *plan.Plan, e election.Result) bool {
	if e.Winner == "" {
		return election.WinsOnceHolderStops(p.View)
	}
	return PeersConfirmLease(p)
}

// promoteWinner writes the transition to the winner of an election.
func promoteWinner(p *plan.Plan, e election.Result, why string) {
	pauseFailback(p, e.Winner)
	transition.StartFailover(p, failoverCause(p), e.Winner, why)
	p.Decision.Risk = e.Risk
	p.Warn(api.EventFailoverStarted, "the primary %s has failed (%s); promoting %s: %s", p.Status.CurrentPrimary, why, e.Winner, e.Verdict)
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted in place of %s", e.Winner, p.Status.CurrentPrimary)
	if !DeletesLate(p, p.Pending()) && !mayWinTheRace(p, p.Pending()) {
		DeleteUnreachable(p, p.Pending())
	}
}

// DeletesLate reports whether the former primary's Pod is deleted at the end of a failover, instead of at its start. A
// revocation has already fenced it, and the deletion would change endpoints before -rw routes to the successor (ADR 12).
func DeletesLate(p *plan.Plan, t *api.PrimaryTransition) bool {
	return t.Revocation != nil && p.Snapshot.Pin != nil
}

// DeleteUnreachable deletes the Pod of the primary that a failover replaces, if its manager does not answer.
func DeleteUnreachable(p *plan.Plan, t *api.PrimaryTransition) {
	if old := p.Instance(t.From); old != nil && old.Pod != nil && old.Unreachable() && !old.Stopping() && !p.Fenced(old.Name) {
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: old.Name, PodUID: old.Pod.UID, Why: "the former primary is unreachable: " + t.Reason})
	}
}

// failoverCause distinguishes a failover caused by the user from an automatic one. One in progress keeps its cause.
func failoverCause(p *plan.Plan) api.TransitionCause {
	t := p.Pending()
	switch {
	case t == nil || t.Kind != api.TransitionFailover:
	case t.To == "" || t.Cause == api.CauseAsked:
		return t.Cause
	case t.Cause != api.CauseFenced:
		return api.CauseFailed
	}
	switch {
	case p.Fenced(p.Status.CurrentPrimary):
		return api.CauseFenced
	case p.RequestedPrimary() != "":
		return api.CauseAsked
	}
	return api.CauseFailed
}
