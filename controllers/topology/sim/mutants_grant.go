package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
)

// grantRules are the switches that each remove one guard of the grants.
type grantRules struct {
	// noPause leaves the server running without a grant.
	noPause bool
	// countFromReturn counts a grant from when its token returns, not from when it was issued.
	countFromReturn bool
	// ignoreRevocation grants during a revocation. forgetStart assumes that no earlier manager has granted.
	ignoreRevocation, forgetStart bool
	// early is how much too soon a replica reports that it withholds.
	early time.Duration
	// offerIsStored applies new terms as soon as their write begins.
	offerIsStored bool
}

func (r grantRules) newGrantor(now time.Duration) lease.Grantor {
	if r.forgetStart {
		now -= time.Hour
	}
	return lease.NewGrantor(now)
}

// seen returns the Cluster by which a replica grants.
func (r grantRules) seen(c *api.Cluster) *api.Cluster {
	if !r.ignoreRevocation {
		return c
	}
	without := *c
	without.Status.PrimaryTransition = nil
	return &without
}

// offered returns the state once a write with these terms has begun.
func (r grantRules) offered(s lease.State, now time.Duration, terms protocol.GrantTerms) lease.State {
	if r.offerIsStored {
		return s.Wrote(now, terms)
	}
	return s
}

var grantMutants = []Mutant{
	{Name: "a primary without a grant is paused", change: func(r *Rules) { r.grants.noPause = true }, config: revoking, scene: cutOff},
	{Name: "a primary is paused before its grant ends", change: func(r *Rules) { r.Times.ServePercent = 120 }, config: revoking, scene: cutOff},
	{Name: "a grant counts from the issue of its token", change: func(r *Rules) { r.grants.countFromReturn = true }, config: revoking, scene: latePings},
	{Name: "a replica grants nothing during a revocation", change: func(r *Rules) { r.grants.ignoreRevocation = true }, config: revoking, scene: pingedAgain},
	{Name: "a replica confirms one timeout after its last grant", change: func(r *Rules) { r.grants.early = time.Hour }, config: revoking, scene: grantedUnaware()},
	{Name: "a manager's start counts as a grant", change: func(r *Rules) { r.grants.forgetStart = true }, config: revoking, scene: grantedUnaware(
		Fault{Kind: execGood, A: 2, At: 9100 * time.Millisecond, For: time.Second})},
	{Name: "enough grantors have confirmed", change: assumeWithheld, config: revoking, scene: grantedUnaware()},
	{Name: "a lease is taken over one timeout after its last renewal", change: misreadLease(func(l *snapshot.Lease) {
		l.Unchanged = max(l.Unchanged, l.Grant.Period)
	}), config: revoking, scene: slices.Concat(unheard, []Fault{{Kind: StaleInstance, At: time.Second, For: 30 * time.Second}})},
	{Name: "a lease without terms is not taken over", change: misreadLease(func(l *snapshot.Lease) {
		l.Grant = protocol.GrantTerms{Period: api.DefaultFailureTimeout, Needs: 1, Grantors: "c1-2,c1-3"}
	}), config: revoking, scene: execAndCutOff(2500 * time.Millisecond)},
	{Name: "looser terms apply once they are stored", change: func(r *Rules) { r.grants.offerIsStored = true }, config: revoking, scene: execAndCutOff(3050 * time.Millisecond)},
}

// In latePings, the replicas' pings take longer than the failure timeout, and nothing else reaches the primary.
var latePings = []Fault{
	{Kind: SlowInstance, A: 1, At: time.Second, For: 30 * time.Second}, {Kind: SlowInstance, A: 2, At: time.Second, For: 30 * time.Second},
	{Kind: CutOperator, At: 3 * time.Second, For: 30 * time.Second}, {Kind: CutAPI, At: 3 * time.Second, For: 30 * time.Second},
}

// In pingedAgain, the replicas reach the primary again while its successor applies its relay log.
var pingedAgain = []Fault{
	{Kind: SlowApplier, A: 1, At: time.Second, For: 11 * time.Second}, {Kind: SlowApplier, A: 2, At: time.Second, For: 11 * time.Second},
	{Kind: Isolate, At: 6 * time.Second, For: 3 * time.Second}, {Kind: CutAPI, At: 6 * time.Second, For: 20 * time.Second},
	{Kind: CutOperator, At: 6 * time.Second, For: 20 * time.Second},
}

// grantedUnaware has a replica that reaches the primary again before it sees the revocation. The operator is paused
// meanwhile, and then reads that the replica has stopped its receiver.
func grantedUnaware(more ...Fault) []Fault {
	return append(more,
		Fault{Kind: CutOperator, At: 6 * time.Second, For: 30 * time.Second}, Fault{Kind: CutAPI, At: 6 * time.Second, For: 30 * time.Second},
		Fault{Kind: CutInstances, B: 1, At: 6 * time.Second, For: 30 * time.Second}, Fault{Kind: CutInstances, B: 2, At: 6 * time.Second, For: 2500 * time.Millisecond},
		Fault{Kind: StaleInstance, A: 2, At: 7 * time.Second, For: 2 * time.Second}, Fault{Kind: PauseOperator, At: 8400 * time.Millisecond, For: 1300 * time.Millisecond},
	)
}

// execAndCutOff offers the primary's manager a binary at a time, and isolates it at 3 s.
func execAndCutOff(at time.Duration) []Fault {
	return append([]Fault{{Kind: execHanging, At: at, For: time.Second}}, cutOff...)
}

func assumeWithheld(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(edited(s, current, func(r *protocol.Report) { r.Withheld = r.Role.Revoked }))
	}
}

// misreadLease changes the Lease that the operator decides on.
func misreadLease(change func(*snapshot.Lease)) func(*Rules) {
	return func(r *Rules) {
		r.Core = func(s snapshot.Snapshot) plan.Decision {
			change(&s.Lease)
			return decide.Run(s)
		}
	}
}
