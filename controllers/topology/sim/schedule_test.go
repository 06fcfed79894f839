package sim

import (
	"strings"
	"testing"
)

// Each random schedule is written, read and replayed to the same story, and so is the story itself.
func TestAWrittenScheduleReplaysToTheSameStory(t *testing.T) {
	for seed := range uint64(60) {
		for _, p := range []Plan{Random(seed, nil), []func(uint64, *Rules) Plan{Lasting, Lasting, Listing, Following}[seed%4](seed, nil)} {
			story, _ := Tell(p)
			for _, text := range []string{p.String(), "# found by chance\n\n" + story} {
				plans, err := Read(text)
				if err != nil || len(plans) != 1 {
					t.Fatalf("%d schedules, %v:\n%s", len(plans), err, text)
				}
				if again, _ := Tell(plans[0]); again != story {
					t.Fatalf("it was\n%s\nand is\n%s", story, again)
				}
			}
		}
	}
}

func TestAScheduleOfSeveralSeeds(t *testing.T) {
	plans, err := Read("2 instances, semi-sync 0, lease not renewed, failover delay 3 s, seeds 7 to 9\n1s c1-2: two instances do not reach each other (c1-1), for good")
	if err != nil || len(plans) != 3 || plans[2].Seed != 9 || plans[2].Faults[0] != (Fault{At: 1e9, For: ForGood, Kind: CutInstances, A: 1}) {
		t.Errorf("%v, %v", plans, err)
	}
}

func TestInvalidScheduleIsRejected(t *testing.T) {
	const head = "3 instances, semi-sync 1, seed 1\n"
	for text, why := range map[string]string{
		"":                                                              "there is no schedule",
		"3 instances, semi-sync 1":                                      "line 1: ",
		"3 instances, semisync 1, seed 1":                               "is understood as",
		"9 instances, semi-sync 1, seed 1":                              "1 to 5 instances",
		"0 instances, semi-sync 1, seed 1":                              "1 to 5 instances",
		"3 instances, semi-sync 1, seed x":                              `reading "seed x"`,
		head + "1s c1-1: it rains, for 2s":                              `line 2: there is no fault "it rains"`,
		head + "soon c1-1: it rains, for 2s":                            "reading when",
		head + "1s c1-1: mysqld is killed":                              "for how long",
		head + "1s c1-4: mysqld is killed, for 1s":                      "which of the 3 instances",
		head + "1s c1-1: two instances do not reach each other, for 1s": "which of the 3 instances",
		head + "\n# two\n1s c1-1: two instances do not reach each other (x), for 1s": "line 4: ",
	} {
		if _, err := Read(text); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v, want %q", text, err, why)
		}
	}
}
