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
	for _, faults := range [][]Fault{
		{
			{Kind: freezePod, At: 2356 * ms, For: 84696 * ms},
			{Kind: KillServer, At: 7757 * ms, For: 1958 * ms},
			{Kind: hangCommits, At: 10422 * ms, For: 1064 * ms},
			{Kind: CutMembers, At: 18792 * ms, A: 3, Lasts: true},
		},
		{
			{Kind: makeReadOnly, At: 1182 * ms, A: 3, Lasts: true},
			{Kind: CutMembers, At: 2295 * ms, Lasts: true},
			{Kind: hangServer, At: 2434 * ms, A: 3, For: 1968 * ms},
			{Kind: Restart, At: 2918 * ms, For: 18396 * ms},
		},
	} {
		for seed := range uint64(15) {
			p := Plan{Config: Config{Instances: 3, AutoRejoinTries: 3}, Faults: faults, Seed: seed}
			if r := mustHold(t, p); r.Resumed != 1 || r.Bootstraps > 2 {
				t.Errorf("%sresumed %d times after %d bootstraps, want once after at most 2", p, r.Resumed, r.Bootstraps)
			}
		}
	}
}

func TestALostStatusDoesNotStopAPrimaryThatTheOperatorCannotReach(t *testing.T) {
	mustHold(t, Lasting(11007179))
	for seed := range uint64(12) {
		// The other members may have elected the unreachable one, which then has no label.
		p := Plan{Config: Config{Instances: 3}, Seed: seed, Faults: []Fault{
			{Kind: CutOperator, A: int(seed % 3), At: time.Second, Lasts: true},
			{Kind: LoseStatus, At: 6 * time.Second},
		}}
		if seed >= 6 {
			p = Plan{Config: p.Config, Seed: seed, Faults: append(p.Faults, Fault{Kind: KillServer, At: 6 * time.Second})}
		}
		if r := mustHold(t, p); r.Resumed != 1 {
			t.Errorf("%swrites did not resume: %+v", p, r)
		}
	}
}
