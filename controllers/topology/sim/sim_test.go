package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/testing/tier"
)

// schedules is the number of random schedules in each test that runs many.
const schedules = 270

func TestRandomSchedulesViolateNothing(t *testing.T) {
	sets := &Sets{}
	for name, plan := range map[string]func(uint64, *Rules) Plan{"any": Random, "with a lasting fault": Lasting, "with a raise": Raising, "with a revocation": Revoking, "with execs": Upgrading} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(schedules * 4 / 5) {
				p := plan(seed, nil)
				if seed%3 == 2 {
					p = p.OnMariaDB()
				}
				if r := Run(p, sets, nil); r.Violation != nil {
					story, _ := Tell(Shrink(p))
					t.Fatalf("seed %d: %s\n%s", seed, r.Violation, story)
				}
			}
		})
	}
}

func TestAPlanAlwaysRunsTheSameWay(t *testing.T) {
	for seed := range uint64(20) {
		a, _ := Tell(Random(seed, nil))
		b, _ := Tell(Random(seed, nil))
		if a != b {
			t.Fatalf("seed %d produced two stories:\n%s\n\n%s", seed, a, b)
		}
	}
}

// Breadth first: no fault, then each single fault on each instance at each point of a time grid that is finer than
// every shipped period.
func TestEverySingleFaultAtEveryMomentViolatesNothing(t *testing.T) {
	sets := &Sets{}
	n := 0
	for _, cfg := range []Config{{Instances: 2, SemiSync: 1, Rewind: true}, {Instances: 3, SemiSync: 1, Rewind: true}} {
		if r := Run(Plan{Config: cfg}, sets, nil); r.Violation != nil {
			t.Fatalf("without any fault: %s", r.Violation)
		}
		for _, kind := range append(slices.Clone(Kinds), TearDisk) {
			for a := range cfg.Instances {
				for _, length := range []time.Duration{time.Second, 25 * time.Second} {
					for at := 500 * time.Millisecond; at <= 5500*time.Millisecond; at += step {
						p := Plan{Config: cfg, Seed: 1, Faults: []Fault{{Kind: kind, A: a, B: a + 1, At: at, For: length}}}
						if n++; n%3 == 0 {
							p = p.OnMariaDB()
						}
						if r := Run(p, sets, nil); r.Violation != nil {
							story, _ := Tell(p)
							t.Fatalf("%s: %s\n%s", p.Faults[0], r.Violation, story)
						}
					}
				}
			}
		}
	}
	t.Logf("%d schedules", n)
}

// step is the spacing of the time grid.
const step = 1250 * time.Millisecond

// Running every pair of faults takes minutes (make sim PAIRS=1), so this test runs an evenly spread sample.
func TestPairsOfFaultsViolateNothing(t *testing.T) {
	tier.Slow(t)
	sets := &Sets{}
	n, ran := 0, 0
	for p := range Pairs() {
		if n++; n%pairsEvery != 0 {
			continue
		}
		if ran++; ran%3 == 0 {
			p = p.OnMariaDB()
		}
		if r := Run(p, sets, nil); r.Violation != nil {
			story, _ := Tell(p)
			t.Fatalf("%s and %s: %s\n%s", p.Faults[0], p.Faults[1], r.Violation, story)
		}
	}
	t.Logf("%d of %d pairs", ran, n)
}

// pairsEvery shares no factor with the sizes of the grids.
const pairsEvery = 157

func TestEveryMutantIsFound(t *testing.T) {
	tier.Slow(t)
	found, finds := map[string]bool{}, 0
	for _, m := range Mutants {
		t.Run(m.Name, func(t *testing.T) {
			sets := &Sets{}
			for seed := range uint64(killWithin) {
				p := m.Plan(m.from + seed)
				r := Run(p, sets, nil)
				if r.Violation == nil || strings.HasPrefix(r.Violation.Invariant, "C") && r.Violation.Invariant != m.contract {
					continue
				}
				p.Config.Rules = nil
				if Run(p, sets, nil).Violation == nil {
					found[r.Violation.Invariant] = true
					finds++
					t.Logf("found in schedule %d: %s", m.from+seed+1, r.Violation)
					return
				}
			}
			t.Errorf("%d schedules did not find that the guard is missing: %s", killWithin, m.Name)
		})
	}
	if finds < len(Mutants) {
		return // not all mutants ran
	}
	// A check that never fails would let everything pass.
	for _, invariant := range []string{"I1", "I2", "I3", "I4", "I5", "I6", "I7", "A1", "F1", "F2", "L1", "L5", "L6", "M1", "M2", "N1", "N2", "N3", "N4", "R1", "R2", "R3", "R4", "S1", "S2", "S3", "S4", "S5", "S6", "V1", "W1", "W2", "X1", "C1", "C2", "C3", "C4", "C5", "C6", "C7"} {
		if !found[invariant] {
			t.Errorf("no mutant violates %s", invariant)
		}
	}
}

// killWithin is the number of schedules within which each mutant must be found.
const killWithin = 5000

func TestAStoryIsNumberedAndNamesTimeAndActor(t *testing.T) {
	story, r := Tell(Plan{Config: Config{Instances: 3, SemiSync: 1}, Seed: 7, Faults: []Fault{{Kind: KillServer, At: time.Second}}})
	if r.Violation != nil {
		t.Fatal(r.Violation)
	}
	var number int
	var at float64
	var who string
	lines := 0
	for line := range strings.Lines(story) {
		if n, _ := fmt.Sscanf(line, "%d %fs %s", &number, &at, &who); n == 3 {
			if lines++; number != lines {
				t.Fatalf("line %d has the number %d: %s", lines, number, line)
			}
		}
	}
	if lines < 20 {
		t.Errorf("only %d lines:\n%s", lines, story)
	}
}

func TestHandledAcceptLossAnnotationIsRemoved(t *testing.T) {
	const asked = "c1-9="
	w := newWorld(Config{Instances: 2}, rand.New(rand.NewPCG(1, 1)), &Sets{}, nil)
	w.api.annotate(map[string]*string{api.AnnotationAcceptLoss: new(asked)})
	if w.api.clearAnnotation(api.AnnotationAcceptLoss, "c1-2=") {
		t.Error("another one was taken away")
	}
	for w.step(20 * time.Second) {
	}
	if left, there := w.api.cluster.c.Annotations[api.AnnotationAcceptLoss]; there {
		t.Errorf("%q is still there", left)
	}
}

func TestUnmodelledActionPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("it counted as done")
		}
	}()
	w := newWorld(Config{Instances: 2}, rand.New(rand.NewPCG(1, 1)), &Sets{}, nil)
	w.op.do(plan.Action{Kind: "something new"}, func(error) {})
}

// A single instance resumes after every fault that leaves its data, both with a renewed lease and with one that it
// keeps without renewals.
func TestASingleInstanceResumesWithAndWithoutRenewals(t *testing.T) {
	sets := &Sets{}
	kinds := slices.DeleteFunc(slices.Clone(Kinds), func(k FaultKind) bool {
		return slices.Contains([]FaultKind{CutInstances, CutOneWay, AskSwitchover, CancelAsked, LoseMachine, MakeReadOnly}, k)
	})
	for seed := range uint64(2 * schedules) {
		p := RandomOf(seed, nil, kinds)
		p.Config = Config{Instances: 1, Kept: seed%2 == 0, Drift: p.Config.Drift}
		if r := Run(p, sets, nil); r.Violation != nil || r.Promotions > 0 {
			story, _ := Tell(p)
			t.Fatalf("seed %d, kept %t: %d promotions, %v\n%s", seed, p.Config.Kept, r.Promotions, r.Violation, story)
		}
	}
}

// The user requests a switchover when the lease has not been renewed for almost its whole duration. The result must be
// exactly one change of primary, and not a failover. Nothing is lost, even without semi-sync and with a target that
// lags.
func TestASwitchoverWithAnOldLeaseIsOneChange(t *testing.T) {
	askedAt := func(at time.Duration, more ...Fault) []Fault {
		return append(more, Fault{Kind: CutAPI, A: 0, At: time.Second, For: at - time.Second}, Fault{Kind: AskSwitchover, A: 1, At: at})
	}
	slow := Fault{Kind: SlowReceiver, A: 1, At: time.Second, For: 30 * time.Second}
	sets := &Sets{}
	for _, p := range []Plan{
		{Config: Config{Instances: 3, SemiSync: 1}, Faults: askedAt(15 * time.Second)},
		{Config: Config{Instances: 3, Lossless: true}, Faults: askedAt(15*time.Second, slow)},
		// The handoff waits for the renewal in flight, and the target catches up meanwhile. Here that renewal is about
		// to time out.
		{Config: Config{Instances: 3, Lossless: true}, Faults: askedAt(13500*time.Millisecond, slow)},
	} {
		for p.Seed = range 20 {
			switchover, failover := false, false
			r := Run(p, sets, func(_ time.Duration, _, what string) {
				switchover = switchover || strings.Contains(what, "transition=switchover")
				failover = failover || strings.Contains(what, "transition=failover")
			})
			if r.Violation != nil || r.Promotions != 1 || !switchover || failover {
				story, _ := Tell(p)
				t.Fatalf("%d changes of primary, a switchover %v, a failover %v, %v\n%s", r.Promotions, switchover, failover, r.Violation, story)
			}
		}
	}
}
