package protocol

import (
	"math"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// TimelineOf returns the timeline in a Cluster's status. It includes the current primary, also before the operator has
// recorded its entry. An unreadable entry is dropped with all earlier ones, so that their history gets no verdict.
// While the Cluster follows a source, see gtid.Timeline.Following.
func TimelineOf(s *api.ClusterStatus) gtid.Timeline {
	if _, positional := gtid.ParseServerID(s.CurrentPrimaryServerUUID); !positional && s.CurrentPrimaryServerUUID != "" {
		return gtid.Timeline{}
	}
	t := gtid.NewTimeline()
	for _, e := range TimelineEntries(s) {
		handoff, err := gtid.ParseAny(e.Handoff)
		if err != nil || e.ServerID < 0 || e.ServerID > math.MaxUint32 {
			t = gtid.NewTimeline()
			continue
		}
		t = t.Append(gtid.TimelineEntry{Generation: e.Generation, ServerID: uint32(e.ServerID), Handoff: handoff, Lossless: e.Lossless})
	}
	if s.FollowsSource() && s.CurrentPrimaryServerUUID != "" {
		// An unreadable final position is empty, which makes all earlier history a fork.
		final, _ := gtid.ParseAny(s.Replica.FinalGTIDSet)
		return t.Following(final.Position(), localServerIDs(s)...)
	}
	return t
}

// TimelineEntries returns status.mariadbTimeline as it should be: its last entry is the current primary's promotion. The
// result may share memory with the status. A replica cluster adds no entries, and its promotion starts a new list.
func TimelineEntries(s *api.ClusterStatus) []api.TimelineEntry {
	id, ok := gtid.ParseServerID(s.CurrentPrimaryServerUUID)
	if !ok || s.CurrentPrimary == "" || s.FollowsSource() {
		return s.MariaDBTimeline
	}
	claim := api.TimelineEntry{
		Generation: s.CurrentPrimaryGeneration, Instance: s.CurrentPrimary, ServerID: int64(id), Handoff: s.PromotionGTIDExecuted,
	}
	if t := s.PrimaryTransition; t != nil && t.Generation == claim.Generation && t.To == claim.Instance {
		claim.Lossless = t.Lossless
	}
	entries := s.MariaDBTimeline
	if r := s.Replica; r != nil && r.PromotedGeneration > 0 {
		start := promotedPosition(r)
		if r.PromotedGeneration == claim.Generation {
			claim.Handoff, claim.Lossless = start, false
		}
		entries = sincePromotion(entries, r.PromotedGeneration, start)
	}
	n := len(entries)
	for ; n > 0 && entries[n-1].Generation >= claim.Generation; n-- {
		recorded := entries[n-1]
		if recorded.Lossless = claim.Lossless; recorded == claim {
			return entries[:n:n]
		}
	}
	return append(entries[:n:n], claim)
}

// Resolved returns a copy whose GTID sets are resolved by the Cluster's timeline, so that they can be compared with
// those of other servers. It returns nil for nil.
func (m *MySQL) Resolved(t gtid.Timeline) *MySQL {
	if m == nil {
		return nil
	}
	out := *m
	var received gtid.Set
	if m.Replication != nil {
		r := *m.Replication
		received, r.Received = r.Received, t.Resolve(r.Received)
		// A MariaDB position includes everything that the replica had before it connected. The source is known to have
		// all of that only if it accepted the position and still has the same data.
		if r.Forked() || !t.CouldSend(r.SourceUUID, r.Received) {
			r.SourceUUID = ""
		}
		out.Replication = &r
	}
	out.Executed, out.Purged = t.ResolveReplica(m.ServerUUID, m.Executed, m.Replicated, received), t.Resolve(m.Purged)
	return &out
}

// Strays returns the transactions that a read-only server originated itself. The set changes only if a session writes
// there despite read-only. t resolves the sets.
func (m *MySQL) Strays(t gtid.Timeline) gtid.Set {
	if m == nil || m.Writable() {
		return gtid.Set{}
	}
	return t.BySource(m.Executed, m.ServerUUID)
}

// Errant returns what this server holds and a primary never had. executed is the primary's executed set at its last
// read. The primary may have committed and replicated more since, so Errant excludes the transactions with the
// primary's UUID. It also excludes everything received from the primary under any UUID, because a binary log that is
// replayed through the primary keeps its original GTIDs. Transactions without data are not errant.
// t resolves the sets.
func (m *MySQL) Errant(t gtid.Timeline, executed gtid.Set, serverUUID string) gtid.Set {
	held := m.Held()
	return held.Minus(executed).Minus(m.WithoutData).Minus(t.BySource(held, serverUUID)).Minus(m.ReceivedFrom(serverUUID)).Union(m.ReusedIn(t))
}

// SameHistory is false if a reset of the binary log is known to separate two servers. Equal GTIDs then name different
// transactions.
func (m *MySQL) SameHistory(other *MySQL) bool {
	return m.History == 0 || other.History == 0 || m.History == other.History
}
