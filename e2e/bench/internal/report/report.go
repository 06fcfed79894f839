// Package report turns the measurements of make bench-load and bench-startup into tables, verdicts and a chart. It does
// no I/O of its own.
package report

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Measure is what was measured.
type Measure string

// The measures.
const (
	WriteOnly        Measure = "oltp_write_only"
	ReadWrite        Measure = "oltp_read_write"
	Lag              Measure = "lag under load"
	Switchover       Measure = "switchover"
	SwitchoverLoaded Measure = "switchover under load"
	SwitchoverBehind Measure = "switchover to a lagging replica"
	Kill             Measure = "kill"
	KillLoaded       Measure = "kill under load"
)

// Side is the servers that were measured.
type Side string

// The sides.
const (
	Ours       Side = "cnmsql"
	EveryEvent Side = "cnmsql, everyEvent"
	Plain      Side = "plain"
	// PlainDurable is plain MariaDB with a Cluster's guarantees. PlainParallel also has its applier workers.
	PlainDurable  Side = "plain, durable"
	PlainParallel Side = "plain, parallel"
)

var sides = []Side{Ours, Plain, PlainDurable, PlainParallel, EveryEvent}

// Setup is a server image on a disk.
type Setup struct {
	Image string `json:"image"`
	Disk  string `json:"disk"`
}

func (s Setup) String() string { return s.Image + ", " + s.Disk }

// Cell identifies the repeats of one measurement.
type Cell struct {
	Setup
	Measure Measure `json:"measure"`
	Side    Side    `json:"side"`
}

// Run is one measurement. Fields that do not apply to its measure are zero.
type Run struct {
	Cell
	// Rate is sysbench's commits a second, and Offered the rate that it was limited to.
	Rate    float64       `json:"rate,omitempty"`
	Offered float64       `json:"offered,omitempty"`
	P95     time.Duration `json:"p95,omitempty"`
	// Drain is how long the replicas needed to catch up after the run.
	Drain time.Duration `json:"drain,omitempty"`
	// Slope is the growth of the slower replica's lag, in seconds a second.
	Slope    float64       `json:"slope,omitempty"`
	WorstLag time.Duration `json:"worstLag,omitempty"`
	// Gap is the longest time without an acknowledged write.
	Gap time.Duration `json:"gap,omitempty"`
	// Steal is the share of the host's CPU time that the hypervisor took.
	Steal float64 `json:"steal"`
	Note  string  `json:"note,omitempty"`
	// Failure is set if the run has no figures.
	Failure string `json:"failure,omitempty"`
}

func (r Run) String() string {
	name := fmt.Sprintf("%s, %s, %s: ", r.Setup, r.Measure, r.Side)
	if r.Failure != "" {
		return name + "FAILED: " + r.Failure
	}
	var figures []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			figures = append(figures, fmt.Sprintf(format, args...))
		}
	}
	add(r.Gap > 0, "write gap %.2f s", r.Gap.Seconds())
	add(r.Measure == Lag, "slope %+.3f s/s, worst lag %.1f s", r.Slope, r.WorstLag.Seconds())
	add(r.Rate > 0, "%.0f commits/s", r.Rate)
	add(r.Offered > 0, "%.0f offered", r.Offered)
	add(r.P95 > 0, "95th percentile %.1f ms", p95(r))
	add(r.Drain > 0, "drained in %.1f s", r.Drain.Seconds())
	add(true, "steal %.0f%%", steal(r))
	add(r.Note != "", "%s", r.Note)
	return name + strings.Join(figures, ", ")
}

// Runs are measurements in the order in which they were taken.
type Runs []Run

// Peak is the median rate of the Cluster in oltp_write_only, or 0 if that was not measured.
func (all Runs) Peak(s Setup) float64 { return all.in(Cell{s, WriteOnly, Ours}).median(rate) }

// Failed returns the runs without figures.
func (all Runs) Failed() Runs { return all.filter(func(r Run) bool { return r.Failure != "" }) }

// in returns the successful runs of a cell.
func (all Runs) in(c Cell) Runs {
	return all.filter(func(r Run) bool { return r.Cell == c && r.Failure == "" })
}

func (all Runs) filter(keep func(Run) bool) Runs {
	return slices.DeleteFunc(slices.Clone(all), func(r Run) bool { return !keep(r) })
}

func (all Runs) setups() (setups []Setup) {
	for _, r := range all {
		if !slices.Contains(setups, r.Setup) {
			setups = append(setups, r.Setup)
		}
	}
	return setups
}

// figure selects one number of a run.
type figure func(Run) float64

func rate(r Run) float64     { return r.Rate }
func offered(r Run) float64  { return r.Offered }
func p95(r Run) float64      { return r.P95.Seconds() * 1000 }
func drain(r Run) float64    { return r.Drain.Seconds() }
func slope(r Run) float64    { return r.Slope }
func worstLag(r Run) float64 { return r.WorstLag.Seconds() }
func gap(r Run) float64      { return r.Gap.Seconds() }
func steal(r Run) float64    { return r.Steal * 100 }

func (all Runs) values(f figure) []float64 {
	values := make([]float64, len(all))
	for i, r := range all {
		values[i] = f(r)
	}
	return values
}

func (all Runs) median(f figure) float64 { return median(all.values(f)) }

// highest needs at least one run.
func (all Runs) highest(f figure) float64 { return slices.Max(all.values(f)) }
