package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// This file models relayLogFlush: background. The manager's periodic flush has no timer here. Instead a node crash keeps
// any prefix of what the server did not flush itself, which covers every timing, including a flush that never runs.

// Faults that concern the relay log flush. They are not in Kinds.
const (
	ChangeFlush FaultKind = "the user changes relayLogFlush"
	LosePower   FaultKind = "all nodes lose power"
)

// flushVolume is the state of the relay log flush that outlives a server.
type flushVolume struct {
	// unflushed is how many transactions at the end of the relay log a node crash may drop.
	unflushed int
	// marked is the record "the relay log may be unflushed", and markedBy the page cache that it names.
	marked   bool
	markedBy pageCache
	// owed is what the instance may have acknowledged and must hold again. If owesUnknown, it must reach goal, which is
	// what the primary goalOf had after the loss: a position on MariaDB, and goalNumbers on MySQL.
	owed        gtid.Set
	owesUnknown bool
	goal        int
	goalNumbers numbers
	goalOf      *server
	// forgot is what node crashes dropped since the instance last caught up. Only the checks read it.
	forgot content
}

// pageCache identifies where unflushed writes are: on one boot of a node, in one Pod's mount of the volume.
type pageCache struct {
	boot int
	pod  string
}

func (i *instance) pageCache() pageCache { return pageCache{i.w.nodes[i.n].boots, i.uid} }

func inBackground(c *api.Cluster) bool {
	s := c.Spec.MySQL.SemiSync
	return s != nil && s.RelayLogFlush == api.FlushBackground
}

// changeFlush switches the field to its other value, and returns what switches it back.
func (w *World) changeFlush() (repair func()) {
	if w.cfg.SemiSync == 0 {
		return nil
	}
	toggle := func() {
		next := api.FlushBackground
		if inBackground(w.api.cluster.c) {
			next = api.FlushEveryEvent
		}
		w.specifyAcks(func(s *api.SemiSyncConfiguration) { s.RelayLogFlush = next })
	}
	toggle()
	return toggle
}

// losePower crashes every node, and in half of the runs the operator. The nodes boot in any order, and the one of the
// instance last at least five seconds after the others.
func (w *World) losePower(last int) (repair func()) {
	const spread = 10 * time.Second
	boots := make([]func(), len(w.inst))
	for n := range boots {
		boots[n] = w.crashMachine(n, 0)
	}
	if w.chance(50) && w.op.p.alive && !w.op.p.paused {
		w.op.p.kill()
		w.after(nil, w.between(time.Second, 2*spread), w.startOperator)
	}
	return func() {
		for n, boot := range boots {
			delay := w.between(0, spread)
			if n == last {
				delay += spread + 5*time.Second
			}
			if boot != nil {
				w.after(nil, delay, boot)
			}
		}
	}
}

// queuedUnflushed accounts for n transactions that were just added to the relay log. A flush of the newest file does
// not cover older ones, so it protects nothing while an earlier transaction is unflushed.
func (s *server) queuedUnflushed(n int) {
	if s.unflushed = min(s.unflushed, len(s.relay)-n); s.skipsFlush || s.unflushed > 0 {
		s.unflushed += n
	}
}

// dropUnflushed is what a node crash does to the relay log.
func (s *server) dropUnflushed() {
	n := min(s.unflushed, len(s.relay))
	if s.unflushed = 0; n == 0 {
		return
	}
	if s.w.chance(30) {
		n = s.w.rng.IntN(n + 1)
	}
	if t := s.w.api.cluster.c.Status.PendingTransition(); n > 0 && t != nil && t.To == name(s.n) {
		s.w.flush.TargetForgot = true
	}
	kept := len(s.relay) - n
	for _, e := range s.relay[kept:] {
		s.w.say(name(s.n), "loses transaction %d from its relay log", e.id)
		s.forgot.add(e.id)
		s.w.led.forgotten.add(e.id)
		s.w.flush.Forgot = s.w.flush.Forgot || s.w.led.acked.has(e.id)
		s.received[e.source] = min(s.received[e.source], e.number-1)
	}
	s.relay = s.relay[:kept:kept]
	if kept == 0 {
		s.queued = s.applied
	} else {
		s.queued = position{s.relay[kept-1].source, s.queued.number - n}
	}
}

// checkBoot runs when a manager has locked its volume. A record from another boot or Pod means a possible loss.
func (i *instance) checkBoot() {
	s := i.srv
	if i.w.rules.ForgetDebt {
		s.owesUnknown = false
	}
	if s.marked && s.markedBy != i.pageCache() && !i.w.rules.IgnoreBootID {
		i.mgr.say("may have lost the end of its relay log: its node has restarted, or its Pod was replaced")
		s.owesUnknown, s.goalOf = true, nil
	}
	s.markedBy = i.pageCache()
}

// mark stores the record.
func (s *server) mark() { s.marked, s.markedBy = true, s.pod.pageCache() }

// markIfUnsynced precedes every start of the receiver.
func (s *server) markIfUnsynced() {
	if s.skipsFlush {
		s.mark()
	}
}

// startsUnsynced reports whether my.cnf lacks sync_relay_log=1, as it does while semi-sync is disabled. A Cluster that
// never has semi-sync promises nothing about its relay logs, so they are not modeled.
func (m *manager) startsUnsynced() bool {
	return m.w.cfg.SemiSync > 0 && m.cluster != nil && !m.cluster.c.SemiSyncEnabled()
}

// flushAtStop is part of a clean stop.
func (s *server) flushAtStop() {
	if s.markedBy == s.pod.pageCache() && !s.hangs && !s.diskStalled() {
		s.unflushed, s.marked = 0, false
	}
}

// tuneFlush follows the spec one step at a time, so that faults can strike between the steps. Going back to
// sync_relay_log=1 is a step of the role.
func (m *manager) tuneFlush() {
	if m.tuningFlush || m.flushStep() == nil {
		return
	}
	m.tuningFlush = true
	m.w.after(m.p, m.w.between(time.Millisecond, 2*time.Second), func() {
		m.tuningFlush = false
		if step := m.flushStep(); step != nil && !m.srv().p.paused && !m.srv().cannotWrite() {
			step()
		}
		m.tuneFlush()
	})
}

// flushStep returns the next step toward the spec's setting, or nil. The record is stored first and removed last.
func (m *manager) flushStep() func() {
	s, rules := m.srv(), m.w.rules
	if m.cluster == nil || !s.p.alive || !s.ready {
		return nil
	}
	background := m.cluster.c.SemiSyncEnabled() && inBackground(m.cluster.c)
	facts := protocol.MySQL{SemiSync: protocol.SemiSync{RelayLogUnsynced: s.skipsFlush}}
	if s.configured {
		facts.Replication = &protocol.Replication{}
	}
	switch needsMark := role.NeedsRelayLogMark(&facts, background); {
	case needsMark && !s.marked && (s.skipsFlush || !rules.MarkLate):
		return s.mark
	case background && !s.skipsFlush:
		return func() {
			m.say("sets sync_relay_log to 0")
			s.skipsFlush = true
		}
	case needsMark:
		return nil
	case s.unflushed > 0 && (!s.marked || !rules.UnmarkEarly):
		return func() { s.unflushed = 0 }
	case s.marked:
		return func() { s.marked = false }
	}
	return nil
}

// relayLogLost reports whether the instance may lack something that it acknowledged.
func (s *server) relayLogLost() bool {
	return s.owesUnknown || !s.owed.IsEmpty() && !s.heldSet().Contains(s.owed) || s.truncatedAt() != nil
}

// catchUp clears the record of a loss once the instance holds what a writable primary had in its binary log after it.
func (s *server) catchUp() {
	if !s.owesUnknown && s.owed.IsEmpty() || s.truncatedAt() != nil {
		return
	}
	if s.receives() && s.upstream.leads() && s.goalOf != s.upstream {
		s.goalOf, s.goal, s.goalNumbers = s.upstream, len(s.upstream.log), s.numbers(s.upstream.log)
	}
	holds := s.held().contains(s.goalNumbers)
	if s.w.cfg.MariaDB {
		stillTruncated := s.truncation != nil && !s.w.sets.at(positionOf(s.log)).Contains(s.truncation.handoff)
		holds = s.queued.number >= s.goal && !stillTruncated
	}
	reached := s.connected > 0 && s.goalOf == s.upstream && (holds || s.w.rules.ClearDebtEarly)
	if reached || s.leads() || !s.owesUnknown && s.w.sets.at(positionOf(s.log)).Contains(s.owed) {
		s.owed, s.owesUnknown, s.goalOf, s.forgot, s.truncation = gtid.Set{}, false, nil, content{}, nil
	}
}
