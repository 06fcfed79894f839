package sim

import (
	"testing"
	"time"
)

// A Cluster with one partition has a primary that clients reach, however long the partition lasts.
func TestPermanentPartitionLeavesReachablePrimary(t *testing.T) {
	sets := &Sets{}
	n := 0
	for _, cfg := range []Config{{Instances: 2, SemiSync: 1}, {Instances: 3, SemiSync: 1}, {Instances: 3}} {
		for _, kind := range lastingCuts {
			for a := range cfg.Instances {
				for at := 500 * time.Millisecond; at <= 5500*time.Millisecond; at += step {
					p := Plan{Config: cfg, Seed: 1, Faults: []Fault{{Kind: kind, A: a, At: at, For: ForGood}}}
					n++
					if r := Run(p, sets, nil); r.Violation != nil {
						story, _ := Tell(p)
						t.Fatalf("%s: %s\n%s", p.Faults[0], r.Violation, story)
					}
				}
			}
		}
	}
	t.Logf("%d schedules", n)
}

// The primary keeps its role while no other instance would do better, or the operator cannot decide.
func TestNoPromotionWhileOperatorCannotReachAPIServer(t *testing.T) {
	const long = 2 * time.Minute
	for name, faults := range map[string][]Fault{
		"for all":                                {{Kind: APIOutage, At: 2 * time.Second, For: long}},
		"for the operator and the primary alone": {{Kind: CutAPI, At: 2 * time.Second, For: long}, {Kind: CutOperatorAPI, At: 2 * time.Second, For: long}},
	} {
		// The last fault has no effect, and only delays the repair of the others.
		p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: append(faults, Fault{Kind: CancelAsked, At: long})}
		for p.Seed = range 10 {
			if r := Run(p, &Sets{}, nil); r.Violation != nil || r.Promotions != 0 {
				story, _ := Tell(p)
				t.Fatalf("%s: %d promotions, %v\n%s", name, r.Promotions, r.Violation, story)
			}
		}
	}
}
