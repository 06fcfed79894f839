package role

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// follow keeps this instance a replica of the current primary.
func follow(f Facts, i Intent) Decision {
	m := f.MySQL
	if !m.Closed() {
		return do(Replica, Demote, "setting super_read_only because this instance is not the primary")
	}
	r := m.Replication
	attached := r != nil && protocol.HostInstance(r.SourceHost) == i.CurrentPrimary && !r.RelayLogLost()
	if attached && renewsLogin(f, i) {
		return renewLogin(f, i)
	}
	return replicate(f, i, attached)
}

// renewLogin reconfigures the channel as for a new source. The channel keeps running unless the primary is known to be
// reachable.
func renewLogin(f Facts, i Intent) Decision {
	if f.Peers == nil {
		return do(Replica, AskPeers, "checking "+i.CurrentPrimary+" before reconnecting with another password")
	}
	p, answered := f.Peers.find(i.CurrentPrimary)
	return replicate(f, i, !answered || p.Generation != i.Generation)
}

// replicate decides for a read-only server. attached: its channel is configured for the current primary.
func replicate(f Facts, i Intent, attached bool) Decision {
	r := f.MySQL.Replication
	if attached && r.IORunning && r.SQLRunning && !i.Diverged && !i.Leaving {
		return keepReplica(f, i)
	}
	if i.Diverged || i.Leaving {
		return detachOrLeave(f, i)
	}
	if attached && r.SourcePurged() && r.SQLRunning {
		// Restarting the receiver cannot help. A later primary may still have the binary logs.
		return wait(Replica, i.CurrentPrimary+" has purged binary logs that this replica needs; re-clone the replica with kubectl cnmsql reinit")
	}
	if d, due := refetch(f, i); due {
		return d
	}
	if d, due := awaitRetry(f, i); attached && due {
		return d
	}
	if d, due := replaying(f); due {
		return d
	}
	if r != nil && !attached {
		if d, due := leaveSource(f); due {
			return d
		}
	}
	return attach(f, i, attached)
}

// detachOrLeave decides for a replica that has diverged or is being removed.
func detachOrLeave(f Facts, i Intent) Decision {
	r := f.MySQL.Replication
	if d, due := disableSemiSyncSource(f); due && r != nil && r.SQLRunning {
		return d // an applier that waits for an acknowledgement cannot be stopped
	}
	if i.Diverged {
		return detachDiverged(f, i)
	}
	return leave(f)
}

// renewsLogin reports whether a replica of the current primary should reconnect with another password. One that has lost
// its source does not: it may be needed for a failover.
func renewsLogin(f Facts, i Intent) bool {
	r := f.MySQL.Replication
	settled := !i.Diverged && !i.Leaving && i.pending() == nil && !r.Broken() && !r.Replaying
	return f.StaleLogin && settled && (r.Connected || r.Refused() || !r.IORunning)
}

// awaitRetry keeps broken replication stopped until a retry is due. A replica that the primary refused as forked is not
// retried: the primary would accept it once it has reused the same GTID for another transaction. The primary
// of a replica cluster assigns no GTIDs.
func awaitRetry(f Facts, i Intent) (Decision, bool) {
	switch r := f.MySQL.Replication; {
	case r.Forked() && !i.Timeline.Inherited(f.MySQL.Held()) && !i.Replica.FollowsSource():
		return wait(Replica, "diverged: "+i.CurrentPrimary+" does not have the last transaction of this replica; re-clone it with kubectl cnmsql reinit"), true
	case r.Broken() && !f.RetryDue:
		return wait(Replica, "replication stopped with an error and is retried periodically"), true
	}
	return Decision{}, false
}

// keepReplica is the steady state of a replica.
func keepReplica(f Facts, i Intent) Decision {
	if d, due := enableAcks(f, i); due {
		return d
	}
	if d, due := disableSemiSyncSource(f); due {
		return d
	}
	switch {
	case f.MySQL.Offline && f.LatelyPrimary:
		return wait(Replica, "replicating from "+i.CurrentPrimary+"; clients are admitted once the -rw Service no longer routes here")
	case f.MySQL.Offline:
		return do(Replica, AdmitClients, "admitting clients")
	case i.Awaited && f.ApplierLocked && !f.MySQL.Unapplied().IsEmpty():
		return do(Replica, EndSessions, "catching up for a switchover: disconnecting clients whose locks block the applier")
	case f.Misled && MayMislead(f, i):
		return do(Replica, EndMisled, "disconnecting stale client sessions that write here instead of to "+i.CurrentPrimary)
	}
	if f.SemiSync && f.MySQL.SemiSync.ReplicaMissing {
		return rest(Replica, fmt.Sprintf("replicating from %s without acknowledging commits: %s", i.CurrentPrimary, notLoaded("replica")))
	}
	return rest(Replica, "replicating from "+i.CurrentPrimary)
}

// MayMislead reports whether a stale route may have sent the primary's clients to this replica, where a pooled
// connection would stay forever. That is so if the replica admits clients and was once the primary. Its own GTIDs or a
// rewind prove the latter, even after a manager restart. The result is false during a transition and until the replica
// follows the new primary, because commits may be waiting for it and that comes first.
func MayMislead(f Facts, i Intent) bool {
	m := f.MySQL
	if m == nil || m.Offline || i.CurrentPrimary == f.Instance || i.Transition != nil && i.Transition.Generation > i.Generation {
		return false
	}
	follows := m.Replication != nil && m.Replication.IORunning && protocol.HostInstance(m.Replication.SourceHost) == i.CurrentPrimary
	return follows && (f.OncePrimary || i.Rewound || !i.Timeline.BySource(m.Executed, m.ServerUUID).IsEmpty())
}

// notLoaded returns the cause and the remedy for a semi-sync side whose plugin is not loaded.
func notLoaded(side string) string {
	return fmt.Sprintf("the plugin semisync_%s is not loaded; delete the Pod to restart mysqld with it", side)
}

// tuneSemiSync applies the semi-sync settings to a running server before either side is enabled. That includes settings that
// were specified after the server started.
func tuneSemiSync(f Facts, i Intent, name string) (Decision, bool) {
	s := f.MySQL.SemiSync
	timeout := i.AckTimeoutMillis != 0 && s.TimeoutMillis != i.AckTimeoutMillis && !s.SourceMissing
	if f.SemiSync && (timeout || s.CommitsUnsynced || s.RelayLogUnsynced && !i.RelayLogChosen) {
		return do(name, TuneSemiSync, fmt.Sprintf("configuring semi-sync: durable commits and a timeout of %d ms", i.AckTimeoutMillis)), true
	}
	return Decision{}, false
}

// enableAcks enables the replica side of semi-sync. Without the plugin the instance still replicates, because a
// replica that does not acknowledge is better than none.
func enableAcks(f Facts, i Intent) (Decision, bool) {
	if d, due := tuneSemiSync(f, i, Replica); due {
		return d, true
	}
	if s := f.MySQL.SemiSync; f.SemiSync && !s.ReplicaEnabled && !s.ReplicaMissing && i.NonAcker == 0 {
		return do(Replica, Acknowledge, "enabling semi-sync acknowledgements"), true
	}
	return Decision{}, false
}

// disableSemiSyncSource disables the semi-sync source on a former primary, where it would make the applier wait for
// acknowledgements. The server takes a second to do this, so the receiver starts acknowledging first.
func disableSemiSyncSource(f Facts) (Decision, bool) {
	if f.MySQL.SemiSync.SourceEnabled {
		return do(Replica, ReplicaSemiSync, "disabling the semi-sync source on this replica"), true
	}
	return Decision{}, false
}

// leaveSource prepares to stop replicating from a former primary. Unapplied transactions stay in the relay log with the
// applier running, so the new primary's commits need not wait for it to catch up. The step Follow rechecks the state
// and does the rest.
func leaveSource(f Facts) (Decision, bool) {
	r := f.MySQL.Replication
	switch {
	case f.MySQL.Unapplied().IsEmpty():
		return Decision{}, false
	case r.SQLRunning && r.SQLErrno == 0 && f.PurgesRelayLog:
		return applyBacklog(f), true
	case r.SQLRunning && r.SQLErrno == 0:
		return disableSemiSyncSource(f)
	case r.IORunning:
		return do(Replica, StopReceiver, "stopping replication from "+protocol.HostInstance(r.SourceHost)), true
	case r.SQLErrno != 0 && !f.RetryDue:
		return wait(Replica, fmt.Sprintf("the applier stopped with error %d before it applied all transactions of the former primary: %s", r.SQLErrno, r.SQLError)), true
	}
	if d, due := disableSemiSyncSource(f); due {
		return d, true
	}
	return do(Replica, StartApplier, "applying the relay log from "+protocol.HostInstance(r.SourceHost)), true
}

// applyBacklog waits for a running applier on a server that deletes its relay log when the source changes. The relay log
// may have the only other copy of acknowledged commits.
func applyBacklog(f Facts) Decision {
	r := f.MySQL.Replication
	former := protocol.HostInstance(r.SourceHost)
	if r.IORunning {
		return do(Replica, StopReceiver, "stopping replication from "+former)
	}
	if d, due := disableSemiSyncSource(f); due {
		return d
	}
	why := fmt.Sprintf("applying the last %s from %s before following the new primary, because changing the source deletes the relay log",
		transactions(f.MySQL.Unapplied()), former)
	if f.ApplierLocked {
		return do(Replica, EndSessions, why+": disconnecting clients whose locks block the applier")
	}
	return wait(Replica, why)
}

// BacklogDelaysFollow reports whether this replica must apply its relay log before it can follow the primary, whose
// commits may be waiting for it.
func BacklogDelaysFollow(f Facts, i Intent) bool {
	return f.PurgesRelayLog && i.CurrentPrimary != f.Instance && !f.MySQL.Unapplied().IsEmpty() &&
		(f.StaleLogin || protocol.HostInstance(f.MySQL.Replication.SourceHost) != i.CurrentPrimary)
}

// attach starts replication from the current primary once this instance is known to have no errant transactions.
func attach(f Facts, i Intent, attached bool) Decision {
	m := f.MySQL
	p, answered := f.Peers.find(i.CurrentPrimary)
	switch {
	case f.Peers == nil:
		return do(Replica, AskPeers, "comparing GTID sets with "+i.CurrentPrimary)
	case (!answered || p.Generation != i.Generation) && !attached && m.Replication != nil && m.Replication.IORunning:
		// A former primary that returns may send transactions that no other instance has.
		return do(Replica, StopReceiver, "stopping replication from "+protocol.HostInstance(m.Replication.SourceHost))
	case !answered && m.Replication != nil && !m.Replication.SQLRunning && (m.Replication.SQLErrno == 0 || f.RetryDue) && !m.Unapplied().IsEmpty():
		if d, due := disableSemiSyncSource(f); due {
			return d
		}
		return do(Replica, StartApplier, "applying the relay log while the primary is unreachable")
	case !answered:
		return wait(Replica, i.CurrentPrimary+" is unreachable")
	case p.Generation != i.Generation:
		return wait(Replica, i.CurrentPrimary+" reports a different generation")
	}
	if errant, ahead := errantOf(f, i, p); ahead {
		return awaitPrimary(f, i)
	} else if !errant.IsEmpty() {
		return refuseErrant(f, i, errant, attached)
	}
	if i.Unrecorded {
		return wait(Replica, "replication starts once the operator has read this instance")
	}
	if needsSemiSyncToAttach(f, i, p) {
		return wait(Replica, "needs a semi-sync connection to get its own transactions back; waiting until status.neverPromote no longer lists it")
	}
	// Enable acknowledgements first. A waiting commit that arrives without them is not sent again, and so keeps waiting.
	if d, due := enableAcks(f, i); due {
		return d
	}
	if attached {
		return do(Replica, StartReplica, "replicating from "+i.CurrentPrimary)
	}
	d := do(Replica, Follow, "replicating from "+i.CurrentPrimary)
	held := m.Held()
	d.Step.Source, d.Step.Executed = i.CurrentPrimary, &held
	return d
}

// Unrecorded reports whether the operator has written the status, but no GTID set for an instance. Elections and
// scale-downs assume that such an instance has acknowledged no commit, so it must not replicate yet.
func Unrecorded(s *api.ClusterStatus, instance string) bool {
	_, recorded := s.GTIDExecutedByInstance[instance]
	return !recorded && s.ObservedGeneration > 0
}

// refuseErrant keeps an instance with errant transactions unattached, before the operator has marked it.
func refuseErrant(f Facts, i Intent, errant gtid.Set, attached bool) Decision {
	d := wait(Replica, fmt.Sprintf("diverged: has %s that %s does not (%s); re-clone this replica with kubectl cnmsql reinit", transactions(errant), i.CurrentPrimary, errant))
	if r := f.MySQL.Replication; r != nil && r.IORunning && !attached {
		// The receiver would reconnect to a rewound former primary, and what it holds would then count as sent by that
		// server; see protocol.MySQL.ReceivedFrom.
		d = do(Replica, StopReceiver, "diverged: stopping replication from "+protocol.HostInstance(r.SourceHost))
	}
	d.Errant = errant
	return d
}

// detachDiverged keeps a diverged instance out of replication and leaves its data untouched.
func detachDiverged(f Facts, i Intent) Decision {
	if r := f.MySQL.Replication; r != nil && (r.IORunning || r.SQLRunning) {
		return do(Replica, StopReplica, "diverged from the primary")
	}
	if f.Peers == nil {
		return do(Replica, AskPeers, "comparing GTID sets with "+i.CurrentPrimary)
	}
	p, answered := f.Peers.find(i.CurrentPrimary)
	d := wait(Replica, "diverged from the primary; re-clone this replica with kubectl cnmsql reinit")
	if answered {
		d.Errant, _ = errantOf(f, i, p)
	}
	return d
}

// leave freezes the held set of an instance that is being removed. Once its receiver stops, it acknowledges nothing.
// The role Leaving shows the operator that the receiver will not restart. Unapplied transactions stay in the relay log;
// if the instance is promoted after all, it applies them first.
func leave(f Facts) Decision {
	d := wait(Replica, "being removed: replication is stopped")
	switch r := f.MySQL.Replication; {
	case r == nil || !r.IORunning:
	case r.Connected && r.SQLRunning && !f.LeavingOverdue:
		// Stop the applier first, while the rest of its current transaction can still arrive. Otherwise the server
		// waits a minute for that rest at shutdown. An applier that stays busy past the timeout is left running.
		d = do(Replica, StopReplica, "being removed")
	default:
		d = do(Replica, StopReceiver, "being removed")
	}
	d.Role = protocol.RoleLeaving
	return d
}
