package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/internal/testing/tier"
)

// A schedule that once found a violation stays in testdata/schedules. It has several seeds, because the exact timing is
// random.
func TestSchedulesThatOnceShowedAViolation(t *testing.T) {
	tier.Slow(t)
	files, err := filepath.Glob("testdata/schedules/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d schedules, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			plans, err := Read(string(text))
			if err != nil {
				t.Fatal(err)
			}
			harmless(t, plans)
		})
	}
}

// The faults that expose a missing guard must be harmless with the guard in place.
func TestScenesOfMutantsViolateNothing(t *testing.T) {
	tier.Slow(t)
	for _, m := range Mutants {
		if m.scene == nil {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			var plans []Plan
			for seed := range uint64(50) {
				p := m.Plan(seed)
				p.Config.Rules = nil
				plans = append(plans, p)
			}
			harmless(t, plans)
		})
	}
}

func harmless(t *testing.T, plans []Plan) {
	t.Helper()
	sets := &Sets{}
	for _, p := range plans {
		if r := Run(p, sets, nil); r.Violation != nil {
			story, _ := Tell(p)
			t.Fatalf("seed %d: %s\n%s", p.Seed, r.Violation, story)
		}
	}
}

// A primary that cannot write is replaced before its volume has free space again.
func TestAPrimaryOnAFullVolumeIsReplaced(t *testing.T) {
	for _, kind := range []FaultKind{FillVolume, HangDisk} {
		p := Plan{
			Config: Config{Instances: 3, SemiSync: 1},
			// The second fault has no effect, and only delays the repair of the first.
			Faults: []Fault{{Kind: kind, A: 0, At: 2 * time.Second, For: time.Minute}, {Kind: CancelAsked, At: 40 * time.Second}},
		}
		for p.Seed = range 20 {
			r := Run(p, &Sets{}, nil)
			if r.Violation != nil || r.Promotions != 1 {
				story, _ := Tell(p)
				t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
			}
		}
	}
}

// The primary changes while the fence lasts, and the fenced instance returns as a replica.
func TestAFencedPrimaryIsReplacedWhileItIsFenced(t *testing.T) {
	for _, semiSync := range []int{0, 1} {
		p := Plan{
			Config: Config{Instances: 3, SemiSync: semiSync},
			Faults: []Fault{{Kind: FenceInstance, A: 0, At: 2 * time.Second, For: 20 * time.Second}},
		}
		for p.Seed = range 20 {
			r := Run(p, &Sets{}, nil)
			if r.Violation != nil || r.Promotions != 1 {
				story, _ := Tell(p)
				t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
			}
		}
	}
}
