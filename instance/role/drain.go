package role

import (
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// drainFirst delays a planned demotion while proxies move their sessions off the server. The wait ends early enough for
// the handoff to precede self-fencing.
func drainFirst(f Facts, i Intent, d Decision) Decision {
	if d.Step.Kind != Demote {
		return d
	}
	d.Hold = rolestream.Withdraw
	if left := min(f.Proxies.Left(), f.Lease.Left-pace.StepDownDrain); left > 0 && DemotionCanWait(f, i) {
		d = wait(Primary, "waiting for proxies to move their sessions: "+d.Why)
		d.Hold, d.Again = rolestream.Drain, left
	}
	return d
}

// DemotionCanWait reports whether the primary may serve a little longer, to make its step-down gentler.
func DemotionCanWait(f Facts, i Intent) bool { return mayKeepServing(f, i) && plannedEnd(f, i) }

// mayKeepServing reports whether the server is the rightful primary, and can commit.
func mayKeepServing(f Facts, i Intent) bool {
	return i.Known && i.CurrentPrimary == f.Instance && !i.Replica.ReadOnly() &&
		f.Lease.held() && !f.Lease.Unwatched && !f.LetGo && canCommit(f)
}

func canCommit(f Facts) bool {
	return f.MySQL.Writable() && !f.MySQL.Offline && !f.NoRoom && f.MySQL.SemiSync.CanAcknowledge()
}

// plannedEnd reports whether the primary role ends on request, and not because of a failure.
func plannedEnd(f Facts, i Intent) bool {
	switch t := i.pending(); {
	case i.PrimaryFailing:
		return false
	case t != nil:
		return t.Kind == Switchover
	}
	return f.StepDownDue || i.Fenced
}
