package report

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// trackBlocked measures how long a writable primary has gone without acknowledgements. The caller holds the lock.
func (r *Reporter) trackBlocked(m *protocol.MySQL, readAt time.Duration) {
	s := m.SemiSync
	r.blockedFor = r.acks.Track(m.Writable() && (s.Waiting > 0 || !s.CanAcknowledge()), s.Done, readAt)
}

// withBlocked sets SemiSync.Stalled and SemiSync.Blocked from the regular reads. The caller holds the lock.
func (r *Reporter) withBlocked(m *protocol.MySQL) *protocol.MySQL {
	if m == nil || r.blockedFor < protocol.StalledAfter {
		return m
	}
	out := *m
	out.SemiSync.Stalled, out.SemiSync.Blocked = true, r.blockedFor >= protocol.BlockedAfter
	return &out
}
