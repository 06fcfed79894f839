package sim

import (
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/internal/testing/tier"
)

// hibernation is a plan that switches over to the second instance, and then hibernates the Cluster for a while.
func hibernation(semiSync int, during ...Fault) Plan {
	return Plan{
		Config: Config{Instances: 3, SemiSync: semiSync},
		Faults: append([]Fault{{Kind: AskSwitchover, A: 1, At: time.Second}, {Kind: Hibernate, At: 6 * time.Second, For: 25 * time.Second}}, during...),
	}
}

// No fault that stops processes before, during or after hibernation changes the primary.
func TestAHibernatedClusterWakesWithTheSamePrimary(t *testing.T) {
	sets := &Sets{}
	for _, semiSync := range []int{0, 1} {
		for _, kind := range []FaultKind{CancelAsked, KillOperator, PauseOperator, StaleOperator, KillServer, KillContainer, CrashMachine, DeletePod, ForceDelete} {
			for at := 7 * time.Second; at < 30*time.Second; at += 2900 * time.Millisecond {
				for a := range 3 {
					p := hibernation(semiSync, Fault{Kind: kind, A: a, At: at, For: 3 * time.Second})
					r := Run(p, sets, nil)
					if r.Violation != nil || r.Promotions != 1 {
						story, _ := Tell(p)
						t.Fatalf("%d promotions, %v\n%s", r.Promotions, r.Violation, story)
					}
				}
			}
		}
	}
	if story, _ := Tell(hibernation(1)); strings.Count(story, "the Pod is gone") != 3 {
		t.Errorf("not every instance was stopped:\n%s", story)
	}
}

// With any other fault at any time, there is at most one writer and no acknowledged commit is lost.
func TestAnyFaultAroundAHibernationViolatesNothing(t *testing.T) {
	tier.Slow(t)
	sets := &Sets{}
	for _, kind := range Kinds {
		if kind == LoseMachine {
			continue
		}
		for at := 5 * time.Second; at < 34*time.Second; at += 2300 * time.Millisecond {
			p := hibernation(1, Fault{Kind: kind, A: 1, B: 2, At: at, For: 10 * time.Second})
			p.Seed = uint64(at)
			if r := Run(p, sets, nil); r.Violation != nil {
				story, _ := Tell(p)
				t.Fatalf("%s\n%s", r.Violation, story)
			}
		}
	}
}
