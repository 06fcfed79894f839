package sim

import (
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// A switchover to a slow replica waits. During that wait, every kind of fault strikes the primary, the target and the
// other replica.
func TestFaultsDuringTheWaitOfASwitchoverViolateNothing(t *testing.T) {
	runs, waited := 0, 0
	for _, kind := range Kinds {
		for a := range 3 {
			waits, rules := false, Shipped()
			rules.Core = func(s snapshot.Snapshot) plan.Decision {
				d := decide.Run(s)
				waits = waits || d.Code == "SwitchoverWaiting"
				return d
			}
			runs++
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Rules: rules}, Seed: uint64(runs), Faults: []Fault{
				{Kind: SlowApplier, A: 1, At: time.Second, For: 20 * time.Second},
				{Kind: AskSwitchover, A: 1, At: 4 * time.Second},
				{Kind: kind, A: a, B: a + 1, At: 4200 * time.Millisecond, For: 20 * time.Second},
			}}
			if runs%2 == 0 {
				p = p.OnMariaDB()
			}
			harmless(t, []Plan{p})
			if waits {
				waited++
			}
		}
	}
	if waited < runs/4 {
		t.Errorf("the switchover waited in only %d of %d schedules", waited, runs)
	}
}
