package role

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// resume makes the Cluster's current primary writable: after its promotion, a restart of mysqld or the container,
// self-fencing, or an aborted switchover. The primary of a replica cluster passes the same checks, and stays read-only.
func resume(f Facts, i Intent) Decision {
	m := f.MySQL
	if m.Writable() {
		return keepPrimary(f, i)
	}
	if !m.Closed() {
		return do(Replica, Demote, "setting super_read_only because the server is only partly read-only")
	}
	if f.Lease.SelfFenced && !m.Offline {
		return do(Replica, Demote, "refusing clients because the primary lease has run out")
	}
	if f.ShuttingDown {
		return wait(Replica, "its Pod is being stopped")
	}
	if why := unresumable(f, i); why != "" {
		return refuseResume(f, why)
	}
	if d, due := takeLease(f, Replica); due {
		return d
	}
	if f.Peers == nil || !f.Peers.SinceLease {
		return do(Replica, AskPeers, "comparing GTID sets with the replicas")
	}
	for _, p := range f.Peers.Answers {
		// The server would reuse its lost GTIDs, and a replica that has the originals would skip the new transactions.
		// Any other transaction that it sent and then lost would become errant on the replica without being detected;
		// see protocol.MySQL.Errant. One that a rewind removed is detected, by errantOf.
		sent := p.sentBy(m.ServerUUID).Minus(i.rolledBack())
		if lost := i.Timeline.BySource(p.Held, m.ServerUUID).Union(sent).Minus(m.Executed); !lost.IsEmpty() {
			return refuseResume(f, fmt.Sprintf("%s has %s that this server has lost: %s", p.Instance, transactions(lost), lost))
		}
	}
	if d, due := reassert(f); due && !i.Replica.ReadOnly() {
		return d
	}
	if d, due := stopReplicating(f); due {
		return d
	}
	if i.Replica.ReadOnly() {
		return beginLeading(f, i)
	}
	return openWrites(f, i)
}

// openWrites ends resume in a Cluster that accepts writes.
func openWrites(f Facts, i Intent) Decision {
	m := f.MySQL
	if d, due := tuneSemiSync(f, i, Replica); due {
		return d
	}
	if s, waits := m.SemiSync, CommitsWait(f, i); waits && (!s.SourceEnabled || s.ReplicaEnabled || s.WaitFor != i.AckCount) {
		return do(Replica, SourceSemiSync, "enabling the semi-sync source")
	} else if !waits && s.SourceEnabled {
		return do(Replica, SourceSemiSync, "disabling the semi-sync source")
	}
	if !i.Live {
		return do(Replica, Confirm, "rereading the Cluster and the Lease")
	}
	return makeWritable(f, i)
}

// stopReplicating stops replication on a primary that is about to become writable.
func stopReplicating(f Facts) (Decision, bool) {
	r := f.MySQL.Replication
	if r == nil {
		return Decision{}, false
	}
	// The relay log of an external source is applied when the user restarts that replication.
	ours := siblings(f.Instance, protocol.HostInstance(r.SourceHost))
	if rest := f.MySQL.Unapplied(); ours && !rest.IsEmpty() {
		return refuseResume(f, fmt.Sprintf("its relay log has %s left to apply: %s", transactions(rest), rest)), true
	}
	if r.IORunning {
		return do(Replica, StopReceiver, "stopping the receiver on the primary"), true
	}
	return Decision{}, false
}

// unresumable returns why this instance may not become writable, whatever the peers hold. It is checked before the
// lease is acquired.
func unresumable(f Facts, i Intent) string {
	switch {
	case i.Diverged:
		return "it is marked as diverged"
	case f.Lease.Unwatched:
		return "its watchdog process is not running"
	}
	if why := cmp.Or(lostHistory(f.MySQL.Executed, i), belowFloor(f, i.Replica)); why != "" {
		return why
	}
	if CommitsWait(f, i) && f.MySQL.SemiSync.SourceMissing {
		return "its commits would not wait for semi-sync acknowledgements: " + notLoaded("source")
	}
	if f.Refusal.ofResume(i.Generation) {
		return f.Refusal.Why
	}
	return ""
}

// reassert guards making a server writable again after an external change to read-only. That change may have had a
// reason that this manager cannot see. So every peer must be seen to be read-only and to hold nothing more, apart from
// transactions already marked as errant. Repeats are rate-limited.
func reassert(f Facts) (Decision, bool) {
	c := f.Closed
	if c == nil {
		return Decision{}, false
	}
	const why = "the server was made read-only outside the operator and stays read-only: "
	if silent := f.Peers.Silent; len(silent) > 0 {
		return wait(Replica, why+"no response from "+strings.Join(silent, ", ")), true
	}
	for _, p := range f.Peers.Answers {
		switch more := p.Held.Minus(p.WithoutData).Minus(p.Errant).Minus(f.MySQL.Executed); {
		case !p.ReadOnly:
			return wait(Replica, why+p.Instance+" is writable"), true
		case !more.IsEmpty():
			return wait(Replica, fmt.Sprintf("%s%s has %s that this instance lacks: %s", why, p.Instance, transactions(more), more)), true
		}
	}
	switch {
	case c.Recorded:
		return Decision{}, false
	case c.Wait > 0:
		return wait(Replica, fmt.Sprintf("%sit was last made writable again too recently, %s left", why, c.Wait.Round(time.Second))), true
	}
	return do(Replica, RecordReassert, "recording that the server is made writable again after an external change to read-only"), true
}

// keepPrimary is the steady state of a writable primary.
func keepPrimary(f Facts, i Intent) Decision {
	if d, due := tuneSemiSync(f, i, Primary); due {
		return d
	}
	if d, due := enableSourceWhenReady(f, i); due {
		return d
	}
	s := f.MySQL.SemiSync
	switch {
	case f.AcksOverdue && s.SourceEnabled && s.Waiting > 0:
		return do(Primary, EndWait, fmt.Sprintf("releasing commits that have waited more than %d ms for a semi-sync acknowledgement", i.AckTimeoutMillis))
	case f.LetGo && s.SourceEnabled && s.Waiting > 0:
		// The server becomes writable again as after any other step-down.
		return do(Primary, Demote, fmt.Sprintf("disconnecting clients to release %d commits that are waiting for a semi-sync acknowledgement that cannot come", s.Waiting))
	}
	if f.MySQL.Offline {
		return admitClients(f, i)
	}
	if !CommitsWait(f, i) && s.SourceEnabled {
		return disableSourceWhenConfirmed(i) // after everything that clients wait for, because it needs the API server
	}
	if replicationLeftOver(f) && s.CanAcknowledge() {
		// A large rollback can take long, during which the operator could not lower the acknowledgement count.
		return do(Primary, ResetReplica, "removing the old replication configuration")
	}
	if f.source().Channel != nil {
		return do(Primary, RemoveSource, "removing the source channel")
	}
	if f.SemiSync && s.SourceMissing {
		return rest(Primary, fmt.Sprintf("primary in generation %d; commits do not wait for semi-sync acknowledgements: %s", i.Generation, notLoaded("source")))
	}
	return rest(Primary, fmt.Sprintf("primary in generation %d", i.Generation))
}

// replicationLeftOver reports whether a primary is still configured to follow another instance, with its receiver
// stopped and everything applied.
func replicationLeftOver(f Facts) bool {
	r := f.MySQL.Replication
	return r != nil && !r.IORunning && f.MySQL.Unapplied().IsEmpty() && siblings(f.Instance, protocol.HostInstance(r.SourceHost))
}

// enableSourceWhenReady enables the semi-sync source on a writable primary. The first time, it waits until enough replicas have
// received what the primary had recently executed. A fresh clone may need to receive hours of binary log before it
// acknowledges anything.
func enableSourceWhenReady(f Facts, i Intent) (Decision, bool) {
	s := f.MySQL.SemiSync
	switch {
	case !CommitsWait(f, i) || s.SourceEnabled || s.SourceMissing || s.Clients < i.AcksBeginWith:
		return Decision{}, false
	case i.AcksBeginWith > 0 && f.Peers == nil:
		return do(Primary, AskPeers, "checking that the replicas have caught up before enabling semi-sync"), true
	case i.AcksBeginWith > 0 && f.Peers.holding(f.MySQL.Executed) < i.AcksBeginWith:
		return Decision{}, false
	case i.AcksBeginWith > 0 && s.WaitFor > i.AckCount && !i.Live:
		return do(Primary, Confirm, "rereading the Cluster before lowering the number of semi-sync acknowledgements"), true
	}
	return do(Primary, SourceSemiSync, "enabling the semi-sync source"), true
}

// disableSourceWhenConfirmed disables the semi-sync source, but only on a live intent. A watch may be stale, and the status may
// rely on acknowledgements again.
func disableSourceWhenConfirmed(i Intent) Decision {
	if !i.Live {
		return do(Primary, Confirm, "rereading the Cluster before disabling semi-sync")
	}
	return do(Primary, SourceSemiSync, "disabling the semi-sync source")
}

// siblings reports whether two instances belong to one Cluster: their names differ only in the number. Any other source
// was configured by the user.
func siblings(a, b string) bool {
	const digits = "0123456789"
	return strings.TrimRight(a, digits) == strings.TrimRight(b, digits)
}

// lostHistory returns why the executed set cannot be that of the promoted primary, or "".
func lostHistory(executed gtid.Set, i Intent) string {
	switch {
	case i.PromotionUnreadable:
		return "status.promotionGTIDExecuted is not a valid GTID set"
	case i.PromotionExecuted == nil && i.Generation > 1:
		return "status.promotionGTIDExecuted is missing"
	case i.PromotionExecuted == nil:
		return ""
	}
	if lost := i.PromotionExecuted.Minus(executed); !lost.IsEmpty() {
		return fmt.Sprintf("it lost %s that it had when it was promoted: %s", transactions(lost), lost)
	}
	return ""
}

// refuseResume records why the primary stays read-only, and releases the lease so that the operator can promote another
// instance.
func refuseResume(f Facts, why string) Decision {
	d := wait(Replica, "stays read-only: "+why)
	if f.Lease.Mine {
		d.Step.Kind = ReleaseLease
	}
	d.ResumeRefused = why
	return d
}
