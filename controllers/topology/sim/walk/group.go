package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/sim/groupsim"
)

// groupReplayCommand is replayCommand for Group Replication.
const groupReplayCommand = "make sim MODE=groupReplication SEED=%d REPLAY=1"

// walkGroups runs or replays schedules of Group Replication, and returns the exit code.
func walkGroups(w *walk, mode, mutant string, replay bool, workers int) int {
	plan, err := groupPlans(mode, mutant)
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, err)
		return 2
	}
	if replay {
		return tellGroup(os.Stdout, plan(w.next))
	}
	w.again = groupReplayCommand
	if mutant != "" {
		w.again += fmt.Sprintf(" MUTANT=%q", mutant)
	}
	if chosen("lasting") {
		w.again += " LASTING=1"
	}
	if chosen("upgrading") {
		w.again += " UPGRADING=1"
	}
	total := &groupsim.Totals{}
	return w.run(os.Stdout, workers, total, func() schedule { return grouped(plan, total) })
}

// grouped runs the schedules of one worker.
func grouped(plan func(uint64) groupsim.Plan, total *groupsim.Totals) schedule {
	return func(seed uint64) (violation string, count func()) {
		p := plan(seed)
		r := groupsim.Run(p)
		if r.Violation != nil {
			violation = r.Violation.String()
		}
		return violation, func() { total.Add(p, r) }
	}
}

// chosen reports whether a generator that both modes have was chosen.
func chosen(generator string) bool { return flag.Lookup(generator).Value.String() == "true" }

// groupPlans checks the flags, and returns the plan of each seed.
func groupPlans(mode, mutant string) (plan func(uint64) groupsim.Plan, err error) {
	if mode != string(api.ReplicationGroup) {
		return nil, fmt.Errorf("unknown mode %q: use %s or %s", mode, api.ReplicationAsync, api.ReplicationGroup)
	}
	flag.Visit(func(f *flag.Flag) {
		if slices.Contains([]string{"pairs", "raising", "rolling", "file", "flavor"}, f.Name) && f.Value.String() != f.DefValue {
			err = fmt.Errorf("-%s=%s works only in the mode %s", f.Name, f.Value, api.ReplicationAsync)
		}
	})
	if mutant == "" && chosen("lasting") {
		return groupsim.Lasting, err
	}
	if mutant == "" && chosen("upgrading") {
		return groupsim.Upgrading, err
	}
	if err != nil || mutant == "" {
		return groupsim.Random, err
	}
	var names []string
	for _, m := range groupsim.Mutants {
		if m.Name == mutant {
			return m.Plan, nil
		}
		names = append(names, m.Name)
	}
	return nil, fmt.Errorf("unknown mutant %q: use one of %q", mutant, names)
}

// tellGroup replays a plan, and then a smaller one that fails the same check.
func tellGroup(out io.Writer, p groupsim.Plan) int {
	story, r := groupsim.Tell(p)
	_, _ = fmt.Fprint(out, story)
	if r.Violation == nil {
		_, _ = fmt.Fprintln(out, "no violation")
		return 0
	}
	if small := groupsim.Shrink(p); len(small.Faults) < len(p.Faults) {
		story, _ = groupsim.Tell(small)
		_, _ = fmt.Fprintf(out, "\nWith fewer faults:\n%s", story)
	}
	return 1
}
