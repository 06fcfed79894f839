package sim

import (
	"strings"
	"testing"
	"time"
)

// The primary crashes with commits that no replica has received.
func TestACrashedMariaDBPrimaryRejoinsAfterALosslessFailover(t *testing.T) {
	faults := []Fault{
		{Kind: CutInstances, A: 0, B: 1, At: 2 * time.Second, For: 4 * time.Second},
		{Kind: CutInstances, A: 0, B: 2, At: 2 * time.Second, For: 4 * time.Second},
		{Kind: KillServer, A: 0, At: 5 * time.Second, For: 15 * time.Second},
	}
	for ackTimeout, rejoins := range map[int]bool{0: true, 60: false} {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, AckTimeout: ackTimeout}, Faults: faults, Seed: 1}.OnMariaDB()
		story, r := Tell(p)
		truncated, attached := strings.Contains(story, "truncates the last"), strings.Contains(story, "c1-1       replicates from")
		if r.Violation != nil || r.Promotions != 1 || truncated != rejoins || attached != rejoins {
			t.Errorf("timeout %d s: truncated %t, attached %t, %v\n%s", ackTimeout, truncated, attached, r.Violation, story)
		}
	}
}

func TestAMariaDBScheduleIsWrittenAndRead(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 2}, Faults: []Fault{{Kind: LosePlugins, A: 1, At: time.Second}}}.OnMariaDB()
	plans, err := Read(p.String())
	if err != nil || plans[0].Config != (Config{Instances: 3, SemiSync: 1, MariaDB: true}) || plans[0].Faults[0].Kind != DamageRelayLog {
		t.Errorf("%v, %v", plans, err)
	}
}

// The former primary cannot reach its successor, so it has not fetched its truncated transactions when it logs a FLUSH.
func TestAReusedGTIDOnATruncatedMariaDBPrimaryIsRecloned(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1, ReinitAfter: 3}, Faults: []Fault{
		{Kind: KillServer, A: 0, At: 5 * time.Second, For: 15 * time.Second},
		{Kind: CutInstances, A: 0, B: 1, At: 5 * time.Second, For: 40 * time.Second},
		{Kind: CutInstances, A: 0, B: 2, At: 5 * time.Second, For: 40 * time.Second},
		{Kind: FlushTables, A: 0, At: 40 * time.Second},
	}}.OnMariaDB()
	reused := 0
	for p.Seed = range 12 {
		story, r := Tell(p)
		if r.Violation != nil || !strings.Contains(story, "c1-1       the volume is gone") {
			t.Fatalf("seed %d: not re-cloned, %v\n%s", p.Seed, r.Violation, story)
		}
		reused += oneIf(strings.Contains(story, "truncates the last 2"))
	}
	if reused == 0 {
		t.Error("no seed truncated a replicated transaction")
	}
}
