package role

import (
	"fmt"
	"time"

	"cnmsql.co/operator/instance/pace"
)

// stepDown gives the role up to the target of a transition: read-only first, then the handoff.
func stepDown(f Facts, i Intent, t *Transition) Decision {
	if left := servesOn(f, i, t); left > 0 {
		d := wait(Primary, "serving existing clients while new connections are routed away, then stepping down for "+t.successor())
		d.Again = left
		return d
	}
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

// servesOn is for how long a primary whose role is to be moved still serves the clients that it has: pace.ServeOn says what
// for. It is 0 where that would help nobody, or somebody waits for the step-down.
func servesOn(f Facts, i Intent, t *Transition) time.Duration {
	left := pace.ServeOn - f.TransitionKnown
	switch {
	case t.Kind != Switchover || t.Unserved:
		return 0
	case f.ShuttingDown || i.FenceAsked || f.LetGo:
		return 0
	case !f.MySQL.Writable() || f.MySQL.Offline || f.NoRoom || !f.MySQL.SemiSync.CanAcknowledge():
		// Nothing can be written here.
		return 0
	case f.Lease.Left < left+pace.StepDownDrain:
		// The fence for a lease that was not renewed would come before the handoff.
		return 0
	}
	return max(left, 0)
}
