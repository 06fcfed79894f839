package sim

import (
	"slices"
	"testing"
	"time"
)

// onBothFlavors runs a plan with several seeds, and fails with the story of a run that violates an invariant or that ok
// rejects. It returns in how many runs a replica lost an acknowledged transaction.
func onBothFlavors(t *testing.T, p Plan, seeds uint64, ok func(Result) bool) (forgot int) {
	t.Helper()
	sets := &Sets{}
	for _, p := range []Plan{p, p.OnMariaDB()} {
		for p.Seed = range seeds {
			r := Run(p, sets, nil)
			if r.Violation != nil || !ok(r) {
				story, _ := Tell(p)
				t.Fatalf("%+v\n%s", r, story)
			}
			if r.Flush.Forgot {
				forgot++
			}
		}
	}
	return forgot
}

func TestRandomSchedulesReachALostRelayLogAndViolateNothing(t *testing.T) {
	sets, total := &Sets{}, &Totals{}
	for seed := range uint64(schedules) {
		p := Flushing(seed, nil)
		if seed%2 == 1 {
			p = p.OnMariaDB()
		}
		r := Run(p, sets, nil)
		if r.Violation != nil {
			story, _ := Tell(Shrink(p))
			t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
		}
		total.Add(p, r)
	}
	if total.Forgot < schedules/3 || total.Elected < schedules/10 || total.TargetForgot == 0 || total.LetGo == 0 {
		t.Errorf("too few schedules reach the cases that matter:\n%s", total)
	}
}

func TestOneFaultLosesNothingWithTheBackgroundFlush(t *testing.T) {
	kinds := []FaultKind{KillServer, KillContainer, StopContainer, DeletePod, ForceDelete, CrashMachine, LoseMachine, PauseMachine, FillVolume, HangDisk}
	forgot := 0
	for _, cfg := range []Config{{Instances: 3, SemiSync: 1}, {Instances: 3, SemiSync: 1, Preferred: true}, {Instances: 2, SemiSync: 1, Preferred: true}} {
		for _, kind := range kinds {
			for a := range 2 {
				p := Plan{Config: cfg, Faults: withBacklog(Fault{Kind: kind, A: a, At: 5 * time.Second, For: 20 * time.Second})}
				forgot += onBothFlavors(t, p.InBackground(), 2, func(r Result) bool {
					return r.LetGo == 0 && !r.Excused && (!r.Flush.Forgot || kind == CrashMachine || kind == LoseMachine)
				})
			}
		}
	}
	if forgot == 0 {
		t.Error("no node crash dropped an acknowledged transaction")
	}
}

func TestPowerLossOfAllNodes(t *testing.T) {
	// The last fault does nothing, and keeps the primary's node down for three minutes.
	latePrimary := withBacklog(Fault{Kind: CrashMachine, At: powerLoss.At - time.Millisecond, For: 3 * time.Minute}, powerLoss, Fault{Kind: CancelAsked, At: 3 * time.Minute})
	resumes := func(r Result) bool { return r.Promotions == 0 && r.LetGo == 0 && !r.Excused }
	for name, tc := range map[string]struct {
		config Config
		faults []Fault
		ok     func(Result) bool
	}{
		"required waits for the primary":  {background, latePrimary, resumes},
		"preferred waits for the primary": {backgroundPreferred, latePrimary, resumes},
		"required blocks without it":      {background, outageWithoutPrimary, func(r Result) bool { return r.Promotions == 0 && r.Excused }},
		"preferred reports the loss after its wait": {backgroundPreferred, outageWithoutPrimary, func(r Result) bool {
			return r.Promotions == 1 && r.Took > bootWait && (r.LetGo > 0) == r.Flush.Elected
		}},
		"everyEvent does not need the primary": {Config{}, outageWithoutPrimary, func(r Result) bool { return r.Promotions == 1 && r.LetGo == 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			tc.config.Instances, tc.config.SemiSync = 3, 1
			if forgot := onBothFlavors(t, Plan{Config: tc.config, Faults: tc.faults}, 4, tc.ok); (forgot > 0) != tc.config.Background {
				t.Errorf("%d runs lost part of a relay log", forgot)
			}
		})
	}
}

func TestABackgroundScheduleIsWrittenAndRead(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: changedBeforeOutage(time.Second)}.InBackground()
	plans, err := Read(p.String())
	if err != nil || plans[0].Config != p.Config || !slices.Equal(plans[0].Faults, p.Faults) {
		t.Errorf("%v, %v", plans, err)
	}
}
