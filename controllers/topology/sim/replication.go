package sim

import (
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
)

// sendsFrom reports whether this server is connected to that source.
func (s *server) sendsFrom(source *server) bool {
	return s.configured && s.io && s.connected > 0 && s.upstream == source
}

// timedOut reports whether the source has dropped this replica, because its node has not responded for a minute.
func (s *server) timedOut() bool { return s.w.nodes[s.n].paused && s.w.t-s.heard > time.Minute }

// reaches reports whether what a source sends arrives at this server.
func (s *server) reaches(source *server) bool {
	return s.w.net.both(s.n, source.n) && s.p.alive && source.p.alive && source.ready && !source.p.paused && !s.p.paused
}

// receives reports whether this server has a replication connection that delivers. A connection that is not yet known to
// be closed delivers nothing from a source that has restarted.
func (s *server) receives() bool {
	return s.connected > 0 && s.upstream.p.boot == s.upstreamBoot && s.reaches(s.upstream)
}

// noteFlows records which replicas have been receiving until now. It runs before links or processes change.
func (w *World) noteFlows() {
	for _, i := range w.all {
		if s := i.srv; s.configured && s.receives() {
			s.heard = w.t
		}
	}
}

// connect connects to the source, and retries every second.
func (s *server) connect() {
	if !s.io || s.connected > 0 {
		return
	}
	w := s.w
	source := w.named(s.source).srv
	if !s.reaches(source) {
		s.retry()
		return
	}
	if s.ahead(source) {
		// The replica has transactions that the source lacks: error 1236.
		w.say(name(s.n), "stops receiving from %s: it holds what the source does not", name(s.source))
		s.io, s.ioErrno = false, int(errno.SourceReading)
		s.pod.mgr.noticed()
		return
	}
	s.connections++
	s.connected, s.upstream, s.pos, s.heard, s.met = s.connections, source, 0, w.t, true
	s.metID, s.upstreamBoot = source.id(), source.p.boot
	w.attachedTo(s)
	s.compareLater()
	s.pod.mgr.noticed()
	s.receive()
}

func (s *server) retry() {
	epoch := s.connections
	s.w.after(s.p, time.Second, func() {
		if s.io && s.connected == 0 && s.connections == epoch {
			s.connect()
		}
	})
}

// ahead reports whether a replica holds transactions with the source's UUID that the source lacks. A source detects no
// other errant transactions.
func (s *server) ahead(source *server) bool {
	if s.w.cfg.MariaDB {
		return s.forkedFrom(source)
	}
	return s.held()[source.id()] > source.numbers(source.log)[source.id()]
}

// disconnected closes the connections to a source whose process has exited.
func (w *World) disconnected(source *server) {
	for _, i := range w.all {
		if s := i.srv; s.connected > 0 && s.upstream == source {
			w.hangUp(s)
		}
	}
}

// hangUp makes a replica notice that its connection is closed: at once if the source's machine is reachable, otherwise
// after a timeout.
func (w *World) hangUp(s *server) {
	connection := s.connected
	late := w.between(time.Millisecond, 20*time.Millisecond)
	if !w.net.both(s.n, s.source) || w.nodes[s.source].down {
		late = w.between(5*time.Second, 30*time.Second)
	}
	w.after(s.p, late, func() {
		if s.connected != connection {
			return
		}
		s.connected = 0
		s.pod.mgr.noticed()
		s.retry()
	})
}

// kick sends new transactions to all connected replicas.
func (s *server) kick() {
	s.acknowledgedOutside()
	for _, i := range s.w.all {
		if i.srv.sendsFrom(s) {
			i.srv.receive()
		}
	}
}

// receive fetches every transaction that this server lacks, from the source's log as it is at the time of arrival.
func (s *server) receive() {
	w, connection := s.w, s.connected
	late := w.hop()
	if s.lateReceive > 0 {
		late = w.between(0, s.lateReceive)
	}
	w.after(s.p, late, func() {
		if s.connected != connection || !s.receives() || s.full || s.diskStalled() {
			return
		}
		source := s.upstream
		have := s.held()
		got := 0
		if w.cfg.MariaDB {
			got = s.queue(source)
		}
		for ; s.pos < len(source.log); s.pos++ {
			e := source.log[s.pos]
			if e.number > have[e.source] {
				s.relay = append(s.relay, e)
				s.received[e.source] = max(s.received[e.source], e.number)
				got++
			}
		}
		s.queuedUnflushed(got)
		s.heard = w.t
		s.acknowledge(source)
		if got > 0 {
			s.apply()
		}
	})
}

// acknowledge reports to the source how much of its log this server holds.
func (s *server) acknowledge(source *server) {
	if !s.replicaOn {
		return
	}
	w, pos := s.w, s.pos
	w.acknowledging(s)
	w.after(source.p, w.hop(), func() {
		if s.reaches(source) {
			source.acked[s.n] = max(source.acked[s.n], pos)
			source.commit()
		}
	})
}

// apply executes the relay log after a short delay. A server that is still a semi-sync source cannot, because it would
// wait for acknowledgements itself.
func (s *server) apply() {
	if !s.p.alive || s.applying || !s.sql || s.sourceOn || s.cannotWrite() || len(s.relay) == 0 {
		return
	}
	if s.quickPrefix() == 0 {
		s.applyHeavy()
		return
	}
	s.applying = true
	late := s.w.between(time.Millisecond, 10*time.Millisecond)
	if s.lateApply > 0 || s.w.chance(3) {
		late = s.w.between(100*time.Millisecond, max(s.lateApply, time.Second))
	}
	s.w.after(s.p, late, func() {
		s.applying = false
		s.applyFirst(s.quickPrefix())
	})
}

// applyFirst executes the first n transactions of the relay log, and goes on with the rest.
func (s *server) applyFirst(n int) {
	if s.w.t < s.busyUntil || !s.sql || s.sourceOn || s.cannotWrite() {
		return
	}
	defer s.apply()
	if s.w.cfg.MariaDB {
		s.applyStrictly(n)
		return
	}
	have := s.numbers(s.log)
	for _, e := range s.relay[:n] {
		if e.number > have[e.source] {
			s.append(e)
		}
	}
	s.relay = s.relay[n:]
	s.kick()
}

// startReplica starts both threads, or the applier alone. It reports whether the manager allows that.
func (s *server) startReplica(receiver bool) bool {
	if s.truncatedAt() != nil {
		return false
	}
	if s.w.cfg.MariaDB && s.keepsReceiverStopped(receiver) {
		receiver = false
	}
	s.sql = true
	if receiver && !s.io {
		s.markIfUnsynced()
		s.io, s.ioErrno, s.attached = true, 0, s.w.t
		s.connect()
	}
	s.apply()
	return true
}

func (s *server) stopReceiver() {
	if s.receives() {
		s.heard = s.w.t
	}
	s.io, s.connected = false, 0
	s.connections++
}

// follow changes the source, unless that would discard transactions.
func (s *server) follow(source int, known numbers) bool {
	s.stopReceiver()
	if rest := !known.contains(s.held()); rest || !s.sql && len(s.relay) > 0 {
		return false
	}
	if s.w.cfg.MariaDB {
		// Changing the source purges the relay log, so the manager refuses while there is one.
		if len(s.relay) > 0 {
			return false
		}
		s.sql, s.met, s.ioErrno = false, false, 0
	}
	if !s.sql {
		s.received = numbers{}
	}
	s.configured, s.met, s.source = true, s.met && s.source == source, source
	return s.startReplica(true)
}

// sent reports whether another instance holds a transaction, or the peer Cluster has received it.
func (w *World) sent(n int, id txn) bool {
	if w.peer != nil && w.peer.follow.imported.has(id) {
		return true
	}
	for _, i := range w.inst {
		if held := i.srv.contents(); i.n != n && held.has(id) {
			return true
		}
	}
	return false
}
