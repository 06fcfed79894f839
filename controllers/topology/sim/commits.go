package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// unseen is a timeout that no run lasts long enough to reach, so it needs no timer.
const unseen = 10 * time.Minute

// ackTimeout returns the spec's timeout for acknowledgements.
func ackTimeout(c *api.Cluster) time.Duration {
	if s := c.Spec.MySQL.SemiSync; s != nil {
		return time.Duration(s.TimeoutMillis) * time.Millisecond
	}
	return unseen
}

// await makes the last transaction in the log, and its client, wait for acknowledgements.
func (s *server) await() {
	if s.waiting == 0 {
		s.movedAt = s.w.t
	}
	s.waiting++
	s.clients++
	s.pod.mgr.watchCommits()
	s.mayCancel()
	if s.timeout >= unseen {
		return
	}
	end := len(s.log)
	s.w.after(s.p, s.timeout, func() {
		if s.sourceOn && !s.lapsed && len(s.log)-s.waiting < end {
			s.lapse()
		}
	})
}

// lapse handles a timeout of the acknowledgements. Commits continue without them until enough replicas have caught up.
func (s *server) lapse() {
	s.w.say(name(s.n), "continues without acknowledgements: they timed out after %s", s.timeout)
	s.lapsed = true
	s.release()
	s.pod.mgr.noticed()
}

// release completes all waiting commits. Clients that are still connected get a success.
func (s *server) release() {
	for s.waiting > 0 {
		s.commitOne(s.w.answeredAlone)
	}
}

// commit completes the commits that enough replicas have acknowledged.
func (s *server) commit() {
	for s.waiting > 0 && s.acks(len(s.log)-s.waiting) >= s.waitFor {
		s.guard.acknowledge()
		s.commitOne(s.answer(len(s.log) - s.waiting))
	}
	if s.lapsed && s.sourceOn && s.acks(len(s.log)-1) >= s.waitFor {
		s.w.say(name(s.n), "waits for acknowledgements again")
		s.lapsed = false
		s.pod.mgr.noticed()
	}
}

// acks is how many replicas have acknowledged the log up to this transaction.
func (s *server) acks(at int) int {
	n := 0
	for _, acked := range s.acked {
		if acked > at {
			n++
		}
	}
	if s.outside > at {
		n++
	}
	return n
}

func (s *server) commitOne(tell func(*server, txn)) {
	id := s.log[len(s.log)-s.waiting].id
	s.waiting--
	s.movedAt = s.w.t
	s.done++
	if s.clients > s.waiting {
		s.clients = s.waiting
		if tell != nil {
			tell(s, id)
		}
	}
}

func (s *server) setSemiSync(source, replica bool, waitFor int) {
	source, replica = source && !s.bare, replica && !s.bare
	if waitFor > 0 {
		s.waitFor = waitFor
	}
	if source != s.sourceOn {
		s.sourceOn = source
		s.release()
		s.lapsed = s.lapsed && !source
	}
	if source {
		s.commit()
		s.pod.mgr.watchCommits()
	}
	if s.replicaOn != replica {
		s.replicaOn = replica
		if s.io {
			s.stopReceiver()
			s.io = true
			s.connect()
		}
	}
	s.apply()
}

// stalls reports whether commits wait for several replicas, and none has completed for a while.
func (s *server) stalls() bool {
	return s.waiting > 0 && s.waitFor > 1 && !s.readOnly && s.w.t-s.movedAt >= protocol.StalledAfter
}

// watchCommits publishes a report when acknowledgements stop, and when they resume.
func (m *manager) watchCommits() {
	s := m.srv()
	if m.w.cfg.Implied {
		m.watchLastAcker()
		return
	}
	if m.watching || s.waitFor < 2 || s.waiting == 0 && !m.stalled {
		return
	}
	m.watching = true
	pause := m.w.between(0, pace.AcksEvery)
	if !m.stalled {
		pause += protocol.StalledAfter
	}
	m.w.after(m.p, pause, func() {
		m.watching = false
		if now := s.stalls(); now != m.stalled {
			m.stalled = now
			m.publish(m.decision)
		}
		m.watchCommits()
	})
}

// acksOverdue reports whether commits have waited longer than the spec's timeout, plus a margin in which the server
// would have timed them out itself.
func (m *manager) acksOverdue(facts *protocol.MySQL, millis int64, now time.Duration) bool {
	if facts == nil || !facts.SemiSync.SourceEnabled || millis == 0 {
		m.waitsAt = -1
		return false
	}
	if facts.SemiSync.Done != m.ended {
		m.waitsAt, m.ended = -1, facts.SemiSync.Done
	}
	return lasts(&m.waitsAt, facts.SemiSync.Waiting > 0, now) >= time.Duration(millis)*time.Millisecond+pace.AckMargin
}

// lapseReported is the minimum time for which a manager reports that commits continued without acknowledgements.
const lapseReported = 10 * time.Second

// lapseUnrecorded reports whether the manager released waiting commits and the status may not record that yet.
func (m *manager) lapseUnrecorded() bool {
	if m.letFor == 0 || m.cluster == nil {
		return false
	}
	st := &m.cluster.c.Status
	if st.CurrentPrimaryGeneration != m.letFor || st.SemiSync == nil ||
		lapsed(st) && st.SemiSync.Lapse.Generation == m.letFor && m.now()-m.let >= lapseReported {
		m.letFor = 0
	}
	return m.letFor != 0
}

// setAcks handles the operator's request for a new acknowledgement count, between two role steps. It does nothing if
// the caller has disconnected.
func (m *manager) setAcks(want protocol.SemiSyncSettings, gone func() bool, done func(bool)) {
	m.step.enter(func() {
		set := func(c *stored) {
			m.countAcks(c, want, gone, func(ok bool) {
				m.step.leave()
				done(ok)
			})
		}
		if want.WaitFor >= m.srv().waitFor {
			set(m.cluster)
			return
		}
		m.live(set)
	})
}

func (m *manager) countAcks(c *stored, want protocol.SemiSyncSettings, gone func() bool, done func(bool)) {
	s := m.srv()
	if gone() || c == nil || m.w.rules.acksRefused(m, c, want) || !s.accepting() || !s.sourceOn {
		done(false)
		return
	}
	m.statement(semisync.SetTimeout, func() bool {
		s.setSemiSync(true, false, want.WaitFor)
		m.noticed()
		return true
	}, done)
}

// gate admits one caller at a time.
type gate struct {
	busy  bool
	queue []func()
}

func (g *gate) enter(do func()) {
	if g.busy {
		g.queue = append(g.queue, do)
		return
	}
	g.busy = true
	do()
}

// leave admits the next caller, and reports whether there was one.
func (g *gate) leave() bool {
	if len(g.queue) == 0 {
		g.busy = false
		return false
	}
	next := g.queue[0]
	g.queue = g.queue[1:]
	next()
	return true
}
