package sim

import (
	"testing"
	"time"
)

func TestNoReadIsStaleInAnyPhaseOfTheRenewal(t *testing.T) {
	sets := &Sets{}
	for _, mariadb := range []bool{false, true} {
		for n := range 100 {
			cut := Fault{Kind: Isolate, At: time.Second + time.Duration(n)*50*time.Millisecond, For: 50 * time.Second}
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true, MariaDB: mariadb, Readers: n%4 > 0}, Faults: []Fault{cut}, Seed: uint64(n)}
			r := Run(p, sets, nil)
			if r.Violation != nil || r.Promotions != 1 || r.Revocations.TakenOver != 1 || r.stale > 0 {
				story, _ := Tell(p)
				t.Fatalf("%d promotions, %+v, stale for %s, %v\n%s", r.Promotions, r.Revocations, r.stale, r.Violation, story)
			}
		}
	}
}
