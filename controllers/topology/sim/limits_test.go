package sim

import (
	"testing"
	"time"
)

func TestLimitingRepairsEveryCrash(t *testing.T) {
	for seed := range uint64(5000) {
		for _, f := range Limiting(seed, nil).Faults {
			if (f.Kind == CrashMachine || f.Kind == KillServer) && f.For == ForGood {
				t.Fatalf("seed %d has the fault %q, want it repaired", seed, f)
			}
		}
	}
}

// The operator's fast clock ends a block by maxReplicationLag. The last fault moves the deadline across that election.
func TestAnElectionJustBeforeTheDeadlineGetsTimeToFinish(t *testing.T) {
	late := 0
	for at := 38 * time.Second; at < 44*time.Second; at += 200 * time.Millisecond {
		p := Limiting(11012619, nil).with(Fault{Kind: CutOperator, At: at, For: time.Millisecond})
		r := Run(p, &Sets{}, nil)
		if r.Violation != nil {
			t.Errorf("with the last fault at %s: %v", at, r.Violation)
		}
		late += oneIf(r.used[clockHidesLag])
	}
	if late == 0 {
		t.Error("no election was unfinished at the deadline; move the last fault")
	}
}
