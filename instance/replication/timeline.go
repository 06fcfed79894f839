package replication

import "cnmsql.co/operator/instance/role"

// resolve interprets the server's GTIDs on the timeline of the Cluster as it was just read. It discards peer responses
// that were resolved on an incompatible timeline.
func (l *Loop) resolve(m *moment, f *role.Facts) {
	t := m.intent.Timeline
	if !t.Extends(l.timeline) {
		l.peers, f.Peers = nil, nil
	}
	l.timeline, f.MySQL = t, m.reported.Resolved(t)
}

// leaseFacts returns the state of the lease with its handoff resolved.
func (l *Loop) leaseFacts() role.LeaseFacts {
	f := l.o.Keeper.Facts()
	if f.Handoff != nil {
		f.Handoff = new(l.timeline.Resolve(*f.Handoff))
	}
	return f
}
