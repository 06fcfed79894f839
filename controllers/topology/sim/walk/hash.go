package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"

	"cnmsql.co/operator/controllers/topology/sim"
	"cnmsql.co/operator/controllers/topology/sim/groupsim"
)

// series is the schedules of one generator on one flavor.
type series struct {
	name string
	run  func(seed uint64, sets *sim.Sets, decisions io.Writer) (violation string)
}

func asyncSeries(name string, plan func(uint64) sim.Plan) series {
	return series{name, func(seed uint64, sets *sim.Sets, out io.Writer) string { return recordAsync(plan(seed), sets, out) }}
}

func groupSeries(name string, plan func(uint64) groupsim.Plan) series {
	return series{name, func(seed uint64, _ *sim.Sets, out io.Writer) string { return recordGroup(plan(seed), out) }}
}

func allSeries() []series {
	var all []series
	for _, g := range generators {
		all = append(all, asyncSeries(g.flag+"/mysql", drawnBy(g.draw, nil)),
			asyncSeries(g.flag+"/mariadb", func(seed uint64) sim.Plan { return g.draw(seed, nil).OnMariaDB() }))
	}
	return append(all, groupSeries("random/group", groupsim.Random), groupSeries("lasting/group", groupsim.Lasting),
		groupSeries("upgrading/group", groupsim.Upgrading))
}

// hashing compares the decisions of two builds. It has no time limit, so that its output depends only on the seeds.
type hashing struct {
	first              uint64
	schedules, workers int
	// each adds a line for each schedule. replay prints the decisions of the first seed instead.
	each, replay bool
}

// run handles the series whose names match a pattern, and returns the exit code.
func (h hashing) run(out io.Writer, pattern string) (code int) {
	match, err := regexp.Compile(pattern)
	if err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "reading -hash:", err)
		return 2
	}
	matching := slices.DeleteFunc(allSeries(), func(s series) bool { return !match.MatchString(s.name) })
	if len(matching) == 0 {
		_, _ = fmt.Fprintf(os.Stderr, "-hash %q matches no series: use a name such as random/mysql, or . for all\n", pattern)
		return 2
	}
	for _, s := range matching {
		if h.replay && s.run(h.first, &sim.Sets{}, out) != "" || !h.replay && h.print(out, s) > 0 {
			code = 1
		}
	}
	return code
}

// print writes the hash of a series, after a line for each violation.
func (h hashing) print(out io.Writer, s series) (violations int) {
	total := sha256.New()
	for _, o := range h.outcomes(s) {
		_, _ = total.Write(o.hash)
		if h.each {
			_, _ = fmt.Fprintf(out, "%s seed %d %.8x\n", s.name, o.seed, o.hash)
		}
		if o.violation != "" {
			violations++
			_, _ = fmt.Fprintf(out, "%s seed %d: %s\n", s.name, o.seed, o.violation)
		}
	}
	_, _ = fmt.Fprintf(out, "%s total %.8x, %d schedules, %d violations\n", s.name, total.Sum(nil), h.schedules, violations)
	return violations
}

type outcome struct {
	seed      uint64
	hash      []byte
	violation string
}

// outcomes runs the schedules concurrently, and returns them in the order of their seeds.
func (h hashing) outcomes(s series) []outcome {
	all := make([]outcome, max(h.schedules, 0))
	var taken atomic.Uint64
	var group sync.WaitGroup
	for range max(h.workers, 1) {
		group.Go(func() {
			sets := &sim.Sets{}
			for n := taken.Add(1) - 1; n < uint64(len(all)); n = taken.Add(1) - 1 {
				sum := sha256.New()
				violation := s.run(h.first+n, sets, sum)
				all[n] = outcome{h.first + n, sum.Sum(nil), violation}
			}
		})
	}
	group.Wait()
	return all
}
