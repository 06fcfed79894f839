package groupsim

import (
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // the live heap is small
	os.Exit(m.Run())
}

// mustHold runs a plan, and fails with its shortest story if it violates a check.
func mustHold(t *testing.T, p Plan) Result {
	t.Helper()
	r := Run(p)
	if r.Violation != nil {
		story, _ := Tell(Shrink(p))
		t.Fatalf("%s\n%s\n%s", p, r.Violation, story)
	}
	return r
}

func TestAPlanAlwaysRunsTheSameWay(t *testing.T) {
	for seed := range uint64(10) {
		a, _ := Tell(Random(seed))
		if b, _ := Tell(Random(seed)); a != b {
			t.Fatalf("seed %d produced two stories:\n%s\n%s", seed, a, b)
		}
	}
}

func TestANewClusterBootstrapsOnce(t *testing.T) {
	for instances := range int32(MaxInstances) {
		if r := mustHold(t, Plan{Config: Config{Instances: instances + 1}}); r.Bootstraps != 1 || r.Promotions != 1 || r.Helped != 0 {
			t.Errorf("%d instances: %+v", instances+1, r)
		}
	}
}

func TestNoSingleFaultLosesAWriteOrNeedsTheUser(t *testing.T) {
	outages := []FaultKind{KillTwo, KillAll, DeleteAll, PowerOffMost, PowerOffAll, Hibernate}
	for _, kind := range Kinds() {
		for a := range 2 {
			for _, length := range []time.Duration{2 * time.Second, time.Minute} {
				p := Plan{Config: Config{Instances: 3}, Faults: []Fault{{Kind: kind, At: time.Second, For: length, A: a}}}
				if r := mustHold(t, p); r.GivenUp > 0 || r.Excuse != "" || r.Helped > 0 && kind != WriteErrant {
					t.Errorf("%s%+v", p, r)
				} else if r.Bootstraps > 1 && !slices.Contains(outages, kind) {
					t.Errorf("%sthe group had a majority, and was restarted", p)
				}
			}
		}
	}
}

// The random schedules must reach the situations that the checks are for.
func TestRandomSchedulesHoldAndReachRecoveriesAndLosses(t *testing.T) {
	var total Totals
	for seed := range uint64(150) {
		p := Random(seed)
		if seed%4 == 3 {
			p = Upgrading(seed)
		}
		total.Add(p, mustHold(t, p))
	}
	if total.Sum.Execs == 0 || total.Sum.Recoveries == 0 || total.Sum.GivenUp == 0 || total.Helped == 0 || total.Excused > total.Schedules/10 {
		t.Error(&total)
	}
}

func TestALostMajorityWaitsForAValidRequest(t *testing.T) {
	outage := Fault{Kind: PowerOffMost, For: 3 * time.Minute}
	for kind, want := range map[FaultKind]int{Recover: 1, RecoverWrongly: 0} {
		for seed := range uint64(5) {
			p := Plan{Config: Config{Instances: 3}, Seed: seed, Faults: []Fault{outage, {Kind: kind, At: time.Minute, For: time.Minute}}}
			if r := mustHold(t, p); r.Recoveries != want || r.Bootstraps != 2 || r.Excuse != "" || want == 0 && r.GivenUp > 0 {
				t.Errorf("%s%+v", p, r)
			}
		}
	}
}

func TestALostStatusAfterARecoveryLosesNoWriteAndMixesNoHistories(t *testing.T) {
	for seed := range uint64(40) {
		at := 70*time.Second + time.Duration(seed)*1500*time.Millisecond
		p := Plan{Config: Config{Instances: 3}, Seed: seed, Faults: []Fault{
			{Kind: LagMember, A: 2, For: 5 * time.Second},
			{Kind: PowerOffMost, At: 4 * time.Second, For: 2 * time.Minute},
			{Kind: Recover, For: 70 * time.Second},
			{Kind: LoseStatus, At: at},
		}}
		if seed%2 == 0 {
			p.Faults = append(p.Faults, Fault{Kind: KillAll, At: at - time.Second})
		}
		if r := mustHold(t, p); r.Recoveries != 1 || r.Excuse != "" {
			t.Errorf("%s%+v", p, r)
		}
	}
}

func TestEveryMutantIsFound(t *testing.T) {
	for _, m := range Mutants {
		t.Run(m.Name, func(t *testing.T) {
			for seed := range uint64(200) {
				p := m.Plan(seed)
				if v := Run(p).Violation; v != nil && v.Check == m.Check {
					t.Logf("seed %d: %s", seed, v)
					p.Rules = nil
					mustHold(t, p)
					return
				}
			}
			t.Errorf("no schedule violates %s", m.Check)
		})
	}
}

func TestAStoryTellsTheFaultAndWhatFollows(t *testing.T) {
	story, _ := Tell(Plan{Config: Config{Instances: 3}, Faults: []Fault{{Kind: KillAll}}})
	_, after, _ := strings.Cut(story, "c1-1: "+string(KillAll))
	for _, want := range []string{"mysqld bootstraps a group", "view 2:3", "phase=Ready"} {
		if !strings.Contains(after, want) {
			t.Errorf("%q is missing after the fault:\n%s", want, story)
		}
	}
}

// The only instance that answers has errant transactions, and is killed while it starts the group.
func TestAnInterruptedBootstrapKeepsWhatItsTargetWroteAlone(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, AutoRejoinTries: 3, ExitStateAction: api.ExitAbortServer, AutoReinit: true}, Faults: []Fault{
		{Kind: Recover, For: 148964 * ms},
		{Kind: PowerOffMost, At: 3524 * ms, A: 1, For: 112242 * ms},
		{Kind: Recover, At: 31347 * ms, B: 1, For: 19909 * ms},
		{Kind: CutPair, At: 36206 * ms, For: 1278 * ms},
		{Kind: WriteErrant, At: 111008 * ms, B: 4, For: 2579 * ms},
		{Kind: KillAll, At: 119630 * ms, For: 7886 * ms},
	}}
	for p.Seed = range 80 {
		mustHold(t, p)
	}
}

func TestAJoinThatBreaksOffNeedsNoHelp(t *testing.T) {
	broken := 0
	for seed := range uint64(20) {
		p := Plan{Config: Config{Instances: 3}, Seed: seed, Faults: []Fault{{Kind: KillAll}, {Kind: KillServer, At: time.Second, For: time.Minute, During: DuringJoin}}}
		story, r := Tell(p)
		if r.Violation != nil || r.Helped > 0 || r.GivenUp > 0 || r.Excuse != "" {
			t.Fatalf("%+v\n%s", r, story)
		}
		broken += strings.Count(story, "dies with a vote")
	}
	if broken == 0 {
		t.Error("no join broke off")
	}
}
