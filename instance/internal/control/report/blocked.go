package report

import (
	"time"

	"cnmsql.co/operator/instance/protocol"
)

// trackBlocked measures how long a writable primary has gone without acknowledgements. The caller holds the lock.
func (r *Reporter) trackBlocked(m *protocol.MySQL, readAt time.Duration) {
	s := m.SemiSync
	r.blockedFor = r.acks.Track(m.Writable() && (s.Waiting > 0 || !s.CanAcknowledge()), s.Done, readAt)
}

// Blocked reports whether a primary that can be revoked had gone without acknowledgements for the failure timeout when
// its server was last read.
func (r *Reporter) Blocked() bool {
	c := r.o.Watcher.Cluster()
	r.mu.Lock()
	defer r.mu.Unlock()
	return c != nil && c.Spec.FencesByAcknowledgements() && r.facts != nil && r.blockedFor >= c.Spec.FailureTimeout()
}

// withBlocked sets SemiSync.Blocked. The caller holds the lock.
func (r *Reporter) withBlocked(m *protocol.MySQL) *protocol.MySQL {
	if m == nil || r.blockedFor < protocol.BlockedAfter {
		return m
	}
	out := *m
	out.SemiSync.Blocked = true
	return &out
}
