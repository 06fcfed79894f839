package main

import (
	"fmt"
	"os"
	"strings"
)

// reportLayers prints what make test skipped, what it could not run and what failed.
func reportLayers(s store, layers []layer) error {
	var steps plan
	var unavailable []string
	for _, l := range layers {
		if l.unavailable == "" {
			steps = append(steps, l.step)
		} else {
			unavailable = append(unavailable, l.title+": "+l.unavailable)
		}
	}
	byStep, err := s.loadAll(steps)
	if err != nil {
		return err
	}
	if err := os.WriteFile(s.path("skipped.txt"), []byte(section("Skipped", skips(steps, byStep))), 0o644); err != nil {
		return err
	}
	total, byReason := map[outcome]int{}, map[string]int{}
	for _, r := range byStep {
		total[passed] += r.count(passed)
		total[failed] += r.count(failed)
		for _, skip := range onlySkipped(r, byStep) {
			total[skipped]++
			heading, _, _ := strings.Cut(skip.Reason, ": ") // skipped.txt has the details
			byReason[heading]++
		}
	}
	var reasons []string
	for reason, n := range byReason {
		reasons = append(reasons, fmt.Sprintf("%s (%d)", reason, n))
	}
	say(section("Skipped; dist/test/skipped.txt names the tests", reasons) + section("Not run on this platform", unavailable) +
		section("Failed", failures(steps, byStep)))
	say(fmt.Sprintf("%d passed, %d failed, %d skipped", total[passed], total[failed], total[skipped]))
	return nil
}
