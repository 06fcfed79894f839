package sim

import (
	"math/rand/v2"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// runUntil injects faults together and never repairs them. It returns how long it takes until done holds.
func runUntil(t *testing.T, cfg Config, seed uint64, faults []Fault, limit time.Duration, done func(*World) bool) (*World, time.Duration) {
	t.Helper()
	w := newWorld(cfg, rand.New(rand.NewPCG(seed, 1)), &Sets{}, nil)
	at := w.between(3*time.Second, 8*time.Second)
	for _, f := range faults {
		w.after(nil, at, func() { w.strike(f) })
	}
	for w.step(at) {
	}
	for !done(w) && w.step(at+limit) {
	}
	if w.violation != nil || w.breached != nil {
		t.Fatalf("%s, seed %d: %v, %v", cfg, seed, w.violation, w.breached)
	}
	return w, w.t - at
}

// replaced reports whether another instance is the routed primary, and enough replicas acknowledge for it.
func replaced(w *World) bool {
	n := w.primaryNow()
	s := w.inst[n].srv
	return n != 0 && s.accepting() && w.api.rw.selects(w.api.pods[n]) && s.facts().SemiSync.Clients > 0
}

func TestALostPrimaryIsReplacedRightAfterTheFailureTimeout(t *testing.T) {
	for _, cfg := range []Config{
		{Instances: 3, SemiSync: 1, Revoking: true},
		{Instances: 3, SemiSync: 1, Revoking: true, MariaDB: true},
		{Instances: 3, SemiSync: 1, Revoking: true, AckTimeout: fencingAckTimeout},
		{Instances: 5, SemiSync: 2, Revoking: true, Preferred: true},
	} {
		for _, kind := range []FaultKind{LoseMachine, Isolate, PauseMachine} {
			for seed := range uint64(10) {
				w, took := runUntil(t, cfg, seed, []Fault{{Kind: kind}}, time.Minute, replaced)
				// Less than any timeout of a query is left after the detection.
				if took > api.DefaultFailureTimeout+500*time.Millisecond || w.revocations.TakenOver != 1 {
					t.Errorf("%s, %s, seed %d: replaced after %s; %+v", cfg, kind, seed, took, w.revocations)
				}
			}
		}
	}
}

func TestNoRevocationWhileAnyoneReachesThePrimary(t *testing.T) {
	for name, faults := range map[string][]Fault{
		"the API server is down":       {{Kind: APIOutage}},
		"the operator is partitioned":  {{Kind: CutOperator}},
		"the replicas are partitioned": {{Kind: CutInstances, B: 1}, {Kind: CutInstances, B: 2}},
		"only one replica reaches it":  {{Kind: CutOperator}, {Kind: CutInstances, B: 1}},
	} {
		for seed := range uint64(5) {
			closed := func(w *World) bool { return !w.inst[0].srv.accepting() }
			w, took := runUntil(t, Config{Instances: 3, SemiSync: 1, Revoking: true}, seed, faults, time.Minute, closed)
			// A primary that no acker reaches steps down instead.
			if closed(w) != (w.clean(0) == 0 && !w.net.apiDown) || w.revocations.Started > 0 {
				t.Errorf("%s, seed %d: read-only %t after %s; %+v", name, seed, closed(w), took, w.revocations)
			}
		}
	}
}

func TestAnIsolatedPrimaryIsPausedWithinItsGrant(t *testing.T) {
	for seed := range uint64(20) {
		w, _ := runUntil(t, Config{Instances: 3, SemiSync: 1, Revoking: true}, seed, []Fault{{Kind: Isolate}}, time.Minute, func(w *World) bool {
			return !w.inst[0].srv.accepting()
		})
		if !w.inst[0].srv.p.suspended || w.revocations.Started > 0 {
			t.Errorf("seed %d: at %s, paused %t and %+v; want a pause before any revocation", seed, w.t, w.inst[0].srv.p.suspended, w.revocations)
		}
	}
}

// c1-3 cannot confirm, and the primary returns before its lease has expired.
func TestReplicasAcknowledgeAgainAfterAnAbandonedRevocation(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1, Revoking: true}, Faults: []Fault{
		{Kind: StaleInstance, A: 2, At: time.Second, For: 20 * time.Second}, {Kind: Isolate, At: 5500 * time.Millisecond, For: 3 * time.Second},
		{Kind: StaleInstance, At: time.Second, For: 20 * time.Second},
	}}
	for p.Seed = range 10 {
		r := Run(p, &Sets{}, nil)
		if got := r.Revocations; r.Violation != nil || r.Excused || r.Promotions != 0 || got.Started != 1 || got.Abandoned != 1 {
			story, _ := Tell(p)
			t.Fatalf("%+v\n%s", r, story)
		}
	}
}
