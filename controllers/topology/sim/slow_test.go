package sim

import (
	"testing"
	"time"
)

func TestASwitchoverAroundASlowTransactionCompletes(t *testing.T) {
	for seed := range 40 {
		faults := slowThenSwitchover(time.Duration(seed-14) * 50 * time.Millisecond)
		if seed%4 < 2 {
			faults[1].Kind, faults[1].A, faults[1].For = CordonNode, 0, ForGood
		}
		faults[0].For = time.Minute // so that the run outlasts the transaction
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rules: Shipped()}, Seed: uint64(seed), Faults: faults}
		if seed%2 == 0 {
			p = p.OnMariaDB()
		}
		if story, r := Tell(p); r.Violation != nil || r.Promotions != 1 {
			t.Fatalf("%d promotions, violation %v:\n%s", r.Promotions, r.Violation, story)
		}
	}
}

// Every kind of fault strikes each instance at about the time of the interruption.
func TestFaultsDuringAnInterruptedSwitchoverViolateNothing(t *testing.T) {
	for n := range 3 * len(Kinds) {
		f := Fault{Kind: Kinds[n/3], A: n % 3, B: n%3 + 1, At: time.Duration(6600+n%7*40) * time.Millisecond, For: 20 * time.Second}
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rules: Shipped()}, Seed: uint64(n), Faults: append(slowThenSwitchover(-300*time.Millisecond), f)}
		if n%2 == 0 {
			p = p.OnMariaDB()
		}
		harmless(t, []Plan{p})
	}
}
