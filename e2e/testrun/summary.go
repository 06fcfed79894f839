package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// report prints the summary, and fails unless every step has passed.
func report(s store, title string, steps plan) error {
	byStep, err := s.loadAll(steps)
	if err != nil {
		return err
	}
	done := 0
	for _, st := range steps {
		if byStep[st.name].step().Outcome == passed {
			done++
		}
	}
	say(section("Skipped, and passed in no other step", skips(steps, byStep)) + section("Failed", failures(steps, byStep)) +
		fmt.Sprintf("\n%s\n%s: %d of %d steps passed. Logs: %s", table(steps, byStep), title, done, len(steps), s.dir))
	if done < len(steps) {
		return errors.New("not all steps have passed")
	}
	return nil
}

func section(title string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return "\n" + title + ":\n  " + strings.Join(slices.Sorted(slices.Values(lines)), "\n  ") + "\n"
}

func table(steps plan, byStep map[string]results) string {
	text := fmt.Sprintf("%-23s %-10s %6s %6s %8s\n", "STEP", "RESULT", "PASSED", "FAILED", "TIME")
	for _, st := range steps {
		r := byStep[st.name]
		text += fmt.Sprintf("%-23s %-10s %6d %6d %6.0f s\n", st.name, cmp.Or(r.step().Outcome, "not run"),
			r.count(passed), r.count(failed), r.step().Seconds)
	}
	return text
}

func failures(steps plan, byStep map[string]results) (lines []string) {
	for _, st := range steps {
		for s, r := range byStep[st.name] {
			if r.Outcome == failed && (s.Test != "" || r.Reason != "") {
				lines = append(lines, strings.TrimSuffix(strings.TrimSpace(st.name+" "+s.String())+": "+r.Reason, ": "))
			}
		}
	}
	return lines
}

// skips has a line for each skipped test and reason, unless the test passed in any step.
func skips(steps plan, byStep map[string]results) (lines []string) {
	where := map[string][]string{}
	for _, st := range steps {
		for _, r := range onlySkipped(byStep[st.name], byStep) {
			line := r.String() + ": " + r.Reason
			where[line] = append(where[line], st.name)
		}
	}
	for line, names := range where {
		if len(names) > 3 {
			names = []string{fmt.Sprintf("%d steps", len(names))}
		}
		lines = append(lines, line+" ("+strings.Join(names, ", ")+")")
	}
	return lines
}

// onlySkipped returns a step's skipped tests that passed in no other step.
func onlySkipped(of results, byStep map[string]results) (records []record) {
	everywhere := slices.Collect(maps.Values(byStep))
	for s, r := range of {
		if r.Outcome == skipped && !slices.ContainsFunc(everywhere, func(other results) bool { return other[s].Outcome == passed }) {
			records = append(records, r)
		}
	}
	return records
}
