package main

import (
	"strings"
	"testing"
)

func TestAFullRunContinuesAfterAViolationAndThenFails(t *testing.T) {
	violatedAt := func(name string, bad uint64) stage {
		return stage{name, 200, "replay %d", func() schedule {
			return func(seed uint64) (violation string, count func()) {
				if seed == bad {
					violation = "I1 violated"
				}
				return violation, func() {}
			}
		}}
	}
	var out strings.Builder
	code := fullRun{first: 10, percent: 50, workers: 2, stop: 10}.run(&out, []stage{violatedAt("a", 109), violatedAt("b", 110), violatedAt("skipped", 10)}, "^.$")
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"seed 109: I1 violated replay 109", "FAIL a 100 schedules from seed 10, 1 violations", "ok b 100 schedules from seed 10, 0 violations", "failed: a"} {
		if !strings.Contains(got, want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
	if code != 1 || strings.Contains(got, "skipped") {
		t.Errorf("the exit code is %d, want 1 after only the matching series:\n%s", code, &out)
	}
}

func TestAFullRunHasEverySeriesThatIsHashed(t *testing.T) {
	staged := map[string]bool{}
	for _, s := range allStages() {
		staged[s.name] = true
	}
	for _, s := range allSeries() {
		if !staged[s.name] {
			t.Errorf("a full run lacks %s", s.name)
		}
	}
}
