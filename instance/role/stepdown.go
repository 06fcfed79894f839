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

// refuseReadersFirst puts Demote before the release of the lease by a primary that still admits clients, who would read
// old values once a successor commits. A primary is read-only without a step-down if it has led a replica cluster, or
// was made read-only outside the operator.
func refuseReadersFirst(f Facts, i Intent, d Decision) Decision {
	wasPrimary := i.CurrentPrimary == f.Instance || f.Closed != nil
	if d.Step.Kind == ReleaseLease && wasPrimary && f.MySQL != nil && !f.MySQL.Offline {
		return do(Replica, Demote, "refusing clients before releasing the primary lease")
	}
	return d
}

// MayRouteTo reports whether the -rw Service may select an instance. It selects a former primary until the operator has
// finished the transition, however long the operator is down.
func (i Intent) MayRouteTo(instance string) bool {
	return i.CurrentPrimary == instance || i.Transition != nil && i.Transition.From == instance
}
