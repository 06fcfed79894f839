package sim

import "testing"

// The disowned set keeps dead branches out of elections, and breaks no other invariant.
func TestSchedulesWithArchivingViolateNothing(t *testing.T) {
	sets := &Sets{}
	for seed := range uint64(40) {
		scene := Plan{Config: Config{Instances: 3, SemiSync: 1, AckTimeout: 1, Preferred: true}, Faults: deadBranchReturns, Seed: seed}
		for _, p := range []Plan{scene, Random(seed, nil)} {
			p.Config.Archiving = true
			if r := Run(p, sets, nil); r.Violation != nil {
				story, _ := Tell(p)
				t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
			}
		}
	}
}
