package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// startupTarget bounds the time to Ready, as a share of the baseline's.
const startupTarget = 0.7

// Startup is the creation of one Cluster. Its times count from the start of kubectl apply.
type Startup struct {
	Ready time.Duration
	// Stages has when each was first seen. A short one may be missing.
	Stages map[string]time.Duration
	Steal  float64
}

// CompareStartups returns the median timelines and, if both sides have runs, the verdict.
func CompareStartups(ours, baseline []Startup) string {
	ourStages, theirStages, all := stageTimes(ours), stageTimes(baseline), stageTimes(baseline)
	maps.Copy(all, ourStages)
	byTime := func(a, b string) int { return cmp.Or(cmp.Compare(median(all[a]), median(all[b])), cmp.Compare(a, b)) }
	cell := func(seconds []float64) string {
		if len(seconds) == 0 {
			return ""
		}
		return fmt.Sprintf("%.1f", median(seconds))
	}
	var rows []string
	for _, stage := range slices.SortedFunc(maps.Keys(all), byTime) {
		rows = append(rows, stage+" | "+cell(ourStages[stage])+" | "+cell(theirStages[stage]))
	}
	var b strings.Builder
	writeTable(&b, "Stage | Checkout, s | Baseline, s", rows)
	if len(ours) == 0 || len(baseline) == 0 {
		return b.String()
	}
	ourTime, ourSteal := summarize(ours)
	theirTime, theirSteal := summarize(baseline)
	result := met
	if ourTime/theirTime > startupTarget {
		result = missed
	}
	writeTable(&b, "Checkout Ready, s | Worst steal | Baseline Ready, s | Worst steal | Ratio | Target | Result", []string{
		fmt.Sprintf("%.1f | %.0f%% | %.1f | %.0f%% | %.2f | <= %g | %s", ourTime, ourSteal, theirTime, theirSteal, ourTime/theirTime, startupTarget, result),
	})
	return b.String()
}

func stageTimes(runs []Startup) map[string][]float64 {
	seconds := map[string][]float64{}
	for _, r := range runs {
		for stage, at := range r.Stages {
			seconds[stage] = append(seconds[stage], at.Seconds())
		}
	}
	return seconds
}

// summarize returns the median time to Ready and the worst steal.
func summarize(runs []Startup) (seconds, stealPercent float64) {
	var all []float64
	for _, r := range runs {
		all, stealPercent = append(all, r.Ready.Seconds()), max(stealPercent, 100*r.Steal)
	}
	return median(all), stealPercent
}
