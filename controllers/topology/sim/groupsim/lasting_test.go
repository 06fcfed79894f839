package groupsim

import (
	"testing"
	"time"
)

func TestWritesResumeWhileASingleFaultLasts(t *testing.T) {
	for _, kind := range lastingKinds {
		for a := range 2 {
			p := Plan{Config: Config{Instances: 3}, Faults: []Fault{{Kind: kind, A: a, Lasts: true}}}
			r := mustHold(t, p)
			if r.Resumed != 1 || r.Helped > 0 || r.Stall > 30*time.Second && kind != CutAPI {
				t.Errorf("%s%+v", p, r)
			}
		}
	}
}

func TestRandomLastingSchedulesHold(t *testing.T) {
	var total Totals
	for seed := range uint64(30) {
		total.Add(Lasting(seed), mustHold(t, Lasting(seed)))
	}
	if 2*total.Sum.Resumed < total.Schedules {
		t.Error(&total)
	}
}

func TestAPreferredPrimaryThatCannotReachOneMemberDoesNotFlap(t *testing.T) {
	for seed := range uint64(5) {
		mustHold(t, Plan{Config: Config{Instances: 4, Preferred: 2}, Seed: seed, Faults: []Fault{{Kind: CutPair, B: 2, Lasts: true}}})
	}
}

func TestARestartWhoseTargetLosesTheAPIServerIsReported(t *testing.T) {
	for seed := range uint64(3) {
		p := Plan{Config: Config{Instances: 3}, Seed: seed, Faults: []Fault{
			{Kind: KillAll},
			{Kind: PowerOff, A: 2, For: 40 * time.Second},
			{Kind: CutAPI, At: 35 * time.Second, Lasts: true},
		}}
		if r := mustHold(t, p); r.Blocked != 1 {
			t.Errorf("%s%+v", p, r)
		}
	}
}

func TestAGroupIsNotRestartedOnAnIsolatedInstance(t *testing.T) {
	for _, seed := range []uint64{163, 264, 1943} {
		if r := mustHold(t, Lasting(seed)); r.Resumed != 1 {
			t.Errorf("seed %d: %+v", seed, r)
		}
	}
}
