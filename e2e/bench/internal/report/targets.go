package report

import (
	"fmt"
	"slices"
)

const (
	// flatSlope is the steepest slope that counts as no growth. Lag is sampled in steps of 0.1 s.
	flatSlope = 0.02
	// enoughLoad is the share of the offered rate that a run must reach to count as a run at that rate.
	enoughLoad = 0.9
)

// target bounds a figure of the Cluster, or its ratio to the same figure of a baseline.
type target struct {
	measure Measure
	figure  figure
	// format prints the figure.
	format string
	// baseline and baselineSide are empty if the figure itself is bounded.
	baseline     Measure
	baselineSide Side
	atLeast      bool
	limit        float64
}

var targets = []target{
	{WriteOnly, rate, "%.0f/s", WriteOnly, Plain, true, 0.9},
	{ReadWrite, rate, "%.0f/s", ReadWrite, Plain, true, 0.9},
	{WriteOnly, rate, "%.0f/s", WriteOnly, PlainDurable, true, 0.95},
	{ReadWrite, rate, "%.0f/s", ReadWrite, PlainDurable, true, 0.95},
	{WriteOnly, rate, "%.0f/s", WriteOnly, PlainParallel, true, 0.95},
	{ReadWrite, rate, "%.0f/s", ReadWrite, PlainParallel, true, 0.95},
	{Lag, slope, "%+.3f s/s", "", "", false, flatSlope},
	{SwitchoverLoaded, gap, "%.2f s", Switchover, Ours, false, 1.5},
	{KillLoaded, gap, "%.2f s", Kill, Ours, false, 1.5},
	{SwitchoverBehind, gap, "%.2f s", Switchover, Ours, false, 2},
}

// durable reports whether the baseline is a side that only MariaDB has.
func (t target) durable() bool {
	return t.baselineSide == PlainDurable || t.baselineSide == PlainParallel
}

func (t target) applies(all Runs, s Setup) bool {
	return !t.durable() || slices.ContainsFunc(all, func(r Run) bool { return r.Setup == s && r.Side == t.baselineSide })
}

type outcome string

const (
	met         outcome = "met"
	missed      outcome = "missed"
	notMeasured outcome = "not measured"
	underloaded outcome = "load not reached"
)

// verdict compares the medians of a setup with a target.
type verdict struct {
	ours, baseline float64
	// value is what the limit applies to.
	value   float64
	outcome outcome
	// failed is the number of runs that are missing from the medians.
	failed int
}

func (t target) judge(all Runs, s Setup) verdict {
	cell, baselineCell := Cell{s, t.measure, Ours}, Cell{s, t.baseline, t.baselineSide}
	ours := all.in(cell)
	v := verdict{
		ours: ours.median(t.figure), baseline: all.in(baselineCell).median(t.figure), outcome: notMeasured,
		failed: len(all.Failed().filter(func(r Run) bool { return r.Cell == cell || r.Cell == baselineCell })),
	}
	if len(ours) == 0 || t.baseline != "" && v.baseline == 0 {
		return v
	}
	v.value = v.ours
	if t.baseline != "" {
		v.value /= v.baseline
	}
	switch {
	case t.atLeast && v.value < t.limit, !t.atLeast && v.value > t.limit:
		v.outcome = missed
	case ours.median(rate) < enoughLoad*ours.median(offered):
		v.outcome = underloaded
	default:
		v.outcome = met
	}
	return v
}

// row has the columns of the table of targets, from the measure on.
func (t target) row(v verdict) []string {
	ours, baseline, ratio, bound, result := "", "", "", fmt.Sprintf("<= %g", t.limit), string(v.outcome)
	if t.atLeast {
		bound = fmt.Sprintf(">= %g", t.limit)
	}
	if v.outcome != notMeasured {
		ours = fmt.Sprintf(t.format, v.ours)
		if t.baseline != "" {
			baseline, ratio = fmt.Sprintf(t.format, v.baseline), fmt.Sprintf("%.2f", v.value)
		}
	}
	if v.failed > 0 {
		result += fmt.Sprintf("; %d failed", v.failed)
	}
	name := string(t.measure)
	if t.durable() {
		name += " (" + string(t.baselineSide) + ")"
	}
	return []string{name, ours, baseline, ratio, bound, result}
}
