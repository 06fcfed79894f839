package sim

import (
	"strings"
	"testing"
	"time"
)

func TestAPauseOfAllDisksKillsNoServer(t *testing.T) {
	for _, revoking := range []bool{true, false} {
		for _, pause := range []time.Duration{8 * time.Second, 20 * time.Second} {
			// The primary's disk is the first to pause and the last to resume. The last fault only delays the repairs.
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Revoking: revoking}, Faults: []Fault{
				{Kind: stallDisk, At: 2 * time.Second, For: pause + 1500*time.Millisecond},
				{Kind: stallDisk, A: 1, At: 3 * time.Second, For: pause},
				{Kind: stallDisk, A: 2, At: 3 * time.Second, For: pause},
				{Kind: CancelAsked, At: 40 * time.Second},
			}}
			for p.Seed = range 20 {
				if story, r := Tell(p); r.Violation != nil || r.Promotions > 0 || strings.Contains(story, "kills mysqld") {
					t.Errorf("a pause of %s, revoking %t: %v\n%s", pause, revoking, r.Violation, story)
					break
				}
			}
		}
	}
}
