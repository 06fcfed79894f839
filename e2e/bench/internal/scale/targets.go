package scale

import (
	"fmt"
	"slices"
	"strings"
)

// target compares a figure with its baseline. A bound below 1 is the least ratio, and any other the greatest.
type target struct {
	of                     result
	what                   string
	value, baseline, bound float64
}

func (t target) met() bool {
	switch {
	case t.of.Error != "":
		return false
	case t.bound < 1:
		return t.value >= t.bound*t.baseline
	}
	return t.value <= t.bound*t.baseline
}

// comparisons are the targets within one case.
var comparisons = []struct {
	step, figure, baselineStep, baselineFigure string
	bound                                      float64
}{
	{stepJoin, figureRate, stepAlone, figureRate, 0.8},
	{stepReclone, figureRate, stepQuiet, figureRate, 0.8},
	{stepBackup, figureRate, stepQuiet, figureRate, 0.8},
	{stepCommits, figureP99, stepFewLogs, figureP99, 1.2},
	{stepBackup, figureJob, stepByHand, figureWork, 1.3},
	{stepRecovery, figureFirstWrite, stepDownload, figureWork, 2.5},
	{stepArchive, figureArchiveFar, stepArchive, figureArchiveNear, 0.8},
}

// targets returns every target whose baseline was measured, and a missed one for each failed step.
func targets(all []result) (found []target) {
	for _, r := range all {
		if r.Error != "" {
			found = append(found, target{of: r})
			continue
		}
		for _, base := range all {
			if base.Error != "" {
				continue
			}
			for _, c := range comparisons {
				if r.Step == c.step && base.is(r.Flavor, r.Case, c.baselineStep) {
					found = append(found, target{r, c.figure + ", against " + c.baselineStep, r.Figures[c.figure], base.Figures[c.baselineFigure], c.bound})
				}
			}
			if r.is(base.Flavor, benchCase{base.Case.Dimension, 10 * base.Case.Size}, base.Step) {
				found = append(found, growth(base, r)...)
			}
		}
	}
	return found
}

// growth returns the targets of a step at ten times the size.
func growth(small, large result) []target {
	if !slices.ContainsFunc(allSteps(), func(s step) bool { return s.name == large.Step && s.scales }) {
		return nil
	}
	against := ", against " + small.Case.String()
	found := []target{{large, "seconds" + against, large.Seconds, small.Seconds, 11}}
	if d := large.Case.Dimension; d != rows && d != logs {
		return found
	}
	for _, command := range []string{"manage", "archive", "job", "rehearse"} {
		if small.Memory[command] > 0 && large.Memory[command] > 0 {
			found = append(found, target{large, "MiB of " + command + against, large.Memory[command], small.Memory[command], 1.3})
		}
	}
	return found
}

// formatTargets returns a Markdown table.
func formatTargets(all []target) string {
	var b strings.Builder
	b.WriteString("| case | step | measure | figure | baseline | ratio | target | met |\n|---|---|---|---|---|---|---|---|\n")
	for _, t := range all {
		cells := fmt.Sprintf("%s | %.1f | %.1f | %.2f | %g", t.what, t.value, t.baseline, t.value/t.baseline, t.bound)
		if t.of.Error != "" {
			cells = "failed | | | |"
		}
		fmt.Fprintf(&b, "| %s %s | %s | %s | %s |\n", t.of.Flavor, t.of.Case, t.of.Step, cells, map[bool]string{true: "yes", false: "NO"}[t.met()])
	}
	return b.String()
}
