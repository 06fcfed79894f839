package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

// sourceChannel is a server's replication channel for the source of a replica cluster. It and its relay log outlive the
// server, and its threads do not.
type sourceChannel struct {
	exists bool
	relay  []entry
	// received is what has arrived since the channel was created, and queued the same on MariaDB.
	received numbers
	queued   position
	// configuredBy is the boot number of the manager that started it last.
	configuredBy int

	receiving, applying bool
	// upstream is the server that the receiver is connected to, or nil. It stays when the source's address moves.
	upstream endpoint
	session  int
	sourceID string
	// problem is the error of a thread, and applierFailed is true if that is the applier.
	problem       *protocol.SourceProblem
	applierFailed bool
	// run counts the starts, so that a start ends the events of the previous one.
	run int
}

// The problems of the model. They are never modified.
var (
	sourceUnreachable = &protocol.SourceProblem{Reason: api.ReasonSourceUnreachable, Message: "the source is unreachable"}
	sourceRefuses     = &protocol.SourceProblem{Reason: api.ReasonSourceDiverged, Message: "the source refuses the receiver's position"}
	applierStopped    = &protocol.SourceProblem{Reason: api.ReasonSourceReplicationFailed, Message: "a transaction is out of order"}
)

// stop stops both threads.
func (c *sourceChannel) stop() { c.receiving, c.applying, c.upstream = false, false, nil }

// observeChannel is replicacluster.Connection.Observe.
func (s *server) observeChannel() *role.Channel {
	c := &s.channel
	if !c.exists {
		return nil
	}
	o := &role.Channel{
		Receiving: c.receiving, Applying: c.applying, Connected: c.upstream != nil, SourceUUID: c.sourceID,
		Outdated: c.configuredBy != s.pod.mgr.p.boot, Problem: c.problem, ApplierFailed: c.applierFailed,
	}
	if s.w.cfg.MariaDB {
		o.Received = s.w.sets.at(c.queued)
	} else {
		o.Received = s.w.sets.of(c.received)
	}
	return o
}

// startChannel is replicacluster.Connection.Start. MariaDB keeps the relay log only while the applier runs.
func (s *server) startChannel(discard bool) {
	c, boot := &s.channel, s.pod.mgr.p.boot
	if !c.exists || discard || s.w.cfg.MariaDB && (!c.applying || c.configuredBy != boot) {
		*c = sourceChannel{exists: true, queued: positionOf(s.log), run: c.run}
		s.applied = c.queued
	}
	c.receiving, c.upstream, c.problem, c.configuredBy = true, nil, nil, boot
	s.runChannel()
}

// drainChannel is replicacluster.Connection.Drain.
func (s *server) drainChannel() {
	if c := &s.channel; c.exists {
		if s.w.cfg.MariaDB && !c.applying {
			c.configuredBy = 0
		}
		c.stop()
		s.runChannel()
	}
}

// runChannel starts the applier, and lets the running threads work at random intervals.
func (s *server) runChannel() {
	c, w := &s.channel, s.w
	c.applying, c.applierFailed = true, false
	c.run++
	run := c.run
	var work func()
	work = func() {
		if c.run != run || !c.receiving && !c.applying {
			return
		}
		// A batch is usually applied at once. A slow applier leaves it in the relay log.
		if c.receiving && (s.lateReceive == 0 || w.chance(10)) {
			s.receiveFromSource()
		}
		if c.applying && (s.lateApply == 0 && w.chance(75) || w.chance(10)) {
			s.applyFromSource()
		}
		w.after(s.p, w.between(time.Millisecond, 400*time.Millisecond), work)
	}
	w.after(s.p, w.hop(), work)
}

// connectToSource keeps or opens the receiver's connection, and reports whether there is one.
func (s *server) connectToSource() bool {
	c, w := &s.channel, s.w
	if e := c.upstream; e != nil {
		if w.reachesSource(s.n, e) && e.session() == c.session {
			return true
		}
		// A silent connection looks open until its heartbeat is overdue.
		if w.chance(80) {
			return false
		}
		c.upstream = nil
	}
	switch e := w.dialSource(s.n); {
	case e == nil:
		c.problem = sourceUnreachable
	case s.refusedBy(e):
		w.say(name(s.n), "the source refuses the receiver: it lacks transactions of this server")
		c.receiving, c.problem = false, sourceRefuses
	default:
		c.upstream, c.session, c.sourceID, c.problem = e, e.session(), w.identity(e.id()), nil
		w.say(name(s.n), "replicates from the source's server %s", c.sourceID)
	}
	return c.upstream != nil
}

// refusedBy is ahead for the source channel.
func (s *server) refusedBy(e endpoint) bool {
	log, c := e.binlog(), &s.channel
	if s.w.cfg.MariaDB {
		n := c.queued.number
		return n > len(log) || n > 0 && log[n-1].source != c.queued.source
	}
	return numbersOf(s.log).union(c.received)[e.id()] > numbersOf(log)[e.id()]
}

func (s *server) receiveFromSource() {
	c := &s.channel
	if !s.connectToSource() || s.full {
		return
	}
	log, have := c.upstream.binlog(), numbersOf(s.log).union(c.received)
	for n, e := range log {
		if s.w.cfg.MariaDB && n < c.queued.number || !s.w.cfg.MariaDB && e.number <= have[e.source] {
			continue
		}
		c.relay, c.queued = append(c.relay, e), position{e.source, n + 1}
		c.received[e.source] = max(c.received[e.source], e.number)
		s.w.follow.imported.add(e.id)
	}
}

// applyFromSource executes the relay log. Like apply, it waits while the server is a semi-sync source.
func (s *server) applyFromSource() {
	c := &s.channel
	if len(c.relay) == 0 || s.full {
		return
	}
	if s.w.applyingFromSource(s); s.sourceOn {
		return
	}
	if s.w.cfg.MariaDB && len(s.log) != c.queued.number-len(c.relay) {
		c.applying, c.applierFailed, c.problem = false, true, applierStopped
		return
	}
	have := numbersOf(s.log)
	for _, e := range c.relay {
		if s.w.cfg.MariaDB || e.number > have[e.source] {
			s.append(e)
			s.w.say(name(s.n), "applies transaction %d of the source", e.id)
		}
	}
	c.relay, s.applied = nil, positionOf(s.log)
	s.kick()
}

// leads reports whether the server is writable, or serves as the read-only primary of a replica cluster.
func (s *server) leads() bool {
	m := s.pod.mgr
	return s.accepting() || m.decision.ReadOnlyPrimary && s.session() != 0 && m.p.alive && m.leaseHolder.state.InForce(m.now())
}
