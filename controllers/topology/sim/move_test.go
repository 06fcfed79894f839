package sim

import (
	"testing"
	"time"
)

func TestRandomSchedulesThatCanCostDataViolateNothing(t *testing.T) {
	const n = schedules / 6
	for name, tc := range map[string]struct {
		draw    func(uint64, *Rules) Plan
		reached func(volumeCases) int
	}{
		"moves":           {Moving, func(c volumeCases) int { return c.retired }},
		"recreate":        {Recreating, func(c volumeCases) int { return c.stops }},
		"accepted losses": {Accepting, func(c volumeCases) int { return c.lossy }},
	} {
		t.Run(name, func(t *testing.T) {
			sets, total := &Sets{}, volumeCases{}
			for seed := range uint64(n) {
				p := tc.draw(seed, nil)
				if seed%3 == 2 {
					p = p.OnMariaDB()
				}
				r := Run(p, sets, nil)
				if r.Violation != nil {
					story, _ := Tell(Shrink(p))
					t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
				}
				if read, err := Read(p.String()); err != nil || read[0].String() != p.String() {
					t.Fatalf("seed %d is not read as it was written: %v", seed, err)
				}
				total.add(r.volumes)
			}
			if got := tc.reached(total); got < n/8 {
				t.Errorf("%d schedules reached their subject %d times, want at least %d", n, got, n/8)
			}
		})
	}
}

func TestAnUndisturbedMoveDeletesEachOldPVCAndSwitchesOverOnce(t *testing.T) {
	type outcome struct{ retired, reclones, promotions int }
	for name, tc := range map[string]struct {
		cfg  Config
		want outcome
	}{
		"two instances":               {Config{Instances: 2}, outcome{retired: 2, promotions: 1}},
		"no spare node":               {Config{Instances: 3, NoSpareNode: true}, outcome{retired: 2, promotions: 1}},
		"the spec names the instance": {Config{Instances: 3, NeverPromote: 2}, outcome{retired: 2, reclones: 1, promotions: 1}},
	} {
		tc.cfg.SemiSync, tc.cfg.Moves = 1, true
		p := Plan{Config: tc.cfg, Faults: []Fault{{Kind: changeClass, At: time.Second}}, Seed: 1}
		for _, p := range []Plan{p, p.OnMariaDB()} {
			r := Run(p, &Sets{}, nil)
			if got := (outcome{r.volumes.retired, r.Reclones, int(r.Promotions)}); r.Violation != nil || got != tc.want {
				story, _ := Tell(p)
				t.Errorf("%s: %+v, %v; want %+v\n%s", name, got, r.Violation, tc.want, story)
			}
		}
	}
}
