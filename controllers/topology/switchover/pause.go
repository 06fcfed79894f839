package switchover

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/controllers/topology/transition"
)

// boundPause interrupts a planned switchover that stops writes for too long, if the old primary can resume.
// The target may hold the lease; without a transition, it releases that.
func boundPause(p *plan.Plan, t *api.PrimaryTransition) {
	from := p.Instance(t.From)
	if t.WaitingSince == nil || !from.Running() || from.Stopping() || from.StorageProblem() != "" || p.Fenced(t.From) {
		return
	}
	if left := catchup.MaxPause - p.Snapshot.Now.Sub(t.StartedAt.Time); left > 0 {
		p.Recheck(left)
		return
	}
	p.Recheck(catchup.Poll)
	if to := p.Instance(t.To); !to.Running() {
		if to.Asked && !p.Snapshot.Lease.HeldBy(t.To) {
			abortSwitchover(p, t, t.To, "it does not respond")
		}
		return
	}
	why := prolongsPause(p, t)
	if why == "" {
		return
	}
	transition.Withdraw(p)
	if t.Cause != api.CauseAsked {
		transition.DropRequestFor(p, t.To)
	}
	catchup.WaitAgain(p, t)
	p.Warn(api.EventSwitchoverWaiting, "the switchover to %s took more than %s, because %s; %s resumes until the next attempt", t.To, catchup.MaxPause, why, t.From)
	p.SetOutcome(api.PhaseSwitchover, api.ReasonSwitchover, "the switchover to %s was interrupted (%s); %s resumes", t.To, why, t.From)
}

// prolongsPause returns which server delays a switchover, or "". A slow API server is no reason: it would delay the old
// primary's return as much.
func prolongsPause(p *plan.Plan, t *api.PrimaryTransition) string {
	from, to := p.Instance(t.From).Report.MySQL, p.Instance(t.To).Report.MySQL
	switch {
	case election.HandedOver(p.View, t) && !to.Executed.Contains(*p.Snapshot.Lease.Handoff):
		return t.To + " has not applied the last transactions"
	case from.Offline && !from.Closed() && p.Snapshot.Lease.HeldBy(t.From):
		return "a statement or its rollback keeps " + t.From + " from becoming read-only"
	}
	return ""
}

// reattaches reports whether the requested target may not replicate only because it had begun its promotion.
func reattaches(p *plan.Plan) bool {
	return catchup.Requested(p.View) && catchup.JustInterrupted(p.View) && p.Instance(p.Status.TargetPrimary).Running()
}
