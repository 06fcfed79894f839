package main

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/e2e/chaos/plan"
)

// hasApps reports whether the five applications run. Their rules are the promises of semi-sync.
func (o *options) hasApps() bool { return o.apps && !o.async && !o.group }

// fixedRounds are the rounds before the seed's: the scenarios, and then the stalls.
func (o *options) fixedRounds() []plan.Round {
	var rounds []plan.Round
	for _, f := range o.scenarios() {
		rounds = append(rounds, plan.Round{Faults: []plan.Fault{f}})
	}
	rounds = append(rounds, o.stallRounds()...)
	for n := range rounds {
		rounds[n].Number = n + 1
	}
	return rounds
}

// fit adapts a round to a Cluster of two. The faults of the second replica go to the only one, unless that has its own.
func (o *options) fit(r plan.Round) plan.Round {
	if o.instances != 2 {
		return r
	}
	taken := slices.ContainsFunc(r.Faults, func(f plan.Fault) bool { return f.Target == plan.First })
	r.Faults = slices.DeleteFunc(slices.Clone(r.Faults), func(f plan.Fault) bool { return taken && f.Target == plan.Second })
	for n, f := range r.Faults {
		if f.Target == plan.Second {
			r.Faults[n].Target = plan.First
		}
	}
	return r
}

// scenarios returns those of -only, or all in a run with the default faults. Heavy work has its own.
func (o *options) scenarios() []plan.Fault {
	switch {
	case len(o.selected) > 0 || !slices.Equal(o.kinds, o.defaultKinds()):
	case o.heavy:
		return plan.Crashes()
	case o.hasApps() && o.instances == 2:
		// Without the API server, a primary keeps its lease only while a replica confirms it.
		return slices.DeleteFunc(plan.Scenarios(), func(f plan.Fault) bool { return f.Kind == plan.APIAfterNode })
	case o.hasApps():
		return plan.Scenarios()
	}
	return o.selected
}

// selectScenarios reads the list of -only.
func (o *options) selectScenarios(list string) error {
	if list == "" {
		return nil
	}
	if !o.hasApps() {
		return fmt.Errorf("-only %s needs the five clients: remove -async, -mode and -clients=false", list)
	}
	all := plan.Scenarios()
	for name := range strings.SplitSeq(list, ",") {
		n := slices.IndexFunc(all, func(f plan.Fault) bool { return f.Kind == plan.Kind(name) })
		if n < 0 {
			return fmt.Errorf("unknown scenario %q; use one of %s", name, scenarioNames(all))
		}
		o.selected = append(o.selected, all[n])
	}
	o.duration, o.stalls = 0, false
	return nil
}

func scenarioNames(faults []plan.Fault) string {
	var kinds []plan.Kind
	for _, f := range faults {
		kinds = append(kinds, f.Kind)
	}
	return names(kinds)
}
