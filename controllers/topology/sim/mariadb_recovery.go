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
	crash := role.Crash{Instance: m.me(), Unclean: m.srv().unclean, Replica: m.srv().configured, Waited: waited}
	if m.cluster == nil {
		return crash
	}
	c := m.cluster.c
	st := &c.Status
	crash.CurrentPrimary, crash.Generation = st.CurrentPrimary, st.CurrentPrimaryGeneration
	crash.SemiSync, crash.Alone, crash.FailoverDelayed = c.SemiSyncEnabled(), len(st.InstanceNames) < 2, c.Spec.FailoverDelay > 0
	if t := st.PendingTransition(); t != nil {
		crash.Target = t.To
	}
	for _, e := range st.MariaDBTimeline {
		crash.Tenures = append(crash.Tenures, role.Tenure{Generation: e.Generation, Instance: e.Instance, Lossless: e.Lossless})
	}
	return crash
}
