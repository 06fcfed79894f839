package sim

import (
	"strings"
	"testing"
	"time"
)

func TestWritesContinueInAnAPIServerOutageBesideADeadNode(t *testing.T) {
	for name, c := range map[string]struct {
		config Config
		after  time.Duration
		stops  bool
	}{
		"MySQL":                   {Config{Instances: 3, SemiSync: 1, Profile: true}, 90 * time.Second, false},
		"MariaDB":                 {Config{Instances: 3, SemiSync: 1, Profile: true, MariaDB: true}, 90 * time.Second, false},
		"the only replica":        {Config{Instances: 2}, 90 * time.Second, false},
		"within the first minute": {Config{Instances: 3, SemiSync: 1, Profile: true}, 30 * time.Second, true},
	} {
		for seed := range uint64(10) {
			at := c.after + time.Duration(seed)*500*time.Millisecond
			p := Plan{Config: c.config, Seed: seed, Faults: []Fault{
				{Kind: LoseMachine, A: c.config.Instances - 1, At: time.Second}, {Kind: APIOutage, At: at, For: 12 * time.Second},
			}}
			story, r := Tell(p)
			if stops := strings.Contains(story, "fences its server"); r.Violation != nil || stops != c.stops || !stops && r.pause > 2*time.Second {
				t.Fatalf("%s: self-fences %t, longest pause %s, %v\n%s", name, stops, r.pause, r.Violation, story)
			}
		}
	}
}

// The replica returns when the other instances reach only each other. To them, that is an API server outage.
func TestElectingASkippedReplicaAllowsTwoWriters(t *testing.T) {
	p := Plan{Config: Config{Instances: 3}, Faults: append(cutFromControlPlane(skippedBy, 2*time.Minute, 0, 1), awayForAMinute(2), until(3*time.Minute))}
	for a := range 2 {
		p.Faults = append(p.Faults, Fault{Kind: CutInstances, A: a, B: 2, At: skippedBy, For: 2 * time.Minute})
	}
	harmless(t, []Plan{p})
	p.Config.Rules = Shipped()
	electSkipped(p.Config.Rules)
	if story, r := Tell(p); r.Violation == nil || r.Violation.Invariant != "I1" {
		t.Errorf("%v\n%s", r.Violation, story)
	}
}

// The primary has not seen that c1-3 is back, and only c1-3 has acknowledged its last commits.
func TestASkippedReplicaThatHoldsTheMostWinsTheElection(t *testing.T) {
	for seed := range uint64(10) {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Seed: seed, Faults: []Fault{
			awayForAMinute(2),
			{Kind: StaleInstance, At: skippedBy, For: time.Minute},
			{Kind: CutInstances, B: 1, At: returnsAt + 10*time.Second, For: time.Minute},
			{Kind: LoseMachine, At: returnsAt + 20*time.Second},
		}}
		story, r := Tell(p)
		if r.Violation != nil || r.Excused || !strings.Contains(story, "c1-3 is the primary in generation 2") {
			t.Fatalf("excused %t, %v\n%s", r.Excused, r.Violation, story)
		}
	}
}

func TestReturningReplicasAndReadersViolateNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(40) {
		plans = append(plans, Returning(seed, nil), Reading(seed, nil), Reading(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}
