package plan

import (
	"reflect"
	"slices"
	"testing"
)

func rounds(seed uint64, n int, kinds []Kind) []Round {
	p := New(seed, kinds)
	var out []Round
	for range n {
		out = append(out, p.Next())
	}
	return out
}

func TestASeedAlwaysGivesTheSameRounds(t *testing.T) {
	backwards := All()
	slices.Reverse(backwards)
	for seed := range uint64(50) {
		if a, b := rounds(seed, 30, All()), rounds(seed, 30, backwards); !reflect.DeepEqual(a, b) {
			t.Fatalf("seed %d:\n%v\n%v", seed, a, b)
		}
	}
	if reflect.DeepEqual(rounds(1, 5, All()), rounds(2, 5, All())) {
		t.Error("two seeds give the same rounds")
	}
}

// Published seeds depend on this sequence. If this test fails, the plan has changed and old seeds give other rounds.
func TestTheFirstRoundsOfSeedOneAreKnown(t *testing.T) {
	want := []string{
		"round 1: +0.0 s hang-manager of the primary for 9.7 s; +1.3 s kill-node of the second replica for 43.2 s",
		"round 2: +0.0 s cut-all of the primary for 39.8 s",
		"round 3: +0.0 s hang-operator for 13.4 s; +0.1 s hang-watchdog of the primary for 2.5 s",
		"round 4: +0.0 s cordon-node of the primary for 14.5 s; +6.5 s cut-peers of the primary for 4.4 s",
		"round 5: +0.0 s disk-full of the primary for 7.4 s",
	}
	for i, r := range rounds(1, len(want), Original()) {
		if r.String() != want[i] {
			t.Errorf("got  %s\nwant %s", r, want[i])
		}
	}
}

func TestEveryKindComesUpWithinADozenRoundsOrTwo(t *testing.T) {
	for seed := range uint64(100) {
		count := map[Kind]int{}
		for _, r := range rounds(seed, 25, All()) {
			for _, f := range r.Faults {
				count[f.Kind]++
			}
		}
		if len(count) < len(Kinds) {
			t.Errorf("seed %d: only %v", seed, count)
		}
	}
}

func TestFaultsOfARoundDoNotUndoEachOther(t *testing.T) {
	for seed := range uint64(200) {
		for _, r := range rounds(seed, 30, All()) {
			if len(r.Faults) < 1 || len(r.Faults) > 4 {
				t.Errorf("seed %d: %s", seed, r)
			}
			for i, f := range r.Faults {
				about := Kinds[f.Kind]
				if !slices.Contains(about.targets, f.Target) || f.For < about.shortest || f.For > about.longest || f.At < 0 {
					t.Errorf("seed %d: %s", seed, f)
				}
				for _, g := range r.Faults[:i] {
					if f.Target == g.Target && Kinds[f.Kind].area == "node" && Kinds[g.Kind].area == "node" {
						t.Errorf("seed %d: %s", seed, r)
					}
				}
			}
		}
	}
}

func TestAnOperatorIsDisturbedOnlyWhileThePrimaryMayChange(t *testing.T) {
	disturbed := 0
	for seed := range uint64(100) {
		for _, r := range rounds(seed, 20, All()) {
			if !slices.ContainsFunc(r.Faults, func(f Fault) bool { return Kinds[f.Kind].idle }) {
				continue
			}
			disturbed++
			if !slices.ContainsFunc(r.Faults, func(f Fault) bool {
				return f.Target == Primary || f.Kind == Switchover || f.Kind == SlowSwitchover || f.Kind == SwitchoverWithdraw
			}) {
				t.Errorf("seed %d: %s", seed, r)
			}
		}
	}
	if disturbed == 0 {
		t.Error("no operator was disturbed")
	}
}

func TestOneKindAloneMakesRoundsOfOneFault(t *testing.T) {
	for _, r := range rounds(7, 20, []Kind{KillServer}) {
		if len(r.Faults) != 1 || r.Faults[0].Kind != KillServer {
			t.Errorf("%s", r)
		}
	}
}
