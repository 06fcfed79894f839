package sim

import (
	"testing"
	"time"
)

// W2 fails a run in which the primary does not rejoin. The lengths let its node return before, during and after the
// failover, with either fencing method.
func TestAKilledOrPartitionedPrimaryRejoins(t *testing.T) {
	sets := &Sets{}
	for _, kind := range rewoundAfter {
		rewinds := 0
		for seed := range uint64(24) {
			length := time.Duration(1+seed*2) * time.Second // #nosec G115 -- small
			// Slow receivers keep commits waiting, so that a kill finds some.
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rewind: true, Revoking: seed%2 == 0}, Seed: seed, Faults: []Fault{{Kind: kind, At: 4 * time.Second, For: length}}}
			if kind != Isolate && kind != IsolatePod {
				p.Faults = append(p.Faults, Fault{Kind: SlowReceiver, A: 1, For: 5 * time.Second}, Fault{Kind: SlowReceiver, A: 2, For: 5 * time.Second})
			}
			r := Run(p, sets, nil)
			if r.Violation != nil || !p.failsOnlyThePrimary() {
				story, _ := Tell(p)
				t.Fatalf("%v\n%s", r.Violation, story)
			}
			rewinds += r.Rewinds
		}
		if rewinds == 0 {
			t.Errorf("%s: no run had a rewind", kind)
		}
	}
}

func TestRewindsAmidOtherFaultsViolateNothing(t *testing.T) {
	sets, total := &Sets{}, Totals{}
	for seed := range uint64(100) {
		p := Rewinding(seed, nil)
		r := Run(p, sets, nil)
		if r.Violation != nil {
			story, _ := Tell(Shrink(p))
			t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
		}
		total.Add(p, r)
	}
	if total.Rewinds < 10 {
		t.Errorf("only %d rewinds", total.Rewinds)
	}
}
