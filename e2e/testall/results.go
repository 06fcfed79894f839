package main

import (
	"maps"
	"slices"
	"strings"
)

type outcome string

const (
	passed     outcome = "passed"
	failed     outcome = "FAILED"
	skipped    outcome = "skipped"
	incomplete outcome = "incomplete" // a step that is running, was interrupted, or has something to repeat
	discarded  outcome = "discarded"  // cancels the earlier results of its subject
)

// subject is a test, a whole package, or, if it is zero, the whole step.
type subject struct {
	Package string `json:"package,omitempty"`
	Test    string `json:"test,omitempty"`
}

func (s subject) String() string { return strings.TrimSpace(s.Package + " " + s.Test) }

func (s subject) pkg() subject { return subject{Package: s.Package} }

func (s subject) topLevel() subject {
	s.Test, _, _ = strings.Cut(s.Test, "/")
	return s
}

func (s subject) contains(other subject) bool {
	return s == subject{} || s == other.pkg() || s == other.topLevel()
}

// record is a line of a step's journal.
type record struct {
	subject
	Outcome outcome `json:"outcome"`
	Commit  string  `json:"commit"`
	Seconds float64 `json:"seconds,omitempty"`
	Reason  string  `json:"reason,omitempty"`
}

// results are the records of one step that still count.
type results map[subject]record

func (r results) step() record { return r[subject{}] }

func (r results) apply(next record) {
	switch next.Outcome {
	case discarded:
		maps.DeleteFunc(r, func(s subject, _ record) bool { return next.contains(s) })
		delete(r, next.pkg())
		if len(r) > 0 {
			r[subject{}] = record{Outcome: incomplete}
		}
	case incomplete: // The step starts, and replaces whatever has not passed.
		if r.count(passed) == 0 {
			clear(r) // a package also passes if all its tests skip
		}
		maps.DeleteFunc(r, func(s subject, _ record) bool {
			return r[s.pkg()].Outcome != passed && r[s.topLevel()].Outcome != passed
		})
		r[subject{}] = next
	default:
		r[next.subject] = next
	}
}

// passedTests returns the top-level tests of a package that need not run again.
func (r results) passedTests(pkg string) (tests []string) {
	for s, rec := range r {
		if s.Package == pkg && s.Test != "" && s == s.topLevel() && rec.Outcome == passed {
			tests = append(tests, s.Test)
		}
	}
	return tests
}

// count counts tests. It omits those with subtests, because such a test passes even if all of them skip.
func (r results) count(o outcome) (n int) {
	parents := map[subject]bool{}
	for s, rec := range r {
		for i, c := range s.Test {
			if c == '/' && (o == passed || rec.Outcome == o) {
				parents[subject{s.Package, s.Test[:i]}] = true
			}
		}
	}
	for s, rec := range r {
		if s.Test != "" && !parents[s] && rec.Outcome == o {
			n++
		}
	}
	return n
}

func (r results) commits() []string {
	found := map[string]bool{}
	for _, rec := range r {
		if rec.Outcome != incomplete {
			found[rec.Commit] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}
