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

// Both replicas restart with a backlog, and the primary crashes at about the time at which one discards its relay log.
func TestOneOfTwoRestartedMariaDBReplicasFetchesItsBacklogAgain(t *testing.T) {
	refetched := 0
	for seed := range uint64(30) {
		faults := []Fault{
			{Kind: heavyKinds[seed%2], At: time.Second, For: 30 * time.Second},
			{Kind: KillServer, A: 1, At: 3 * time.Second},
			{Kind: KillServer, A: 2, At: 3 * time.Second},
			{Kind: CrashMachine, At: 5*time.Second + time.Duration(seed)*150*time.Millisecond, For: 20 * time.Second},
		}
		story, r := Tell(Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true}, Faults: faults, Seed: seed}.OnMariaDB())
		beforeCrash, _, _ := strings.Cut(story, "FAULT      "+string(CrashMachine))
		discards := strings.Count(beforeCrash, "discards its relay log")
		if r.Violation != nil || discards > 1 {
			t.Fatalf("seed %d: violation %v and %d discarded relay logs, want none and at most one\n%s", seed, r.Violation, discards, story)
		}
		refetched += discards
	}
	if refetched == 0 {
		t.Error("no restarted replica discarded its relay log to acknowledge the primary")
	}
}
