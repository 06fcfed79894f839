package role

import "fmt"

// stepDown gives the primary role to the transition's target: read-only first, then the handoff.
func stepDown(f Facts, t *Transition) Decision {
	if !f.MySQL.Closed() {
		d := do(Replica, Demote, "stepping down for "+t.successor())
		d.Step.Attempt = t.Attempt
		return d
	}
	if f.Lease.Mine {
		d := do(Replica, ReleaseLease, "handing over to "+t.successor())
		d.Step.Executed, d.Step.Attempt = &f.MySQL.Executed, t.Attempt
		return d
	}
	return standBy(f, fmt.Sprintf("stepped down; waiting for %s to become the primary", t.successor()))
}

// MayRouteTo reports whether the -rw Service may select an instance. It selects a former primary until the operator has
// finished the transition, however long the operator is down.
func (i Intent) MayRouteTo(instance string) bool {
	return i.CurrentPrimary == instance || i.Transition != nil && i.Transition.From == instance
}
