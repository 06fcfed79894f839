package role

import (
	"fmt"
	"time"

	"cnmsql.co/operator/instance/protocol"
)

// RefetchAfter is how long a new primary's commits wait for a replica to apply a relay log that a change of source
// deletes. After that, the replica discards the rest and fetches it again.
const RefetchAfter = time.Second

// MayRefetch reports whether this replica could acknowledge a new primary sooner by discarding its relay log.
func MayRefetch(f Facts, i Intent) bool {
	if !BacklogDelaysFollow(f, i) || i.pending() != nil {
		return false
	}
	r := f.MySQL.Replication
	acks := f.SemiSync && i.NonAcker == 0 && f.MySQL.SemiSync.ReplicaEnabled && !i.Replica.ReadOnly()
	return acks && !r.IORunning && protocol.HostInstance(r.SourceHost) != i.CurrentPrimary && f.MySQL.TruncatedAt == nil
}

// refetch follows a new primary without applying the relay log first, if no other replica acknowledges its commits.
//
// The primary must have all of the relay log in its binary log. Each discarded transaction is then still on the primary
// that committed it and on its successor, which is what one acknowledgement guarantees. The replica reports
// protocol.MySQL.RelayLogLost until it has them again, so no election relies on it meanwhile.
func refetch(f Facts, i Intent) (Decision, bool) {
	if !f.RefetchDue || !MayRefetch(f, i) {
		return Decision{}, false
	}
	if f.Peers == nil {
		return do(Replica, AskPeers, "checking whether the commits of "+i.CurrentPrimary+" wait for this replica"), true
	}
	m := f.MySQL
	p, answered := f.Peers.find(i.CurrentPrimary)
	if !answered || p.Generation != i.Generation || !p.LacksAckers {
		return Decision{}, false
	}
	held := m.Held()
	errant, _ := errantOf(f, i, p)
	if canSend := p.Executed.Contains(held) && m.Executed.Contains(p.Purged); !canSend || !errant.IsEmpty() {
		return Decision{}, false
	}
	if d, due := enableAcks(f, i); due {
		return d, true
	}
	d := do(Replica, Follow, fmt.Sprintf("replicating from %s, whose commits wait for this replica; fetching %s again",
		i.CurrentPrimary, transactions(m.Unapplied())))
	d.Step.Source, d.Step.Executed, d.Step.Discard = i.CurrentPrimary, &held, true
	return d, true
}
