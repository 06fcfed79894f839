package sim

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAStalledManagerDoesNotStopASingleInstance(t *testing.T) {
	p := Plan{Config: Config{Instances: 1}, Faults: []Fault{{Kind: PauseManager, At: 9 * time.Second, For: 14 * time.Second}}}
	for p.Seed = range 10 {
		if story, r := Tell(p); r.Violation != nil || strings.Contains(story, "kills mysqld") || strings.Contains(story, "fences its server") {
			t.Fatalf("seed %d: %v\n%s", p.Seed, r.Violation, story)
		}
	}
}

func TestScalingUpAStalledSingleInstanceViolatesNothing(t *testing.T) {
	sets := &Sets{}
	kinds := slices.DeleteFunc(slices.Clone(Kinds), func(k FaultKind) bool {
		return slices.Contains([]FaultKind{CutInstances, CutOneWay, AskSwitchover, CancelAsked, LoseMachine, MakeReadOnly}, k)
	})
	for seed := range uint64(2 * schedules) {
		p := RandomOf(seed, nil, kinds)
		p.Config = Config{Instances: 1, grows: true, Drift: p.Config.Drift}
		p.Faults = append(p.Faults,
			Fault{Kind: PauseManager, At: 10 * time.Second, For: time.Duration(5+seed%37) * time.Second},
			Fault{Kind: ScaleUp, At: time.Duration(1+seed%29) * time.Second})
		if r := Run(p, sets, nil); r.Violation != nil {
			story, _ := Tell(p)
			t.Fatalf("seed %d: %v\n%s", seed, r.Violation, story)
		}
	}
}
