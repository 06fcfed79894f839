package role

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// AckRecord states that a MySQL primary confirms a commit to its client only after instances have acknowledged it. The
// operator may never learn that a partitioned primary stopped doing so. So the primary keeps this record on its volume,
// and is not rewound without it. The zero value is no record.
//
// The manager must:
//   - pass every state that it reads from the server to AckWatch.Observe, in the order of the reads, with the
//     timeout that is in force (TimeoutWatch);
//   - store the watch's Record whenever it changes. A change to an existing record, including its removal, must be
//     durable before that state is acted on or reported. A first record may be written in the background;
//   - remove the record durably, and use a new AckWatch, before each start of mysqld: after DecideRecovery and the cut.
type AckRecord struct {
	// Generation is the currentPrimaryGeneration in which this instance was the primary.
	Generation int64 `json:"generation"`
	// Exempt holds the transactions from before the record, which may have been confirmed without an acknowledgement.
	Exempt gtid.Set `json:"exempt"`
}

// IsZero reports whether there is no record.
func (r AckRecord) IsZero() bool { return r.Generation == 0 }

// Equal reports whether two records are the same.
func (r AckRecord) Equal(other AckRecord) bool {
	return r.Generation == other.Generation && r.Exempt.Equal(other.Exempt)
}

// AckWatch derives the AckRecord of one mysqld process from its successive states. The zero value is ready for use.
type AckWatch struct {
	// Record is what the volume must hold.
	Record AckRecord
	// enforced is true if the last state waited for acknowledgements, and lapses is that state's count of lapses.
	enforced bool
	lapses   uint64
}

// Observe returns the watch after the server was read as m. cluster is the Cluster as last seen, or nil.
func (w AckWatch) Observe(instance string, m *protocol.MySQL, cluster *api.Cluster) AckWatch {
	if m == nil {
		return w
	}
	if !enforcesAcks(m.SemiSync) || !Rewindable(cluster) {
		return AckWatch{}
	}
	next := AckWatch{enforced: true, lapses: m.SemiSync.Lapses}
	unbroken := w.enforced && w.lapses == next.lapses
	if unbroken {
		next.Record = w.Record
	}
	// The parts of m are not read at one instant. The GTID sets of a writable server cover all unacknowledged commits
	// only if an earlier read already showed that they had ended.
	if s := &cluster.Status; s.CurrentPrimary == instance && next.Record.Generation != s.CurrentPrimaryGeneration && (unbroken || m.Closed()) {
		next.Record = AckRecord{Generation: s.CurrentPrimaryGeneration, Exempt: m.Executed.Union(m.Committing)}
	}
	return next
}

// enforcesAcks reports whether a commit returns only after instances have acknowledged it. A timeout rules that out,
// because the server may fail before its manager sees that the timeout has expired.
func enforcesAcks(s protocol.SemiSync) bool {
	return s.SourceEnabled && s.SourceActive && len(s.Outsiders) == 0 && s.TimeoutMillis >= api.LongestSemiSyncTimeout
}

// Rewindable reports whether the primary of this MySQL Cluster can be replaced and then rewound. cluster may be nil.
func Rewindable(cluster *api.Cluster) bool {
	if cluster == nil || !cluster.Spec.RewindEnabled() || !cluster.SemiSyncEnabled() || cluster.Status.FollowsSource() {
		return false
	}
	if dialect, err := flavor.DialectOf(flavor.Flavor(cluster.Spec.Flavor)); err != nil || dialect.IsMariaDB() {
		return false // the server truncates its binary log itself
	}
	timeout := cluster.Spec.MySQL.SemiSync.TimeoutMillis
	return len(cluster.Status.InstanceNames) > 1 && (timeout == 0 || timeout >= api.LongestSemiSyncTimeout)
}
