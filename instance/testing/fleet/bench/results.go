package main

import (
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	mebibyte = 1 << 20
	// projected is the size of the fleet that must fit the operator's default memory limit.
	projected = 1000
)

// ratioLimits are the targets for the last failover of a lost node, relative to a single one.
var ratioLimits = map[api.FencingMethod]float64{api.FencingAcknowledgements: 3, api.FencingLease: 2}

// results are what a run has measured so far.
type results struct {
	costs  []cost
	faults *faults
	// note explains a fleet that is smaller than requested.
	note string
	// memoryLimit is that of the operator's Deployment, in bytes.
	memoryLimit float64
}

// target is a figure and its upper limit.
type target struct {
	name         string
	value, limit float64
}

func (c cost) row() string {
	return fmt.Sprintf("| %d | %.0f | %.0f | %.0f | %.0f | %.1f | %.0f | %.0f, %.1f |", c.clusters,
		c.rss/mebibyte, c.peak/mebibyte, c.live/mebibyte, c.cores*1000, c.requests, c.startUp.Seconds(), c.busy*100, c.steal*100)
}

// String returns Markdown tables.
func (r results) String() string {
	var b strings.Builder
	b.WriteString("\n| Clusters | RSS, MiB | Peak RSS, MiB | Live memory, MiB | CPU, millicores | API requests/s | Start-up, s | Host busy, steal, % |\n")
	b.WriteString(strings.Repeat("| --- ", 8) + "|\n")
	for _, c := range r.costs {
		fmt.Fprintln(&b, c.row())
	}
	if r.note != "" {
		fmt.Fprintf(&b, "\n%s\n", r.note)
	}
	if f := r.faults; f != nil {
		fmt.Fprintf(&b, "\n| Fencing | One primary, s | Last of %d, s | One beside %d hung Clusters, s |\n| --- | --- | --- | --- |\n", f.primaries, f.hung)
		for n, fencing := range f.fencings {
			besideHung := "not run"
			if f.hung > 0 {
				besideHung = fmt.Sprintf("%.1f", f.besideHung[n].Seconds())
			}
			fmt.Fprintf(&b, "| `%s` | %.1f | %.1f | %s |\n", fencing, f.single[n].Seconds(), f.node[n].Seconds(), besideHung)
		}
		fmt.Fprintf(&b, "\nPeak RSS with these faults: %.0f MiB\n", f.peak/mebibyte)
	}
	b.WriteString("\n| Measure | Result | Target |\n| --- | --- | --- |\n")
	for _, t := range r.targets() {
		verdict := ""
		if t.value > t.limit {
			verdict = ", missed"
		}
		fmt.Fprintf(&b, "| %s | %.3g%s | %g |\n", t.name, t.value, verdict, t.limit)
	}
	return b.String()
}

// targets compares the two largest fleets, in which fixed costs matter least.
func (r results) targets() (all []target) {
	if n := len(r.costs); n > 1 {
		small, large := r.costs[n-2], r.costs[n-1]
		perCluster := (large.rss - small.rss) / float64(large.clusters-small.clusters)
		growth := float64(large.clusters) / float64(small.clusters)
		all = []target{
			{"RSS projected for 1,000 Clusters, MiB", (large.rss + perCluster*float64(projected-large.clusters)) / mebibyte, r.memoryLimit / mebibyte},
			{"Growth of CPU / growth of the fleet", large.cores / small.cores / growth, 1},
			{"Growth of API requests / growth of the fleet", large.requests / small.requests / growth, 1},
		}
	}
	if f := r.faults; f != nil {
		for n, fencing := range f.fencings {
			all = append(all, target{fmt.Sprintf("Last of %d failovers / one, `%s`", f.primaries, fencing), f.node[n].Seconds() / f.single[n].Seconds(), ratioLimits[fencing]})
		}
	}
	return all
}
