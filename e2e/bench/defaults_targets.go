package main

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// The targets of the smallest manifest.
const (
	downtimeOfProfile = 1.2
	rateOfProfile     = 0.95
	replicaNodeLimit  = 5 * time.Second
	rolloutLimit      = time.Second
)

// printDefaults writes the table of the targets of -defaults. It leaves out what was not measured.
func (t *table) printDefaults(out io.Writer, flavors []string) {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	_, _ = fmt.Fprintln(w, "\nmedian / worst (runs)\tsmallest\tprofile\tratio\ttarget\tresult")
	for _, f := range flavors {
		for _, way := range []string{"switchover", "kill"} {
			ours, profile := t.pauses[cell{way, throughService, f + smallestOfThree}], t.pauses[cell{way, throughService, f + profileOfThree}]
			if len(ours) > 0 && len(profile) > 0 {
				r := median(ours).Seconds() / median(profile).Seconds()
				_, _ = fmt.Fprintf(w, "%s, %s\t%s\t%s\t%.2f\tat most %.2f\t%s\n", f, way, figures(ours), figures(profile), r,
					downtimeOfProfile, metOrMissed(r <= downtimeOfProfile))
			}
		}
		if ours, profile := t.rates(f+smallestOfThree), t.rates(f+profileOfThree); len(ours) > 0 && len(profile) > 0 {
			r := median(ours) / median(profile)
			_, _ = fmt.Fprintf(w, "%s, commits a second\t%.0f (%d)\t%.0f (%d)\t%.2f\tat least %.2f\t%s\n", f, median(ours), len(ours),
				median(profile), len(profile), r, rateOfProfile, metOrMissed(r >= rateOfProfile))
		}
		for _, target := range []struct {
			way   string
			limit time.Duration
		}{{replicaNode, replicaNodeLimit}, {rollout, rolloutLimit}} {
			if ours := t.pauses[cell{target.way, throughService, f + smallestOfTwo}]; len(ours) > 0 {
				_, _ = fmt.Fprintf(w, "%s, two instances, %s\t%s\t-\t-\tat most %s\t%s\n", f, target.way, figures(ours), target.limit,
					metOrMissed(median(ours) <= target.limit))
			}
		}
	}
	_ = w.Flush()
	var lost []int
	for _, r := range t.records {
		if r.Way != commitRate {
			lost = append(lost, r.Lost)
		}
	}
	_, _ = fmt.Fprintln(out, "acknowledged writes lost:", losses(lost))
	for _, line := range t.stealLines() {
		_, _ = fmt.Fprintln(out, line)
	}
}

func (t *table) rates(side string) (list []float64) {
	for _, r := range t.of(commitRate, side) {
		list = append(list, r.Rate)
	}
	return list
}
