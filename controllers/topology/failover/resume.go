package failover

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/instance/role"
)

// Whichever is ready first serves: the target of a transition once it has applied its relay log, or the old primary once
// it has restarted (ADR 29). The old primary takes over by an election and a new attempt, with itself as the target. The
// former target can then no longer record its promotion, and confirms that by releasing the lease.

// How long a target may apply its relay log before the old primary is recalled. One that is rewound before it starts can
// still rejoin if it loses the race. Any other may then be diverged, so it leaves the target more time.
const (
	recallRewindableAfter = 500 * time.Millisecond
	recallAfter           = 2 * time.Second
)

// Resume lets the old primary take the role back from a target that still applies its relay log. It reports whether it has
// decided.
func Resume(p *plan.Plan, t *api.PrimaryTransition) bool {
	if t.From == "" || t.From == t.To || !hasBacklog(p.Instance(t.To)) || !p.Snapshot.Lease.HeldBy(t.To) {
		return false
	}
	requested := p.Status.TargetPrimary == t.From
	if requested && p.Fenced(t.From) {
		refuseResume(p, t, "it is fenced")
		return false
	}
	if !t.Recalled && !requested && !recallIsDue(p, t) {
		return false
	}
	transition.Recall(p)
	if !election.PrimaryIsBack(p.View) {
		p.AddNote(t.From + " takes the role back if it is ready first")
		return false
	}
	e := election.Elect(p.View)
	objection := e.Objection(t.From)
	switch {
	case objection != "" && !requested:
		p.AddNote(t.From + " cannot take the role back: " + objection)
		return false
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
	case objection != "":
		refuseResume(p, t, objection)
		return false
	default:
		p.MarkErrant(e.Errant)
		p.Status.LastElection = election.Record(p.View, e)
		takeBack(p, e, t.From+" is ready before "+t.To+" has applied its relay log")
	}
	return true
}

func hasBacklog(i *snapshot.Instance) bool {
	return i.Running() && !i.Report.MySQL.Unapplied().IsEmpty()
}

// recallIsDue reports whether the old primary is recalled without a request. It is not if it was replaced on purpose, or
// because clients or replicas could not reach it.
func recallIsDue(p *plan.Plan, t *api.PrimaryTransition) bool {
	if t.Cause != api.CauseFailed && t.Cause != api.CauseStopping || wasIsolated(p, t) {
		return false
	}
	if !election.MayResume(p.View) {
		p.AddNote(fmt.Sprintf("%s has failed again, and takes the role back only on request (kubectl cnmsql promote %s %[1]s)", t.From, p.Cluster.Name))
		return false
	}
	if lag, known := health.LagAtFailure(p.View, p.Instance(t.To)); known && health.RoundLag(p.View, lag) >= role.SuccessorWait {
		return true
	}
	after := recallAfter
	if role.Rewindable(p.Cluster) {
		after = recallRewindableAfter
	}
	left := after - p.Snapshot.Now.Sub(t.StartedAt.Time)
	if left > 0 {
		p.Recheck(left)
	}
	return left <= 0
}

// wasIsolated reports whether pauseFailback has marked the old primary in this failover.
func wasIsolated(p *plan.Plan, t *api.PrimaryTransition) bool {
	f, since := p.Status.Failback, p.Status.PrimaryFailingSince
	return f != nil && f.Instance == t.From && since != nil && !f.EndedAt.Time.Before(since.Truncate(time.Second))
}

// refuseResume drops the user's request for the old primary.
func refuseResume(p *plan.Plan, t *api.PrimaryTransition, why string) {
	transition.KeepTarget(p)
	p.Warn(api.EventSwitchoverRefused, "%s cannot take the role back from %s: %s", t.From, t.To, why)
}

// needsPromotion reports whether an old primary that has won an election must record a promotion, instead of simply
// resuming. A rewind gives its server a new UUID, which only a promotion writes to the status.
func needsPromotion(p *plan.Plan) bool {
	t, r := p.Pending(), p.Primary().Report
	renamed := r.Rewind != nil && r.MySQL.ServerUUID != p.Status.CurrentPrimaryServerUUID
	return renamed || t != nil && t.Recalled
}

// takeBack writes the transition to the old primary, which has won an election.
func takeBack(p *plan.Plan, e election.Result, why string) {
	MarkFailing(p)
	transition.StartFailover(p, failoverCause(p), e.Winner, why)
	p.Status.PrimaryResumedAt, p.Decision.Risk = new(p.Now()), e.Risk
	p.Event(api.EventPrimaryRecovered, "%s takes the role back (%s): %s", e.Winner, why, e.Verdict)
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s came back and resumes as primary", e.Winner)
}

// mayWinTheRace reports whether the Pod of the old primary is kept, because its container restarts and the target is behind.
func mayWinTheRace(p *plan.Plan, t *api.PrimaryTransition) bool {
	return election.MayResume(p.View) && hasBacklog(p.Instance(t.To)) && election.ContainerRestarting(p.View, p.Primary())
}
