package main

import (
	"strings"
	"testing"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/sim"
	"cnmsql.co/operator/controllers/topology/sim/groupsim"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/testing/tier"
)

func TestHashesRepeatWithAnyNumberOfWorkers(t *testing.T) {
	tier.Slow(t)
	for _, s := range allSeries() {
		var one, three strings.Builder
		hashing{first: 1, schedules: 6, workers: 1, each: true}.print(&one, s)
		hashing{first: 1, schedules: 6, workers: 3, each: true}.print(&three, s)
		if one.String() != three.String() {
			t.Errorf("one worker:\n%sthree workers:\n%s", &one, &three)
		}
	}
}

func TestAMutantChangesTheHashOfBothSimulators(t *testing.T) {
	hashes := func(change func(*plan.Decision)) (async, group string) {
		a, g := sim.Shipped(), groupsim.Shipped()
		a.Core = func(s snapshot.Snapshot) plan.Decision {
			d := decide.Run(s)
			change(&d)
			return d
		}
		g.Core = a.Core
		hash := func(s series) string { return string(hashing{first: 1, schedules: 1}.outcomes(s)[0].hash) }
		return hash(asyncSeries("", drawnBy(sim.Random, a))), hash(groupSeries("", func(seed uint64) groupsim.Plan {
			p := groupsim.Random(seed)
			p.Rules = g
			return p
		}))
	}
	async, group := hashes(func(*plan.Decision) {})
	for name, change := range map[string]func(*plan.Decision){
		"rule":    func(d *plan.Decision) { d.Rule += "." },
		"status":  func(d *plan.Decision) { d.Status.PhaseReason = "changed" },
		"event":   func(d *plan.Decision) { d.Events = append(d.Events, plan.Event{}) },
		"action":  func(d *plan.Decision) { d.Actions = append(d.Actions, plan.Action{Kind: plan.RecordFailover}) },
		"recheck": func(d *plan.Decision) { d.Recheck *= 2 },
	} {
		if a, g := hashes(change); a == async || g == group {
			t.Errorf("another %s changes the async hash: %t, the group hash: %t", name, a != async, g != group)
		}
	}
}
