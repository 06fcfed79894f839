package sim

import (
	"strings"
	"testing"
	"time"
)

// The primary is updated last, after one switchover.
func TestAnUndisturbedRolloutChangesThePrimaryOnlyToRestartIt(t *testing.T) {
	for kind, want := range map[FaultKind]struct {
		promotions, deleted int
		state               string
	}{
		ChangePod: {1, 3, "Complete"}, ChangeStatic: {1, 3, "Complete"}, ChangeDynamic: {0, 0, "Complete"}, BreakPod: {0, 2, "Halted"},
	} {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rollouts: true}, Faults: changed(kind), Seed: 1}
		for _, p := range []Plan{p, p.OnMariaDB()} {
			state, deleted := "", 0
			r := Run(p, &Sets{}, func(_ time.Duration, who, what string) {
				if who == "rollout" {
					state, _, _ = strings.Cut(what, ",")
				}
				if what == "the Pod is gone" {
					deleted++
				}
			})
			if r.Violation != nil || int(r.Promotions) != want.promotions || deleted != want.deleted || state != want.state {
				story, _ := Tell(p)
				t.Errorf("%d promotions, %d deleted Pods, %s, %v; want %+v\n%s", r.Promotions, deleted, state, r.Violation, want, story)
			}
		}
	}
}

func TestRandomSchedulesWithRolloutsViolateNothing(t *testing.T) {
	sets := &Sets{}
	// These take several times as long as others.
	for seed := range uint64(schedules / 3) {
		p := Rolling(seed, nil)
		if seed%3 == 2 {
			p = p.OnMariaDB()
		}
		if r := Run(p, sets, nil); r.Violation != nil {
			story, _ := Tell(Shrink(p))
			t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
		}
		if read, err := Read(p.String()); err != nil || read[0].String() != p.String() {
			t.Fatalf("seed %d is not read as it was written: %v", seed, err)
		}
	}
}
