package protocol

import "cnmsql.co/operator/internal/mysql/gtid"

// NoteTruncation sets TruncatedAt in the unresolved facts of a former MariaDB primary. Crash recovery left it at
// recovered, and its successor was promoted with handoff. Until it has replicated the rest, a local write gets the GTID
// of a transaction that the successor has, so no comparison of positions would find it.
func (m *MySQL) NoteTruncation(recovered, handoff gtid.Set) {
	known := recovered.Union(m.Replicated)
	if m.Writable() || known.Contains(handoff) || known.Contains(m.Executed) {
		return
	}
	r := m.Replication
	m.TruncatedAt, m.ReuseUndecided = &known, r != nil && r.SQLRunning && r.Received.Contains(m.Executed)
}

// ReusedIn returns the local writes of a server after the truncation of its binary log, for sets that are resolved by t.
// They are errant although the primary has other transactions with the same GTIDs.
func (m *MySQL) ReusedIn(t gtid.Timeline) gtid.Set {
	if m == nil || m.TruncatedAt == nil || m.ReuseUndecided {
		return gtid.Set{}
	}
	return m.Executed.Minus(t.Resolve(*m.TruncatedAt))
}
