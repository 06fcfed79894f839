package main

import "strings"

type outcome string

const (
	passed  outcome = "passed"
	failed  outcome = "FAILED"
	skipped outcome = "skipped"
)

// subject is a test, a whole package, or, if it is zero, the whole step.
type subject struct {
	Package string `json:"package,omitempty"`
	Test    string `json:"test,omitempty"`
}

func (s subject) String() string { return strings.TrimSpace(s.Package + " " + s.Test) }

// record is the result of a subject.
type record struct {
	subject
	Outcome outcome `json:"outcome"`
	Seconds float64 `json:"seconds,omitempty"`
	Reason  string  `json:"reason,omitempty"`
}

// results are the records of one step.
type results map[subject]record

func (r results) step() record { return r[subject{}] }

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
