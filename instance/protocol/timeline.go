package protocol

import "cnmsql.co/operator/instance/gtid"

// Resolved returns a copy whose GTID sets are resolved by the Cluster's timeline, so that they can be compared with
// those of other servers. It returns nil for nil.
func (m *MySQL) Resolved(t gtid.Timeline) *MySQL {
	if m == nil {
		return nil
	}
	out := *m
	out.Executed, out.Purged = t.Resolve(m.Executed), t.Resolve(m.Purged)
	if m.Replication != nil {
		r := *m.Replication
		r.Received = t.Resolve(r.Received)
		out.Replication = &r
	}
	return &out
}

// StraysIn is Strays for sets that are resolved by t.
func (m *MySQL) StraysIn(t gtid.Timeline) gtid.Set {
	if m == nil || m.Writable() {
		return gtid.Set{}
	}
	return t.BySource(m.Executed, m.ServerUUID)
}

// ErrantIn is Errant for sets that are resolved by t.
func (m *MySQL) ErrantIn(t gtid.Timeline, executed gtid.Set, serverUUID string) gtid.Set {
	held := m.Held()
	return held.Minus(executed).Minus(t.BySource(held, serverUUID)).Minus(m.ReceivedFrom(serverUUID))
}
