package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	api "cnmsql.co/operator/api/v1alpha1"
)

// stallTarget limits a way's median downtime to a multiple of another way's. The zero value is no target.
type stallTarget struct {
	limit    float64
	baseline string
	// withLease takes the baseline from the side of the same flavor that fences by the lease.
	withLease bool
}

var (
	plannedTarget = stallTarget{limit: 2, baseline: "switchover"}
	leaseTarget   = stallTarget{limit: 1.2, baseline: "node"}
	acksTarget    = stallTarget{limit: 3, baseline: "node"}
	restartTarget = stallTarget{limit: 4, baseline: "node", withLease: true}
)

// stallKey is a way's name in the results. It keeps apart the runs without -stalls, which have the machine to themselves.
func stallKey(way string) string { return "stalls/" + way }

// printStalls writes a row for each way and side.
func (t *table) printStalls(out io.Writer) {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	_, _ = fmt.Fprintln(w, "\nway\tside\tmedian / worst (runs)\twrites lost\tbaseline\tratio\tlimit\tresult")
	for _, way := range slices.Concat(stallWays...) {
		for _, s := range stallSides {
			if key := stallKey(way.name); s.has(way) {
				_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", way.name, s.name,
					figures(t.pauses[cell{key, throughService, s.name}]), losses(t.lost[cell{way: key, side: s.name}]), t.judgeStall(way, s))
			}
		}
	}
	_ = w.Flush()
	for _, line := range t.stealLines() {
		_, _ = fmt.Fprintln(out, line)
	}
}

// judgeStall returns the last four columns of a row.
func (t *table) judgeStall(way stallWay, s stallSide) string {
	const noRatio = "-\t-\t-\t"
	target, other := way.lease, s.name
	if s.fencing == api.FencingAcknowledgements {
		target = way.acks
	}
	if target.withLease {
		other = s.lease
	}
	hasFailed := func(way, side string) bool {
		return slices.ContainsFunc(t.of(stallKey(way), side), func(r record) bool { return r.Rejoin == failed })
	}
	ours, baseline := t.pauses[cell{stallKey(way.name), throughService, s.name}], t.pauses[cell{stallKey(target.baseline), throughService, other}]
	switch {
	case hasFailed(way.name, s.name):
		return noRatio + string(failed)
	case len(ours) == 0:
		return noRatio + "not measured"
	case target.limit == 0:
		return noRatio + "no target"
	case len(baseline) == 0 || hasFailed(target.baseline, other):
		return noRatio + "no baseline"
	}
	ratio := median(ours).Seconds() / median(baseline).Seconds()
	return fmt.Sprintf("%s, %s\t%.2f\t%.1f\t%s", target.baseline, other, ratio, target.limit, metOrMissed(ratio <= target.limit))
}
