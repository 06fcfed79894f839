package role

import (
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// resume makes the instance that the Cluster names as its primary writable: after its promotion, after a
// restart of the server or the container, after a fence of its own, or after a switchover that was ended.
func resume(f Facts, i Intent) Decision {
	m := f.MySQL
	if m.Writable() {
		return keepPrimary(f, i)
	}
	if !m.Closed() {
		return do(Replica, Demote, "setting super_read_only because the server is only partly read-only")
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
		// Its own numbers would be given out a second time, and whoever has the first ones would skip the second. What else it
		// sent, and lost, would be errant from now on where it is, and nobody would see that: see protocol.MySQL.Errant.
		if lost := i.Timeline.BySource(p.Held, m.ServerUUID).Union(p.sentBy(m.ServerUUID)).Minus(m.Executed); !lost.IsEmpty() {
			return refuseResume(f, fmt.Sprintf("%s has %s that this server has lost: %s", p.Instance, transactions(lost), lost))
		}
	}
	if d, due := reassert(f); due {
		return d
	}
	if d, due := followsNobody(f); due {
		return d
	}
	if d, due := tuning(f, i, Replica); due {
		return d
	}
	if s := m.SemiSync; f.SemiSync && (!s.SourceEnabled || s.ReplicaEnabled || s.WaitFor != i.AckCount) {
		return do(Replica, SourceSemiSync, "enabling the semi-sync source")
	} else if !f.SemiSync && s.SourceEnabled {
		return do(Replica, SourceSemiSync, "disabling the semi-sync source")
	}
	if !i.Live {
		return do(Replica, Confirm, "rereading the Cluster and the Lease")
	}
	return do(Replica, OpenWrites, "making the server writable")
}

// followsNobody ends the replication of a primary that opens.
func followsNobody(f Facts) (Decision, bool) {
	r := f.MySQL.Replication
	if r == nil {
		return Decision{}, false
	}
	// What a person replicates from elsewhere is applied once that person starts it again.
	ours := siblings(f.Instance, protocol.HostInstance(r.SourceHost))
	if rest := f.MySQL.Unapplied(); ours && !rest.IsEmpty() {
		return refuseResume(f, fmt.Sprintf("its relay log has %s left to apply: %s", transactions(rest), rest)), true
	}
	if r.IORunning {
		return do(Replica, StopReceiver, "stopping the receiver on the primary"), true
	}
	return Decision{}, false
}

// unresumable says why this instance may not open again, whatever the others hold, before the lease is asked for.
func unresumable(f Facts, i Intent) string {
	switch {
	case i.Diverged:
		return "it is marked as diverged"
	case f.Lease.Unwatched:
		return "its watchdog process is not running"
	}
	if why := lostHistory(f.MySQL.Executed, i); why != "" {
		return why
	}
	if f.SemiSync && f.MySQL.SemiSync.SourceMissing {
		return "its commits would not wait for semi-sync acknowledgements: " + notLoaded("source")
	}
	if f.Refusal.ofResume(i.Generation) {
		return f.Refusal.Why
	}
	return ""
}

// reassert is what comes before a server is opened again that somebody else made read-only. Whoever did that may
// know something that this manager does not: so every other instance has to be seen read-only and to hold nothing
// more, and it is not done over and over.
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
		switch more := p.Held.Minus(f.MySQL.Executed); {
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
	if d, due := tuning(f, i, Primary); due {
		return d
	}
	if d, due := beginToWait(f, i); due {
		return d
	}
	s := f.MySQL.SemiSync
	switch {
	case f.AcksOverdue && s.SourceEnabled && s.Waiting > 0:
		return do(Primary, EndWait, fmt.Sprintf("releasing commits that have waited more than %d ms for a semi-sync acknowledgement", i.AckTimeoutMillis))
	case f.LetGo && s.SourceEnabled && s.Waiting > 0:
		// It is opened again as after any other step-down.
		return do(Primary, Demote, fmt.Sprintf("disconnecting clients to release %d commits that are waiting for a semi-sync acknowledgement that cannot come", s.Waiting))
	}
	if f.MySQL.Offline {
		return do(Primary, AdmitClients, "admitting clients")
	}
	if !f.SemiSync && s.SourceEnabled {
		return stopWaiting(i) // after all else that clients wait for, since it needs the API server
	}
	if replicationLeftOver(f) && s.CanAcknowledge() {
		// It can take a minute, in which the operator's request to wait for fewer replicas would not be taken.
		return do(Primary, ResetReplica, "removing the old replication configuration")
	}
	if f.SemiSync && s.SourceMissing {
		return rest(Primary, fmt.Sprintf("primary in generation %d; commits do not wait for semi-sync acknowledgements: %s", i.Generation, notLoaded("source")))
	}
	return rest(Primary, fmt.Sprintf("primary in generation %d", i.Generation))
}

// replicationLeftOver reports whether a primary is still set to follow another instance, of which it receives nothing and has
// applied everything.
func replicationLeftOver(f Facts) bool {
	r := f.MySQL.Replication
	return r != nil && !r.IORunning && f.MySQL.Unapplied().IsEmpty() && siblings(f.Instance, protocol.HostInstance(r.SourceHost))
}

// beginToWait has the commits of a primary that takes writes wait for acknowledgements: for the first time only once enough
// replicas have received what it had executed a moment ago. One that has just been cloned may have hours of the binary log to
// receive before it acknowledges anything.
func beginToWait(f Facts, i Intent) (Decision, bool) {
	s := f.MySQL.SemiSync
	switch {
	case !f.SemiSync || s.SourceEnabled || s.SourceMissing || s.Clients < i.AcksBeginWith:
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

// stopWaiting switches acknowledgements off, but not on the word of a watch: they may have been asked for again since.
func stopWaiting(i Intent) Decision {
	if !i.Live {
		return do(Primary, Confirm, "rereading the Cluster before disabling semi-sync")
	}
	return do(Primary, SourceSemiSync, "disabling the semi-sync source")
}

// siblings tells that two instances are of one Cluster: their names differ in the number only. From any other
// source, a person replicates.
func siblings(a, b string) bool {
	const digits = "0123456789"
	return strings.TrimRight(a, digits) == strings.TrimRight(b, digits)
}

// lostHistory says why the executed set is not that of the primary which was promoted.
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

// refuseResume says why the role is not taken up again, and gives the lease back: the operator may promote
// another instance.
func refuseResume(f Facts, why string) Decision {
	d := wait(Replica, "stays read-only: "+why)
	if f.Lease.Mine {
		d.Step.Kind = ReleaseLease
	}
	d.ResumeRefused = why
	return d
}
