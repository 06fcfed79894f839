package sim

import (
	"strings"
	"testing"
	"time"
)

// The primary's Pod is removed from the API server. The peers keep confirming its manager's lease, while the new Pod's
// manager waits for the volume. That lasts until the operator makes it step down, so that another instance is elected.
func TestForceDeletedPrimaryWritesUntilItStepsDown(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: []Fault{{Kind: ForceDelete, At: 2 * time.Second, For: 25 * time.Second}}}
	for p.Seed = range 20 {
		story, r := Tell(p)
		if r.Violation != nil || r.Promotions != 1 {
			t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
		}
		for _, part := range []string{"the Pod is gone from the API server", "waits for the volume, which another manager holds", "all peers confirm its lease", "stepping down for the next elected replica", "is the primary in generation 2"} {
			_, rest, found := strings.Cut(story, part)
			if !found {
				t.Fatalf("seed %d: missing or out of order: %q\n%s", p.Seed, part, story)
			}
			story = rest
		}
	}
}

// A former Pod is harmless in combination with any other fault.
func TestAFormerPodDoesNoHarm(t *testing.T) {
	sets := &Sets{}
	for _, kind := range []FaultKind{ForceDelete, CollectPod} {
		for _, second := range Kinds {
			for a := range 2 {
				p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Seed: 1, Faults: []Fault{
					{Kind: kind, A: a, At: 2 * time.Second, For: 10 * time.Second}, {Kind: second, A: a, B: 2, At: 9 * time.Second, For: 8 * time.Second},
				}}
				if r := Run(p, sets, nil); r.Violation != nil {
					story, _ := Tell(p)
					t.Errorf("%v: %s\n%s", p.Faults, r.Violation, story)
				}
			}
		}
	}
}
