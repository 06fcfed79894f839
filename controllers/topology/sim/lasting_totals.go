package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// lastingTotals sums up the runs with a lasting fault.
type lastingTotals struct {
	kinds map[FaultKind]lastingCounts
}

// lastingCounts are the runs with one kind of lasting fault.
type lastingCounts struct {
	schedules, violated, excused int
	// pause is the longest that this fault alone stopped writes that then resumed, and seed is that schedule's.
	pause time.Duration
	seed  uint64
}

func (t *lastingTotals) add(p Plan, r Result) {
	kind := p.lasting()
	if kind == "" {
		return
	}
	if t.kinds == nil {
		t.kinds = map[FaultKind]lastingCounts{}
	}
	c := t.kinds[kind]
	c.schedules++
	switch {
	case r.Violation != nil:
		c.violated++
	case r.excuse != noExcuse:
		c.excused++
	case len(p.Faults) == 1 && r.pause > c.pause:
		c.pause, c.seed = r.pause, p.Seed
	}
	t.kinds[kind] = c
}

func (t *lastingTotals) String() string {
	if t.kinds == nil {
		return ""
	}
	var b strings.Builder
	b.WriteString("lasting faults: schedules, violations, excused stalls, longest pause as the only fault, its seed\n")
	for _, kind := range slices.Sorted(maps.Keys(t.kinds)) {
		c := t.kinds[kind]
		fmt.Fprintf(&b, "  %8d %6d %6d %4.0f s %8d  %s\n", c.schedules, c.violated, c.excused, c.pause.Seconds(), c.seed, kind)
	}
	return b.String()
}
