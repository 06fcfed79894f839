package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// phase is when a step runs, relative to the lab.
type phase int

const (
	noLab    phase = iota // runs before the lab starts
	inLab                 // shares one lab with the other steps of this phase
	afterLab              // must not overlap with the lab's steps
)

type step struct {
	name  string
	make  string // the target and its variables
	phase phase
	plain bool // has no Go tests, so its exit code is its result
	// only and except are patterns of top-level tests. Without only, all tests of the target run.
	only, except []string
}

type plan []step

func (p plan) in(ph phase) plan {
	return slices.DeleteFunc(slices.Clone(p), func(s step) bool { return s.phase != ph })
}

// testFlags returns the flags of go test that select the step's tests.
func (s step) testFlags() (flags []string) {
	if len(s.only) > 0 {
		flags = append(flags, "-run=^("+strings.Join(s.only, "|")+")$")
	}
	if len(s.except) > 0 {
		flags = append(flags, "-skip=^("+strings.Join(s.except, "|")+")$")
	}
	return flags
}

// A suite is the gate or a slice.
type suite struct {
	name  string
	steps plan
}

func (s suite) String() string {
	text := s.name
	for _, st := range s.steps {
		text += fmt.Sprintf("\n  %-24s make %s", st.name, st.make)
	}
	return text
}

// choices are what differs between two runs of a suite.
type choices struct {
	seed uint64
	// tests are the lab tests of what has changed, separated by spaces.
	tests string
}

// flags returns the arguments that pass the choices to another process of this program.
func (c choices) flags() []string {
	return []string{"-seed", strconv.FormatUint(c.seed, 10), "-tests", c.tests}
}

// seedAt returns a first seed that leaves each minute a million seeds of its own.
func seedAt(now time.Time) uint64 {
	return uint64(max(now.Unix(), 0)) / 60 * 1_000_000
}

// choose returns the suite of a name. Without one it returns the slice of the day, so that daily runs take all in turn.
// The first suite is the gate.
func choose(suites []suite, name string, now time.Time) (suite, error) {
	if name == "" {
		day := int(now.Unix() / int64(24*time.Hour/time.Second))
		return suites[1+day%(len(suites)-1)], nil
	}
	var names []string
	for _, s := range suites {
		if names = append(names, s.name); s.name == name {
			return s, nil
		}
	}
	return suite{}, fmt.Errorf("there is no slice %q: choose one of %s", name, strings.Join(names[1:], " "))
}

// stepNamed returns a suite's step. Any other name is that of a layer of make test, which runs all its tests.
func stepNamed(suites []suite, name string) step {
	for _, s := range suites {
		if n := slices.IndexFunc(s.steps, func(st step) bool { return st.name == name }); n >= 0 {
			return s.steps[n]
		}
	}
	return step{name: name}
}
