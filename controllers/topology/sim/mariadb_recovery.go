package sim

import (
	"time"

	"cnmsql.co/operator/instance/role"
)

// recoverThen decides, by the shipped rule, whether crash recovery truncates the binary log, and then starts the server.
func (m *manager) recoverThen(waited time.Duration, start func()) {
	const poll = 250 * time.Millisecond
	s, crash := m.srv(), m.crash(waited)
	switch m.w.rules.Recovery(crash) {
	case role.AwaitSuccessor:
		m.recovering = true
		m.w.later(m.p, poll, func() {
			if m.recovering = false; !m.held && !s.p.alive && !m.pod.stopping {
				m.recoverThen(waited+poll, start)
			}
		})
		return
	case role.TruncateTail:
		if next := crash.LastTenure() + 1; next > 0 && next < len(crash.Tenures) {
			s.owed = s.owed.Union(unresolved(m.cluster.c.Status.MariaDBTimeline[next].Handoff).Position())
		}
		m.say("truncates the last %d transactions of the binary log", s.tail)
		s.log = s.log[:len(s.log)-min(s.tail, len(s.log))]
	case role.KeepTail:
	}
	s.unclean, s.tail = false, 0
	start()
}

// crash is what the manager knows before it starts the server.
func (m *manager) crash(waited time.Duration) role.Crash {
	return role.Crash{Instance: m.me(), Unclean: m.srv().unclean, Replica: m.srv().configured, Waited: waited}.WithCluster(m.cluster.cluster())
}
