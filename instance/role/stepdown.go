package role

import (
	"fmt"
	"time"

	"cnmsql.co/operator/instance/pace"
)

// stepDown gives the primary role to the transition's target: read-only first, then the handoff.
func stepDown(f Facts, i Intent, t *Transition) Decision {
	if left := servingTimeLeft(f, i, t); left > 0 {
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

// servingTimeLeft returns how much longer an outgoing primary keeps serving its connected clients; see pace.ServeOn. It is 0
// if the delay would not help, or if something is waiting for the step-down.
func servingTimeLeft(f Facts, i Intent, t *Transition) time.Duration {
	left := pace.ServeOn - f.TransitionKnown
	switch {
	case t.Kind != Switchover || t.Unserved:
		return 0
	case f.ShuttingDown || i.FenceAsked || f.LetGo:
		return 0
	case !canCommit(f):
		return 0
	case f.Lease.Left < left+pace.StepDownDrain:
		// Without a renewal, self-fencing would start before the handoff.
		return 0
	}
	return max(left, 0)
}
