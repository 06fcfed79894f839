package sim

import (
	"strings"
	"testing"
	"time"
)

func TestNewInstanceClonesAndReplicates(t *testing.T) {
	p := Plan{Config: Config{Instances: 2, SemiSync: 1}, Faults: []Fault{
		{Kind: ScaleUp, At: time.Second},
		// This fault has no effect, and only gives the clone time.
		{Kind: CancelAsked, At: 20 * time.Second},
	}}
	for p.Seed = range 20 {
		story, r := Tell(p)
		if r.Violation != nil || r.Promotions != 0 {
			t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
		}
		rest := story
		for _, part := range []string{"create Pod c1-3", "c1-3       has cloned its data from c1-1", "c1-3       replicates from c1-1", `c1-3       now has the role label "replica"`} {
			var found bool
			if _, rest, found = strings.Cut(rest, part); !found {
				t.Fatalf("seed %d: missing or out of order: %q\n%s", p.Seed, part, story)
			}
		}
	}
}
