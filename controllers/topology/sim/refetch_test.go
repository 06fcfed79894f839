package sim

import (
	"strings"
	"testing"
	"time"
)

// The primary is lost while both replicas lag. Its successor finishes first, and later crashes too.
func TestASlowMariaDBReplicaFetchesItsBacklogFromTheNewPrimary(t *testing.T) {
	refetched := 0
	for seed := range uint64(30) {
		faults := []Fault{
			{Kind: SlowApplier, A: 2, At: time.Second, For: time.Minute},
			{Kind: SlowReceiver, A: 2, At: 20 * time.Second, For: time.Minute},
			{Kind: slowTransaction, At: 2 * time.Second},
			{Kind: Isolate, A: 0, At: 3 * time.Second, For: time.Minute},
			{Kind: KillServer, A: 1, At: 24500*time.Millisecond + time.Duration(seed)*100*time.Millisecond, For: 15 * time.Second},
		}
		story, r := Tell(Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: faults, Seed: seed}.OnMariaDB())
		if r.Violation != nil {
			t.Fatalf("seed %d: %v\n%s", seed, r.Violation, story)
		}
		if strings.Contains(story, "discards its relay log") {
			refetched++
		}
	}
	if refetched == 0 {
		t.Error("no replica discarded its relay log to acknowledge the new primary")
	}
}
