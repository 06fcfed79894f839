package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// This file models what a MariaDB server does differently, together with the manager's relay log guard. Clients write
// in one domain and strict mode allows no gaps here, so a transaction's sequence number is its place in the binary log.

// DamageRelayLog is a fault of MariaDB worlds only.
const DamageRelayLog FaultKind = "mysqld is killed and its relay log is damaged"

// mariadbCapabilities are those of the shipped dialect.
var mariadbCapabilities = func() flavor.Capabilities {
	d, err := flavor.DialectOf(flavor.Flavor(api.FlavorMariaDB))
	if err != nil {
		panic(err)
	}
	return d.Capabilities
}()

// OnMariaDB is the same plan for a MariaDB Cluster. Faults that the model does not have there become ones that only
// MariaDB has: semi-sync is no plugin, and a replayed binary log is not modeled.
func (p Plan) OnMariaDB() Plan {
	p.Config.MariaDB, p.Config.SemiSync, p.Config.Archiving = true, min(p.Config.SemiSync, 1), false
	p.Config.Rewind, p.Faults = false, slices.Clone(p.Faults)
	for n, f := range p.Faults {
		if f.Kind == LosePlugins || f.Kind == ReplayLog {
			p.Faults[n].Kind = DamageRelayLog
		}
	}
	return p
}

// position is a MariaDB GTID. The zero value is the empty position.
type position struct {
	source uint8
	number int
}

func positionOf(log []entry) position {
	if len(log) == 0 {
		return position{}
	}
	return position{log[len(log)-1].source, len(log)}
}

func (s *Sets) at(p position) gtid.Set {
	if set, ok := s.positions[p]; ok {
		return set
	}
	set, err := gtid.ParseMariaDB(fmt.Sprintf("0-%d-%d", p.source+1, p.number))
	if err != nil {
		panic("a position of the model: " + err.Error())
	}
	if s.positions == nil {
		s.positions = map[position]gtid.Set{}
	}
	s.positions[p] = set
	return set
}

// mariadbVolume is the MariaDB state that outlives a server.
type mariadbVolume struct {
	// applied is gtid_slave_pos, and queued the end of the relay log.
	applied, queued position
	// unclean is set after a crash. Crash recovery can then truncate the last tail transactions of the binary log.
	unclean bool
	tail    int
	// truncation is the manager's record of the last truncation, until the instance has caught up.
	truncation *truncation
	// storedLapse is the manager's record of cancelled commits that no replica is known to have.
	storedLapse *protocol.Lapse
}

// serverID is what identifies the server of an instance in GTIDs.
func (w *World) serverID(n int) string {
	if w.cfg.MariaDB {
		return strconv.Itoa(int(w.base) + n + 1)
	}
	return uuid[int(w.base)+n]
}

// heldSet is what the server reports to hold, unresolved.
func (s *server) heldSet() gtid.Set {
	if !s.w.cfg.MariaDB {
		return s.w.sets.of(s.held())
	}
	held := s.w.sets.at(positionOf(s.log))
	if len(s.relay) > 0 {
		held = held.Union(s.w.sets.at(s.queued))
	}
	return held
}

// mariadbFacts turns the facts into those of MariaDB. Its position includes commits that wait for an acknowledgement.
func (s *server) mariadbFacts(m *protocol.MySQL) {
	sets := s.w.sets
	m.ServerUUID, m.Executed, m.Replicated = s.w.serverID(s.n), sets.at(positionOf(s.log)), sets.at(s.applied)
	r := m.Replication
	if r == nil {
		return
	}
	r.Received, r.Replaying, r.SQLErrno = gtid.Set{}, s.replaying && s.sql, s.sqlErrno
	if s.io || s.sql || len(s.relay) > 0 {
		r.Received = sets.at(s.queued)
	}
	if s.met {
		r.SourceUUID = s.w.serverID(s.source)
	}
	if s.ioErrno == int(errno.SourceReading) {
		r.IOCause = protocol.ReceiverForked
	}
}

// forkedFrom reports whether a source does not find the requested GTID in its binary log.
func (s *server) forkedFrom(source *server) bool {
	n := s.queued.number
	return n > len(source.log) || n > 0 && source.log[n-1].source != s.queued.source
}

// queue receives what follows the requested position, and returns how many transactions that is.
func (s *server) queue(source *server) int {
	more := source.log[min(s.queued.number, len(source.log)):]
	if s.pos = len(source.log); len(more) > 0 {
		s.relay, s.queued = append(s.relay, more...), positionOf(source.log)
	}
	return len(more)
}

// applyStrictly executes n transactions of the relay log, unless a local write has taken the next sequence number.
//
// One case differs: a real receiver skips a GTID of its own server that is already in the binary log. The manager then
// finds the local write only if it read the server before that; docs/topics/mariadb.md lists the rest as an exception to I4.
func (s *server) applyStrictly(n int) {
	if len(s.relay) > 0 && len(s.log) != s.queued.number-len(s.relay) {
		s.w.say(name(s.n), "the applier stops: a local write has taken the next sequence number")
		s.sql, s.sqlErrno, s.replaying = false, int(errno.OutOfOrder), false
		s.pod.mgr.noticed()
		return
	}
	for _, e := range s.relay[:n] {
		s.append(e)
		s.applied = positionOf(s.log)
	}
	if s.relay = s.relay[n:]; s.replaying && len(s.relay) == 0 {
		s.sql, s.replaying = false, false
		s.pod.mgr.noticed()
	}
	s.kick()
}

// keepsReceiverStopped is what precedes the start of a thread. If both are stopped, the server would purge the relay log,
// so the applier replays it first, alone.
//
// With nothing left to apply, a receiver starts after the binary log, as in mysql.Server.StartReplica. That holds with a
// running applier too: a former primary may still have the channel and the position from before its promotion.
func (s *server) keepsReceiverStopped(receiver bool) bool {
	s.sqlErrno = 0
	if s.io {
		return s.replaying
	}
	if !s.sql {
		s.replaying = len(s.relay) > 0
	}
	if len(s.relay) == 0 && (receiver || !s.sql) {
		s.applied = positionOf(s.log)
		s.queued = s.applied
	}
	return s.replaying
}

// discardBacklog deletes the relay log before a change of source. The instance owes its transactions.
func (s *server) discardBacklog() {
	if len(s.relay) == 0 {
		return
	}
	s.w.say(name(s.n), "discards its relay log to follow the primary")
	s.owed = s.owed.Union(s.heldSet())
	s.relay, s.queued, s.unflushed, s.replaying = nil, positionOf(s.log), 0, false
}

// crashed notes how much of the binary log InnoDB had not committed on disk: the waiting commits, and possibly some that
// clients saw succeed.
func (s *server) crashed() {
	s.unclean = !s.readOnly || s.w.chance(50)
	s.tail, s.met = min(s.waiting+s.w.rng.IntN(3), s.wrote), false
}

// damageRelayLog crashes the server, which then finds its relay log unreadable.
func (i *instance) damageRelayLog() {
	s := i.srv
	if !s.w.cfg.MariaDB || !s.configured {
		return
	}
	i.serverDied()
	s.relay, s.queued = nil, s.applied
	s.owesUnknown, s.goalOf = !s.w.rules.HideRelayLogLoss, nil
}

// endWaitingSessions is the step-down of a server whose commits may still wait for acknowledgements after the drain.
// Killing their sessions would report success to clients, so the server is killed unless they finish within a second.
func (m *manager) endWaitingSessions() {
	s := m.srv()
	if s.waiting > 0 && m.w.rules.KillWaiters {
		s.release()
	}
	if s.waiting == 0 || mariadbCapabilities.MayKillSessions(flavor.CommitState{SemiSync: s.sourceOn}) {
		s.closed()
		return
	}
	boot := s.p.boot
	m.w.after(m.p, time.Second, func() {
		switch {
		case s.p.boot != boot || !s.p.alive || !s.closing:
		case s.waiting > 0:
			m.say("kills mysqld: commits wait for an acknowledgement")
			m.killServer()
		default:
			m.w.after(s.p, 0, s.closed)
		}
	})
}
