package sim

import (
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// truncation has the position after crash recovery, and the successor's at its promotion.
type truncation struct{ recovered, handoff gtid.Set }

// truncatedAt is protocol.MySQL.TruncatedAt. The manager starts no replication thread while it is set.
func (s *server) truncatedAt() *gtid.Set {
	if s.truncation == nil {
		return nil
	}
	m := protocol.MySQL{ReadOnly: s.readOnly, Executed: s.w.sets.at(positionOf(s.log)), Replicated: s.w.sets.at(s.applied)}
	m.NoteTruncation(s.truncation.recovered, s.truncation.handoff)
	return m.TruncatedAt
}

// recoverThen decides, by the shipped rule, whether crash recovery truncates the binary log, and then starts the server.
func (m *manager) recoverThen(waited time.Duration, live bool, start func()) {
	s, crash := m.srv(), m.crash(waited)
	switch m.w.rules.Recovery(crash) {
	case role.AwaitSuccessor:
		m.awaitSuccessor(waited, live, func(waited time.Duration, live bool) { m.recoverThen(waited, live, start) })
		return
	case role.TruncateTail:
		m.say("truncates the last %d transactions of the binary log", s.tail)
		m.w.checkTruncation(s, s.log[len(s.log)-min(s.tail, len(s.log)):])
		s.log = s.log[:len(s.log)-min(s.tail, len(s.log))]
		if next := crash.LastTenure() + 1; next > 0 && next < len(crash.Tenures) {
			handoff := unresolved(m.cluster.c.Status.MariaDBTimeline[next].Handoff).Position()
			s.owed = s.owed.Union(handoff)
			if s.truncation == nil || !s.truncation.handoff.Equal(handoff) {
				s.truncation = &truncation{recovered: m.w.sets.at(positionOf(s.log)), handoff: handoff}
			}
		}
	case role.KeepTail:
	}
	s.unclean, s.tail = false, 0
	start()
}

// crash is what the manager knows before it starts the server.
func (m *manager) crash(waited time.Duration) role.Crash {
	s := m.srv()
	return role.Crash{Instance: m.me(), Unclean: s.unclean, Replica: s.configured, Lapsed: s.storedLapse != nil, Waited: waited}.WithCluster(m.cluster.cluster())
}
