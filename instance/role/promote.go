package role

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// promote makes this instance, the transition's target, the primary. Safety depends on the order: wait for the handoff
// (switchover), acquire the lease, apply everything received, compare with the peers (failover), then claim. resume
// enables writes once the claim is stored.
func promote(f Facts, i Intent, t *Transition) Decision {
	m := f.MySQL
	if !m.Closed() {
		return do(Replica, Demote, "setting super_read_only before the promotion")
	}
	if f.ShuttingDown {
		return refuse(f, t, "its Pod is being stopped")
	}
	if f.Lease.Unwatched {
		return refuse(f, t, "its watchdog process is not running")
	}
	if i.Diverged {
		return refuse(f, t, "it has errant transactions")
	}
	if m.Replication != nil && m.Replication.SQLErrno != 0 {
		return refuse(f, t, fmt.Sprintf("its applier stopped with error %d: %s", m.Replication.SQLErrno, m.Replication.SQLError))
	}
	if f.SemiSync && m.SemiSync.SourceMissing {
		return refuse(f, t, "its commits would not wait for semi-sync acknowledgements: "+notLoaded("source"))
	}
	if f.Refusal.ofAttempt(t.Attempt) {
		return refuse(f, t, f.Refusal.Why)
	}
	if t.Kind == Switchover && !f.Lease.handedOver(t.Attempt) {
		return awaitHandoff(f, i, t)
	}
	if d, due := leaseForPromotion(f, i, t); due {
		return d
	}
	if d, due := receiveHandoff(f, i, t); due {
		return d
	}
	if d, due := applyAll(f); due {
		return d
	}
	if t.Kind != Switchover {
		if d, due := compare(f, t); due {
			return d
		}
	}
	// A running applier has nothing left to apply. Stopping it could take a minute: if the dead primary sent part of a
	// transaction, the applier waits that long for the rest.
	d := do(Replica, Claim, fmt.Sprintf("recording the promotion to generation %d", t.Generation))
	d.Step.Executed, d.Step.Attempt = &m.Executed, t.Attempt
	return d
}

// lostSinceElection returns why the election no longer holds, or "". A node crash can drop the end of the relay log, and
// the next election accounts for that.
func lostSinceElection(f Facts, t *Transition) string {
	elected, err := gtid.ParseAny(t.Elected)
	if err != nil {
		return "status.primaryTransition.electedGTIDSet is not a valid GTID set"
	}
	if held := f.MySQL.Held().Position(); !held.Contains(elected) {
		return fmt.Sprintf("it has lost transactions from its relay log since its election: it held %s and now holds %s", elected, held)
	}
	return ""
}

// compare checks that no peer holds more than this instance. A switchover needs no comparison: the handoff lists
// everything the old primary executed, so anything beyond it never came from the primary.
func compare(f Facts, t *Transition) (Decision, bool) {
	if why := lostSinceElection(f, t); why != "" {
		return refuse(f, t, why), true
	}
	if f.Peers == nil || !f.Peers.SinceLease {
		return do(Replica, AskPeers, "comparing GTID sets with the other instances"), true
	}
	for _, p := range f.Peers.Answers {
		// An ineligible peer may have the only copy of the last acknowledged commits.
		if missing := p.Held.Minus(p.Errant).Minus(p.WithoutData).Minus(f.MySQL.Executed); !missing.IsEmpty() && !p.Excluded {
			return refuse(f, t, fmt.Sprintf("%s has %s that this instance lacks: %s", p.Instance, transactions(missing), missing)), true
		}
	}
	return Decision{}, false
}

// awaitHandoff waits while the old primary still holds its lease. If the lease ends without a handoff, the old
// primary's executed set is unknown. The promotion is then refused, and the operator decides again.
func awaitHandoff(f Facts, i Intent, t *Transition) Decision {
	if f.Lease.Holder != "" && !f.Lease.Mine && !f.Lease.Expired {
		if f.TransitionKnown == 0 && !i.Live {
			// Warm up the API server connection, which may have been idle for hours. Once the old primary is read-only,
			// every request adds to the write downtime.
			return do(Replica, Confirm, "connecting to the API server before the handoff from "+t.From)
		}
		return wait(Replica, "waiting for the handoff from "+t.From)
	}
	if !i.Live {
		return do(Replica, Confirm, "rereading the Lease")
	}
	return refuse(f, t, fmt.Sprintf("%s released or lost its lease without a handoff for this switchover", t.From))
}

// receiveHandoff keeps the receiver running in a switchover until it has everything that the old primary executed. A
// failover has no handoff, so it stops the receiver at once.
func receiveHandoff(f Facts, i Intent, t *Transition) (Decision, bool) {
	m := f.MySQL
	if t.Kind == Switchover {
		if errant := m.Held().Minus(*f.Lease.Handoff).Minus(m.WithoutData).Union(m.ReusedIn(i.Timeline)); !errant.IsEmpty() {
			return refuse(f, t, fmt.Sprintf("it has %s that %s did not have: %s", transactions(errant), t.From, errant)), true
		}
		if missing := f.Lease.Handoff.Minus(m.Held()); !missing.IsEmpty() {
			return receive(f, fmt.Sprintf("receiving the last %s of %s", transactions(missing), t.From)), true
		}
	}
	if m.Replication != nil && m.Replication.IORunning {
		return do(Replica, StopReceiver, "stopping the receiver before the promotion"), true
	}
	return Decision{}, false
}

// receive keeps both replication threads running while transactions are outstanding.
func receive(f Facts, why string) Decision {
	if d, due := replaying(f); due {
		return d
	}
	if r := f.MySQL.Replication; r != nil && !r.IORunning && (r.IOErrno == 0 || f.RetryDue) {
		return do(Replica, StartReplica, why)
	}
	return wait(Replica, why)
}

// applyAll waits until everything received is executed.
func applyAll(f Facts) (Decision, bool) {
	rest := f.MySQL.Unapplied()
	if rest.IsEmpty() && !f.MySQL.ReuseUndecided {
		return Decision{}, false
	}
	if d, due := disableSemiSyncSource(f); due {
		return d, true
	}
	if late := f.MySQL.Replication.DelaySeconds; late > 0 && !f.PurgesRelayLog {
		return do(Replica, ApplyAtOnce, fmt.Sprintf("removing the replication delay of %d s", late)), true
	}
	why := fmt.Sprintf("applying the last %s", transactions(rest))
	if rest.IsEmpty() {
		why = "applying the transactions that crash recovery truncated"
	}
	if !f.MySQL.Replication.SQLRunning {
		return do(Replica, StartApplier, why), true
	}
	if f.ApplierLocked {
		return do(Replica, EndSessions, why+": disconnecting clients whose locks block the applier"), true
	}
	return wait(Replica, why), true
}

// refuse records why the promotion is refused, and releases the lease because another instance may need it.
func refuse(f Facts, t *Transition, why string) Decision {
	d := wait(Replica, "cannot be promoted: "+why)
	if f.Lease.Mine {
		d.Step.Kind = ReleaseLease
	}
	d.PromotionRefused, d.PromotionRefusedAttempt = why, t.Attempt
	return d
}
