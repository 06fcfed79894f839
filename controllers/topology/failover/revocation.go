package failover

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol"
)

// A semi-sync primary commits nothing once too few replicas can acknowledge. With fencing by acknowledgements, a
// failover therefore starts with a transition that has a revocation and no target. The replicas stop their receivers and
// their grants, and confirm. The primary is then paused, and the winner of the election takes over the lease before it expires.
//
// From that election on, a free lease no longer proves that the old primary is read-only. So the revocation stays in
// every later transition of this failover, and is abandoned only while there is no target and the old primary holds
// the lease.

// confirmTimeout is how long the replicas may take to confirm before the status reports a fallback.
const confirmTimeout = time.Second

// Fallback returns why a failover would wait for the lease despite fencing by acknowledgements.
func Fallback(view *plan.View) plan.Fallback {
	if f := durability.RevocationBlocker(view); f.Applies() || !view.Primary().Unreachable() {
		return f
	}
	// A trial election. The real one is held once the replicas have confirmed.
	if e := election.Elect(view); e.Winner == "" {
		return plan.NewFallback(plan.FallbackNoCandidate, "%s", e.Verdict)
	}
	return plan.Fallback{}
}

// revoke starts a revocation if that lets a failover proceed before the lease of the failed primary expires.
func revoke(p *plan.Plan, why string) bool {
	if !health.Silent(p.View) || Fallback(p.View).Applies() {
		return false
	}
	transition.Revoke(p, failoverCause(p), why)
	awaitConfirmations(p, p.Pending())
	return true
}

// ExplainWait adds to the outcome why an unreachable primary is not revoked.
func ExplainWait(p *plan.Plan) {
	i := p.Primary()
	if !p.MayRevoke() || i != nil && i.Report != nil {
		return
	}
	if i.Unreachable() && i.Unread < p.Cluster.Spec.FailureTimeout() {
		p.Recheck(p.Cluster.Spec.FailureTimeout() - i.Unread)
	}
	if health.Silent(p.View) || Evidence(p, i).State == health.Failed {
		reportFallback(p, Fallback(p.View))
	}
}

func reportFallback(p *plan.Plan, f plan.Fallback) {
	if f.Applies() {
		p.Decision.Fallback = f.Cause
		p.AddNote(f.String())
	}
}

func awaitConfirmations(p *plan.Plan, t *api.PrimaryTransition) {
	p.SetOutcome(api.PhaseFailingOver, api.ReasonPrimaryFailed, "the primary %s has failed (%s); waiting until its replicas have stopped acknowledging", t.From, t.Reason)
	p.Recheck(confirmTimeout)
}

// revocationRunning elects once enough replicas have confirmed, while the old primary holds its lease. Otherwise the
// revocation lasts until that lease is free or the primary is reached. Another one then needs a new silence.
func revocationRunning(p *plan.Plan, t *api.PrimaryTransition) {
	if i := p.Primary(); i != nil && i.Report != nil {
		abandon(p, t, "the operator")
		return
	}
	f := electRevoked(p, t.Reason)
	silence, probed := health.ShortestSilence(p.View)
	switch {
	case !f.Applies():
	case probed && silence == 0:
		abandon(p, t, "a replica")
	case (f.Cause == plan.FallbackUnconfirmed || f.Cause == plan.FallbackNoGrant) && p.Snapshot.Now.Sub(t.StartedAt.Time) < confirmTimeout:
		awaitConfirmations(p, t)
	default:
		awaitStop(p, t.Reason)
		reportFallback(p, f)
		p.Recheck(plan.PollInterval)
	}
}

// abandon ends a revocation, so that the replicas acknowledge again.
func abandon(p *plan.Plan, t *api.PrimaryTransition, by string) {
	transition.Withdraw(p)
	p.Event(api.EventPrimaryRecovered, "%s reaches %s again, which stays the primary", by, t.From)
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s reaches %s again, which stays the primary", by, t.From)
	p.Recheck(0)
}

// reelectRevoked replaces a target that failed before it took over the lease. It reports whether it has decided.
func reelectRevoked(p *plan.Plan, t *api.PrimaryTransition, why string) bool {
	if t.Revocation == nil || !p.Snapshot.Lease.HeldBy(t.From) || !p.Primary().Unreachable() {
		return false
	}
	return !electRevoked(p, why).Applies()
}

// electRevoked holds an election while the old primary holds its lease, or returns why that is not safe.
func electRevoked(p *plan.Plan, why string) plan.Fallback {
	if f := durability.RevocationBlocker(p.View); f.Applies() {
		return f
	}
	id := p.Pending().Revocation.ID
	confirms := func(i *snapshot.Instance) bool { return i.Report.Confirms(id) }
	if f := durability.TooFewReplicas(p.View, "did not confirm", confirms); f.Applies() {
		return f
	}
	if f := mayStillServe(p, id); f.Applies() {
		return f
	}
	if !p.Snapshot.Fresh {
		p.Decision.Refresh = true
		return plan.Fallback{}
	}
	e := election.Elect(p.View)
	if e.Winner == "" {
		return plan.NewFallback(plan.FallbackNoCandidate, "%s", e.Verdict)
	}
	// The old primary knows the winner, so that this confirmation also ends its peers' confirmations of its lease.
	if !confirms(p.Instance(e.Winner)) {
		return plan.NewFallback(plan.FallbackUnconfirmed, "the best candidate, %s, did not confirm that it has stopped acknowledging", e.Winner)
	}
	p.MarkErrant(e.Errant)
	p.Status.LastElection = election.Record(p.View, e)
	promoteWinner(p, e, why)
	transition.GrantLease(p)
	return plan.Fallback{}
}

// mayStillServe returns why the revoked primary may not be paused yet.
func mayStillServe(p *plan.Plan, id api.RevocationID) plan.Fallback {
	if f := durability.TooFewGrantors(p.View, "did not confirm", func(r *protocol.Report) bool { return r.Withheld == id }); f.Applies() {
		return f
	}
	if l := p.Snapshot.Lease; l.Unchanged < l.Grant.Period {
		p.Recheck(l.Grant.Period - l.Unchanged)
		return plan.NewFallback(plan.FallbackNoGrant, "%s has renewed its lease within %s", p.Status.CurrentPrimary, l.Grant.Period)
	}
	return plan.Fallback{}
}
