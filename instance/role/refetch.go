package role

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// RefetchAfter is how long the primary's commits wait for a replica to apply a relay log that a start of the receiver
// deletes. After that, the replica discards the rest and fetches it again.
const RefetchAfter = time.Second

// MayRefetch reports whether this replica could acknowledge sooner by discarding its relay log, after a change of
// primary or its own restart.
func MayRefetch(f Facts, i Intent) bool {
	if !f.PurgesRelayLog || i.CurrentPrimary == f.Instance || f.MySQL.Unapplied().IsEmpty() || i.pending() != nil {
		return false
	}
	r := f.MySQL.Replication
	acks := f.SemiSync && i.NonAcker == 0 && f.MySQL.SemiSync.ReplicaEnabled && !i.Replica.ReadOnly()
	refused := relayLogFromPrimary(f, i) && r.IOErrno != 0
	return acks && !r.IORunning && !refused && f.MySQL.TruncatedAt == nil
}

// relayLogFromPrimary reports whether the relay log came from the current primary.
func relayLogFromPrimary(f Facts, i Intent) bool {
	return protocol.HostInstance(f.MySQL.Replication.SourceHost) == i.CurrentPrimary
}

// BacklogKeepers returns the replicas that a restarted replica must query, besides the primary, before it may discard its
// relay log. It returns none at any other time.
func BacklogKeepers(f Facts, i Intent, s *api.ClusterStatus) []string {
	if !f.RefetchDue || !MayRefetch(f, i) || !relayLogFromPrimary(f, i) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool {
		return name == f.Instance || name == i.CurrentPrimary || s.Leaves(name) || s.Down(name) || s.NonAcker(name).Generation != 0
	})
}

// peerKeepsBacklog reports whether another acker holds all that this replica holds, and will not discard it in turn.
// Of several restarted replicas, the one that holds most keeps its relay log; among equals, the first by name.
func peerKeepsBacklog(f Facts, primary Peer) bool {
	held := f.MySQL.Held()
	return slices.ContainsFunc(f.Peers.Answers, func(p Peer) bool {
		acker := p.Instance != primary.Instance && p.Generation == primary.Generation && !p.NonAcker
		sameHistory := p.Errant.IsEmpty() && primary.Executed.Contains(p.Held)
		keeps := !held.Contains(p.Held) || p.Instance < f.Instance
		return acker && sameHistory && p.Held.Contains(held) && keeps
	})
}

// refetch follows the primary without applying the relay log first, if no other replica acknowledges its commits.
//
// Each discarded transaction must remain on two instances, which is what one acknowledgement guarantees. One is the
// primary. The other is its predecessor, which committed the transaction, or else another acker. The replica reports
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
	if relayLogFromPrimary(f, i) && !peerKeepsBacklog(f, p) {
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
