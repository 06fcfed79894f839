package durability_test

import (
	"math/rand/v2"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// sighting is what the operator sees of a partitioned primary.
type sighting int

const (
	seenBlocked sighting = iota
	seenWaiting
	seenReadOnly
	seenServerDown
	notSeen
	// The rest are sightings of a lapse.
	seenFallenBack
	seenWithoutSemiSync
	seenWithExternal
)

// partition is a partitioned primary and one replica, in plain numbers.
type partition struct {
	// past is what the status and the spec say of the primary's commits.
	past mode
	now  sighting
	// The last commit that is in the record of a lapse, that the primary has executed, and that the replica has received.
	recorded, executed, received int
	// formerLapse is the record of an earlier primary's lapse.
	formerLapse, failingOver bool
	// lostSince means that the sighting of a lapse was the last one.
	lostSince bool
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func randomPartition(r *rand.Rand) partition {
	commit := func() int { return 1 + r.IntN(lastCommit-1) }
	return partition{
		past:     pick(r, alwaysWaited, lapsed, cancelled, externalAckers, notSeenWaiting, timeout, earlierTimeout, missedSpec),
		now:      pick(r, seenBlocked, sighting(r.IntN(int(seenWithExternal)+1))),
		recorded: commit(), executed: commit(), received: commit(), formerLapse: r.IntN(4) == 0, failingOver: r.IntN(3) == 0,
		lostSince: r.IntN(2) == 0,
	}
}

// evidence is how much points to a commit that a client saw succeed without the acknowledgement of an instance.
type evidence int

const (
	ruledOut evidence = iota
	conceivable
	expected
)

func (p partition) lapsed() bool { return p.past == lapsed || p.past == cancelled }

// ofExternalAck is the evidence that an external replica confirmed a commit. It can do so at any time.
func (p partition) ofExternalAck() evidence {
	if p.past == externalAckers || p.now == seenWithExternal {
		return expected
	}
	return ruledOut
}

// ofNoWait is the evidence that a commit did not wait, or will not. Those after p.executed are yet to come.
func (p partition) ofNoWait(commit int) evidence {
	switch {
	case p.lapsed() && commit <= p.recorded:
		return expected
	case p.lapsed() && (p.now == notSeen || p.now > notSeen && p.lostSince):
		return expected // nothing has shown the end of the lapse
	case !p.lapsed() && (p.now == seenFallenBack || p.now == seenWithoutSemiSync):
		return expected // no record says which commits
	case p.past == alwaysWaited, p.past == timeout:
		return ruledOut // the caller has checked that the timeout did not expire
	case p.now == seenBlocked && commit > p.executed:
		return ruledOut // no commit passes the one that waits
	}
	return conceivable
}

// showsAsyncCommits reports whether a primary whose commits never waited can be read, and has one that the replica lacks.
func (p partition) showsAsyncCommits() bool {
	return p.past == notSeenWaiting && p.now < seenServerDown && p.executed > p.received
}

// worstMissing tries every commit that the replica lacks with each way to confirm it.
func (p partition) worstMissing() (worst evidence) {
	for commit := p.received + 1; commit <= lastCommit; commit++ {
		worst = max(worst, p.ofExternalAck(), p.ofNoWait(commit))
	}
	return worst
}

func (p partition) view() *plan.View {
	w := &world{mode: p.past, needed: 1, recorded: p.recorded, servers: []server{{holds: p.executed}, {holds: 1}}}
	view, _ := w.view()
	st := view.Status
	if p.past == notSeenWaiting {
		st.SemiSync.Effective = 0
	}
	if p.past == timeout {
		st.AutoReinit = &api.AutoReinitStatus{MayLapse: true}
	}
	if p.formerLapse && st.SemiSync.Lapse == nil {
		st.SemiSync.Lapse = &api.SemiSyncLapse{Generation: st.CurrentPrimaryGeneration - 1, Executed: commits(lastCommit).String(), Outsiders: true}
	}
	if p.failingOver {
		st.PrimaryTransition = &api.PrimaryTransition{Kind: api.TransitionFailover, Generation: st.CurrentPrimaryGeneration + 1}
	}
	view.Instance(names[1]).Report.MySQL.Replication = &protocol.Replication{Received: commits(p.received)}
	primary := view.Primary()
	switch m := primary.Report.MySQL; p.now {
	case seenBlocked:
		m.SemiSync.Waiting, primary.Report.Heartbeat = 1, &protocol.Heartbeat{WaitingMillis: time.Minute.Milliseconds()}
		m.SemiSync.SourceActive = p.past != cancelled // until a replica acknowledges
	case seenServerDown:
		primary.Report.MySQL = nil
	case seenReadOnly:
		m.ReadOnly, m.SuperReadOnly, m.SemiSync.SourceActive = true, true, false
	case notSeen:
		if p.past == cancelled {
			primary.LastReport = primary.Report
		}
		primary.Report = nil
	case seenFallenBack:
		m.SemiSync = reportedFallback.reported()
	case seenWithoutSemiSync:
		m.SemiSync = reportedOff.reported()
	case seenWithExternal:
		m.SemiSync = reportedExternal.reported()
	case seenWaiting:
	}
	if p.lostSince && p.now > notSeen {
		primary.Report, primary.LastReport = nil, primary.Report
	}
	return view
}

func TestCoversLapseAgreesWithBruteForce(t *testing.T) {
	random, afterLapse, otherwise := rand.New(rand.NewPCG(4, 4)), answers{}, answers{}
	for range draws {
		p := randomPartition(random)
		view, worst := p.view(), p.worstMissing()
		// A failover that has begun goes on despite a loss that is only conceivable, and its election must then report one.
		leftToElection := worst == conceivable && p.failingOver && !p.showsAsyncCommits()
		got, want := durability.CoversLapse(view, view.Instance(names[1])), worst == ruledOut || leftToElection
		if got != want {
			t.Fatalf("%+v: CoversLapse is %t, want %t", p, got, want)
		}
		if leftToElection && !durability.Assess(view, commits(1), names[:1]).LossWith(names[1]).Doubt.Exists() {
			t.Fatalf("%+v: a confirmed commit may be lost, and the election has no doubt", p)
		}
		if p.lapsed() {
			afterLapse[got]++
		} else {
			otherwise[got]++
		}
	}
	afterLapse.wantBoth(t, "CoversLapse with a recorded lapse")
	otherwise.wantBoth(t, "CoversLapse without one")
}
