package sim

import (
	"testing"
	"time"
)

func TestStaleReadsEndInTimeInEveryPhaseOfTheRenewal(t *testing.T) {
	sets := &Sets{}
	for _, mariadb := range []bool{false, true} {
		var longest staleReads
		for n := range 100 {
			cut := Fault{Kind: Isolate, At: time.Second + time.Duration(n)*50*time.Millisecond, For: 50 * time.Second}
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true, MariaDB: mariadb, Readers: n%4 > 0}, Faults: []Fault{cut}, Seed: uint64(n)}
			r := Run(p, sets, nil)
			if r.Violation != nil || r.Promotions != 1 {
				story, _ := Tell(p)
				t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
			}
			longest.add(r.stale)
		}
		// Some stale reads on MySQL show that the reader sees them.
		if stale := longest != (staleReads{}); stale == mariadb {
			t.Errorf("MariaDB %t: %s", mariadb, longest)
		}
	}
}
