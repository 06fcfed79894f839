package report

import (
	"fmt"
	"strings"
)

// Markdown returns the medians of every cell, the failures, and last the targets.
func (all Runs) Markdown() string {
	var b strings.Builder
	all.table(&b, "Commits/s | 95th percentile, ms | Replicas drain, s", []Measure{WriteOnly, ReadWrite}, func(runs Runs) string {
		return fmt.Sprintf("%.0f | %.1f | %.1f", runs.median(rate), runs.median(p95), runs.median(drain))
	})
	all.table(&b, "Commits/s | Offered | Slope, s/s | Worst lag, s", []Measure{Lag}, func(runs Runs) string {
		return fmt.Sprintf("%.0f | %.0f | %+.3f | %.1f", runs.median(rate), runs.median(offered), runs.median(slope), runs.highest(worstLag))
	})
	gaps := []Measure{Switchover, SwitchoverLoaded, SwitchoverBehind, Kill, KillLoaded}
	all.table(&b, "sysbench commits/s | Write gap, s | Worst, s", gaps, func(runs Runs) string {
		return fmt.Sprintf("%.0f | %.2f | %.2f", runs.median(rate), runs.median(gap), runs.highest(gap))
	})
	for _, r := range all.filter(func(r Run) bool { return r.Failure != "" || r.Note != "" }) {
		fmt.Fprintf(&b, "- %s\n\n", r)
	}
	var rows []string
	for _, s := range all.setups() {
		for _, t := range targets {
			if t.applies(all, s) {
				rows = append(rows, s.String()+" | "+strings.Join(t.row(t.judge(all, s)), " | "))
			}
		}
	}
	writeTable(&b, "Server and disk | Measure | cnmsql | Baseline | Ratio | Target | Result", rows)
	return b.String()
}

// table has a row for each measured cell of some measures.
func (all Runs) table(b *strings.Builder, heading string, measures []Measure, columns func(Runs) string) {
	var rows []string
	for _, s := range all.setups() {
		for _, m := range measures {
			for _, side := range sides {
				if runs := all.in(Cell{s, m, side}); len(runs) > 0 {
					rows = append(rows, fmt.Sprintf("%s | %s | %s | %s | %.0f%% | %d", s, m, side, columns(runs), runs.highest(steal), len(runs)))
				}
			}
		}
	}
	writeTable(b, "Server and disk | Measure | Side | "+heading+" | Worst steal | Runs", rows)
}

func writeTable(b *strings.Builder, heading string, rows []string) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprintf(b, "| %s |\n|%s\n", heading, strings.Repeat(" --- |", strings.Count(heading, "|")+1))
	for _, row := range rows {
		fmt.Fprintf(b, "| %s |\n", row)
	}
	b.WriteString("\n")
}
