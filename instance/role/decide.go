package role

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Decide returns the next step.
func Decide(f Facts, i Intent) Decision {
	d := leadUntilWritable(f, i, drainFirst(f, i, refuseReadersFirst(f, i, decide(f, i))))
	d.SpecGeneration, d.NonAcker = i.SpecGeneration, confirmedNonAcker(f, i)
	return d
}

func decide(f Facts, i Intent) Decision {
	if !i.Known || !f.Lease.Known {
		return decideBeforeFirstRead(f)
	}
	if d, applies := guard(f, i); applies {
		return d
	}
	switch {
	case i.Fenced:
		return fenced(f, i)
	case f.ServerHeld && i.FenceAsked:
		return wait(protocol.RoleNone, "fencing is requested; mysqld stays stopped")
	case f.ServerHeld && !f.ShuttingDown:
		return do(protocol.RoleNone, StartServer, "no longer fenced; starting mysqld")
	case !f.ServerRunning || f.MySQL == nil:
		return wait(protocol.RoleNone, "mysqld is not running")
	}
	if d, due := stopAcknowledging(f, i); due {
		return d
	}
	t := i.pending()
	switch {
	case t != nil:
		return changePrimary(f, i, t)
	case leads(f, i) && i.Replica.ReadOnly():
		return lead(f, i)
	case i.CurrentPrimary == f.Instance:
		return resume(f, i)
	case i.CurrentPrimary == "":
		return standBy(f, "there is no primary yet")
	default:
		return follow(f, i)
	}
}

// decideBeforeFirstRead decides for an instance that has not read the Cluster or the Lease since its manager started.
func decideBeforeFirstRead(f Facts) Decision {
	if f.MySQL.Writable() {
		return do(protocol.RoleNone, Demote, "writable before the Cluster was read")
	}
	return wait(protocol.RoleNone, "the Cluster and its Lease have not been read yet")
}

// guard applies the checks that precede every role. It demotes a server that must not be writable, and releases a lease
// that this instance does not need.
func guard(f Facts, i Intent) (Decision, bool) {
	t := i.pending()
	current := i.CurrentPrimary == f.Instance
	target := t != nil && t.To == f.Instance
	if f.MySQL.Writable() {
		switch {
		case f.StepDownDue:
			return do(Replica, Demote, "the Pod is being stopped"), true
		case !current:
			return do(Replica, Demote, "writable but not the primary"), true
		case !f.Lease.held():
			return do(Replica, Demote, "writable without holding the primary lease"), true
		case f.Lease.Unwatched:
			return do(Replica, Demote, "writable without a watchdog process"), true
		case i.Replica.ReadOnly():
			return stopWrites(i), true
		}
		return Decision{}, false
	}
	if d, due := withdraw(f, i); due {
		return d, true
	}
	if !f.Lease.Mine {
		return Decision{}, false
	}
	switch {
	case f.ServerGone, f.ServerStarting, f.ServerKilled:
		// Crash recovery may take long, and mysqld starts read-only.
		return do(protocol.RoleNone, ReleaseLease, "releasing the primary lease because mysqld does not accept connections"), true
	case !f.MySQL.Closed(), f.source().Locked, f.source().Channel.Runs():
		return Decision{}, false
	case f.StepDownDue:
		return handOver(f, i, "the Pod is being stopped"), true
	case current || target:
		return Decision{}, false
	}
	return do(Replica, ReleaseLease, "releasing the primary lease because this instance is neither the primary nor being promoted"), true
}

// standBy keeps a server read-only and preserves its relay log.
func standBy(f Facts, why string) Decision {
	if !f.MySQL.Closed() {
		return do(Replica, Demote, "setting super_read_only because this instance is not the primary")
	}
	// Received transactions must be applied, whichever instance becomes the primary.
	if r := f.MySQL.Replication; r != nil && (r.SQLErrno == 0 || f.RetryDue) && !f.MySQL.Unapplied().IsEmpty() {
		if d, due := disableSemiSyncSource(f); due {
			return d
		}
		if !r.SQLRunning {
			return do(Replica, StartApplier, "applying the relay log")
		}
	}
	return wait(Replica, why)
}

func do(role string, kind StepKind, why string) Decision {
	return Decision{Step: Step{Kind: kind}, Role: role, Why: why}
}

func wait(role, why string) Decision {
	return Decision{Step: Step{Kind: Wait}, Role: role, Why: why}
}

func rest(role, why string) Decision {
	return Decision{Step: Step{Kind: Rest}, Role: role, Why: why}
}

// takeLease returns the next step towards holding the lease, or false if it is held.
func takeLease(f Facts, role string) (Decision, bool) {
	l := f.Lease
	switch {
	case l.held():
		return Decision{}, false
	case l.PromisedTo != "":
		return wait(role, "waiting to acquire the primary lease until its lease confirmation for "+l.PromisedTo+" expires"), true
	case l.Holder == "" || l.Mine || l.Expired:
		return do(role, AcquireLease, "acquiring the primary lease"), true
	}
	return wait(role, fmt.Sprintf("the primary lease is held by %s until it is released or expires", l.Holder)), true
}

// transactions formats the number of transactions in a set.
func transactions(s gtid.Set) string {
	if n := s.Count(); n != 1 {
		return fmt.Sprintf("%d transactions", n)
	}
	return "1 transaction"
}
