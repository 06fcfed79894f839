package main

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/controllers/topology/sim"
	"cnmsql.co/operator/controllers/topology/sim/groupsim"
)

// The number of schedules in each series of a full run.
const (
	defaultSchedules   = 100_000
	generatorSchedules = 20_000
	groupSchedules     = 2_000
)

// stage is one series of a full run.
type stage struct {
	name      string
	schedules int
	// again is the format of the command that replays a seed.
	again  string
	worker func() schedule
}

// allStages returns every generator on each flavor, then those of groups.
func allStages() []stage {
	var all []stage
	add := func(name, variable string, schedules int, plan func(uint64) sim.Plan) {
		for _, flavor := range []string{"mysql", "mariadb"} {
			plan, again := onFlavor(flavor, plan, replayCommand+variable)
			all = append(all, stage{name + "/" + flavor, schedules, again, func() schedule { return asynchronous(plan, &sim.Totals{}) }})
		}
	}
	for n, g := range generators {
		schedules := generatorSchedules
		if n < defaultGenerators {
			schedules = defaultSchedules
		}
		add(g.flag, " "+strings.ToUpper(g.flag)+"=1", schedules, drawnBy(g.draw, nil))
	}
	addGroup := func(name, variable string, plan func(uint64) groupsim.Plan) {
		all = append(all, stage{name + "/group", groupSchedules, groupReplayCommand + variable, func() schedule { return grouped(plan, &groupsim.Totals{}) }})
	}
	addGroup("random", "", groupsim.Random)
	addGroup("lasting", " LASTING=1", groupsim.Lasting)
	addGroup("upgrading", " UPGRADING=1", groupsim.Upgrading)
	return all
}

// fullRun runs several series. It has no time limit, so that a pass means that every schedule ran.
type fullRun struct {
	first uint64
	// percent scales the number of schedules. stop is the number of violations that ends a series.
	percent       float64
	workers, stop int
}

// run runs the stages whose names match a pattern, and returns the exit code. It prints each violation, and a line for each
// stage.
func (f fullRun) run(out io.Writer, stages []stage, pattern string) int {
	match, err := regexp.Compile(pattern)
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "reading -all:", err)
		return 2
	}
	stages = slices.DeleteFunc(stages, func(s stage) bool { return !match.MatchString(s.name) })
	if len(stages) == 0 {
		_, _ = fmt.Fprintf(os.Stderr, "-all %q matches no series: use a name such as profile/mysql, or . for all\n", pattern)
		return 2
	}
	var failed []string
	for _, s := range stages {
		w := &walk{next: f.first, last: f.first + uint64(max(float64(s.schedules)*f.percent/100, 1)), stop: f.stop, again: s.again}
		took := w.runAll(out, f.workers, s.worker)
		verdict := "ok"
		if w.violations > 0 {
			verdict, failed = "FAIL", append(failed, s.name)
		}
		_, _ = fmt.Fprintf(out, "%-4s  %-20s %7d schedules from seed %d, %d violations, %s\n", verdict, s.name, w.done, f.first, w.violations, took.Round(time.Second))
	}
	if len(failed) > 0 {
		_, _ = fmt.Fprintln(out, "failed:", strings.Join(failed, " "))
		return 1
	}
	return 0
}
