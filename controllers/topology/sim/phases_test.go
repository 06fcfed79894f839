package sim

import (
	"slices"
	"testing"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// The manual lists each rule's phases. A phase may also stay unchanged, because an operator that has just started
// reports nothing yet.
func TestRulesShowOnlyDocumentedPhases(t *testing.T) {
	phases := map[string][]string{}
	for _, r := range primary.Rules {
		for _, p := range r.Phases {
			phases[r.Name] = append(phases[r.Name], string(p))
		}
	}
	sets, decided := &Sets{}, map[string]bool{}
	for seed := range uint64(500) {
		rules := Shipped()
		rules.Core = func(s snapshot.Snapshot) plan.Decision {
			d := decide.Run(s)
			if now := d.Status.Phase; !d.Refresh && now != s.Cluster.Status.Phase && !slices.Contains(phases[d.Rule], string(now)) {
				t.Errorf("seed %d: %q shows %s (%s)", seed, d.Rule, now, d.Status.PhaseReason)
			}
			decided[d.Rule] = true
			return d
		}
		Run(Random(seed, rules), sets, nil)
	}
	if len(decided) < 10 {
		t.Errorf("only %d rules have applied", len(decided))
	}
}
