package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// rewindVolume is what a MySQL volume keeps for a rewind. After a crash, the last mariadbVolume.tail transactions of the
// binary log are only prepared in InnoDB.
type rewindVolume struct {
	ackRecord role.AckRecord
	// lastFile is the position in the log at which its last file begins.
	lastFile int
	// renamed is the index in uuid that the last rewind gave the server, or 0.
	renamed uint8
	rewind  *protocol.Rewind
	// metID is the index in uuid of the source that last responded.
	metID uint8
}

// id is the index in uuid of the server's server_uuid.
func (s *server) id() uint8 {
	if s.renamed != 0 {
		return s.renamed
	}
	return s.w.base + uint8(s.n) // #nosec G115 -- at most five
}

// leavePrepared records what a crash leaves prepared: the commits that wait, and the last completed ones, because InnoDB
// does not flush the record of a commit. A killed process loses less of that than a node that loses power.
func (s *server) leavePrepared() {
	unflushed := 1
	if s.w.nodes[s.n].down {
		unflushed = 8
	}
	s.unclean = !s.readOnly || s.w.chance(50)
	s.tail = min(s.waiting+s.w.rng.IntN(unflushed+1), s.wrote)
}

// watchAcks keeps the record on the volume, by the shipped rule, whenever the manager has read its server.
func (m *manager) watchAcks(facts *protocol.MySQL) {
	if facts == nil || !m.srv().p.alive {
		return
	}
	m.timeouts = m.timeouts.Observe(facts.SemiSync).At(m.now())
	if !m.w.cfg.Rewind {
		return
	}
	m.ackWatch = m.ackWatch.Observe(m.me(), m.timeouts.InForce(facts), m.cluster.cluster())
	m.srv().ackRecord = m.ackWatch.Record
}

// rewindThen decides, by the shipped rule, whether the binary log is cut, and then starts the server. live is true if
// the Cluster was just read from the API server.
func (m *manager) rewindThen(waited time.Duration, live bool, start func()) {
	s := m.srv()
	crash := role.Crash{Instance: m.me(), Unclean: s.unclean, Waited: waited, Cuts: true, Acks: s.ackRecord, Live: live}.WithCluster(m.cluster.cluster())
	switch m.w.rules.Recovery(crash) {
	case role.AwaitSuccessor:
		m.awaitSuccessor(waited, live, func(waited time.Duration, live bool) { m.rewindThen(waited, live, start) })
		return
	case role.TruncateTail:
		m.cut(*crash.Keep, crash.Generation)
	case role.KeepTail:
		if why := role.DecideRewind(crash).Why; why != "" {
			m.say("does not rewind: %s", why)
		}
	}
	s.unclean, s.tail, s.lastFile = false, 0, len(s.log)
	s.ackRecord, m.ackWatch = role.AckRecord{}, role.AckWatch{}
	start()
}

// awaitSuccessor reads the Cluster from the API server after a pause, and decides again.
func (m *manager) awaitSuccessor(waited time.Duration, live bool, decide func(waited time.Duration, live bool)) {
	const poll = 250 * time.Millisecond
	m.recovering = true
	m.publish(m.decision)
	began := m.now()
	m.w.later(m.p, poll, func() {
		m.live(func(c *stored) {
			if live && c != nil {
				waited += m.now() - began
			}
			if m.recovering = false; !m.held && !m.srv().p.alive && !m.pod.stopping {
				decide(waited, c != nil)
			}
		})
	})
}

// cut removes the transactions at the end of the last file that are not in keep, and renames the server. Those that
// InnoDB has committed stay, because their GTIDs return from the undo log.
//
// W1: no cut removes a commit that a client saw succeed.
func (m *manager) cut(keep gtid.Set, generation int64) {
	w, s := m.w, m.srv()
	kept := func(e entry) bool {
		var upTo numbers
		upTo[e.source] = e.number
		return keep.Contains(w.sets.of(upTo))
	}
	file := s.log[min(s.lastFile, len(s.log)):]
	first := slices.IndexFunc(file, func(e entry) bool { return !kept(e) })
	if first < 0 || slices.ContainsFunc(file[first:], kept) || w.rewinds == spareUUIDs {
		return
	}
	had := w.sets.of(s.numbers(s.log))
	end := len(s.log) - min(len(file)-first, s.tail)
	var removed content
	for _, e := range s.log[end:] {
		if e.noData {
			continue
		}
		removed.add(e.id)
		s.rolledBack.add(e.id)
		if w.led.succeeded.has(e.id) {
			w.violate("W1", "%s rolled back transaction %d, which a client saw succeed", m.me(), e.id)
		}
	}
	m.say("rewinds: rolls back the last %d transactions of the binary log", len(s.log)-end)
	s.log, s.ever, s.rewoundAt = s.log[:end], s.ever.minus(&removed), w.t
	s.rewind = &protocol.Rewind{Generation: generation, Removed: had.Minus(w.sets.of(s.numbers(s.log))), File: "rewound", At: w.date(m.p)}
	if w.rewinds++; !w.rules.KeepUUID {
		s.renamed = uint8(foreign + w.rewinds) // #nosec G115 -- at most spareUUIDs more
	}
}

// reconnectedAlone reports whether a replica's receiver has run since before its source was rewound, and the errant
// transactions are among those that the source rolled back. Its manager has then had no part in the connection.
func (s *server) reconnectedAlone(errant content) bool {
	others := errant.minus(&s.upstream.rolledBack)
	return others.empty() && s.attached < s.upstream.rewoundAt
}

// keepsRolledBack returns a replica that still receives from the primary although it holds transactions that the primary
// rolled back, or "". A lasting fault may keep the operator from detaching it.
func (w *World) keepsRolledBack(primary *server) string {
	for _, i := range w.inst {
		s := i.srv
		if w.lasting || primary.rolledBack.empty() || s.upstream != primary || !s.receives() {
			continue
		}
		held := s.contents()
		if errant := held.minus(&primary.ever); !errant.empty() && s.reconnectedAlone(errant) {
			return name(s.n)
		}
	}
	return ""
}

// killIfBlocked ends the drain of a step-down that leaves blocked commits to a rewind.
func (m *manager) killIfBlocked() {
	s := m.srv()
	boot, done := s.p.boot, s.done
	if s.waiting == 0 {
		s.closed()
		return
	}
	m.w.after(m.p, protocol.StalledAfter, func() {
		switch {
		case s.p.boot != boot || !s.p.alive || !s.closing:
		case s.waiting > 0 && s.done == done && !s.p.paused:
			m.say("kills mysqld: commits wait for an acknowledgement")
			m.killServer()
		default:
			m.w.after(s.p, 0, m.killIfBlocked)
		}
	})
}

// rejoinTimeout is how long a former primary may take to rejoin once the Cluster has recovered.
const rejoinTimeout = time.Minute

// finishRewind continues a run until every former primary has started, so that its cut is checked too.
//
// W2: a semi-sync primary that a single kill or partition has replaced without loss rejoins without a re-clone.
func (w *World) finishRewind(p Plan) {
	mustRejoin := p.failsOnlyThePrimary()
	for end := w.t + rejoinTimeout; w.violation == nil && w.t < end; {
		if !slices.ContainsFunc(w.inst, w.mayRewind) && (!mustRejoin || w.rejoined()) {
			return
		}
		at := w.t + 500*time.Millisecond
		for w.violation == nil && w.step(at) {
		}
	}
	if mustRejoin && !w.rejoined() {
		w.violate("W2", "%s has not rejoined %s after a lossless failover; diverged: %v", name(0), rejoinTimeout, w.api.cluster.c.Status.DivergedInstances)
	}
}

// mayRewind reports whether an instance is about to decide on a rewind.
func (w *World) mayRewind(i *instance) bool {
	return !i.srv.p.alive && i.srv.unclean && w.member(i.n) && !w.dead(i.n) && !w.cutFromAPI(i.n)
}

// rejoined reports whether the first primary is in service, or a promotion was not lossless.
func (w *World) rejoined() bool {
	st, s := &w.api.cluster.c.Status, w.inst[0].srv
	for _, p := range st.RecentPromotions() {
		if p.Generation > 1 && !p.Lossless {
			return w.excuse(rewindAfterLoss)
		}
	}
	return w.isClean(0) && !slices.Contains(st.DivergedInstances, name(0)) && (s.accepting() || s.receives())
}

// rewoundAfter are the faults of a primary after which it must rejoin.
var rewoundAfter = []FaultKind{KillServer, KillContainer, CrashMachine, Isolate, IsolatePod}

// failsOnlyThePrimary reports whether the plan's only fault, apart from slow replicas, kills or partitions a primary
// whose commits have always waited. With failoverDelay, the server restarts at once in order to resume, and may be
// replaced nevertheless.
func (p Plan) failsOnlyThePrimary() bool {
	faults := slices.DeleteFunc(slices.Clone(p.Faults), func(f Fault) bool { return f.Kind == SlowReceiver || slices.Contains(heavyKinds, f.Kind) })
	if c := p.Config; len(faults) != 1 || c.SemiSync == 0 || c.AckTimeout > 0 || c.Unwaited || c.FailoverDelay > 0 {
		return false
	}
	f := faults[0]
	return f.A == 0 && !f.Peer && f.For != ForGood && slices.Contains(rewoundAfter, f.Kind)
}
