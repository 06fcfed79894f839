package sim

import (
	"testing"
	"time"
)

func TestRandomSchedulesWithAutomaticReclonesViolateNothing(t *testing.T) {
	sets, reclones := &Sets{}, 0
	const n = schedules / 3
	for seed := range uint64(n) {
		p := Recloning(seed, nil)
		if seed%3 == 2 {
			p = p.OnMariaDB()
		}
		r := Run(p, sets, nil)
		if r.Violation != nil {
			story, _ := Tell(Shrink(p))
			t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
		}
		reclones += r.Reclones
	}
	if reclones < n/4 {
		t.Errorf("only %d re-clones in %d schedules", reclones, n)
	}
}

func TestTheOnlyAckerIsReclonedWhileCommitsAreBlocked(t *testing.T) {
	for _, mariadb := range []bool{false, true} {
		p := Plan{Config: Config{Instances: 2, SemiSync: 1, MariaDB: mariadb, ReinitAfter: 5}, Faults: []Fault{{Kind: FlushTables, A: 1, At: 2 * time.Second}}}
		if r := Run(p, &Sets{}, nil); r.Violation != nil || r.Reclones != 1 {
			story, _ := Tell(p)
			t.Errorf("%d re-clones, %v\n%s", r.Reclones, r.Violation, story)
		}
	}
}
