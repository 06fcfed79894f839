package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// entry is a transaction in a binary log.
type entry struct {
	id     txn
	source uint8
	number uint16
	// noData marks a transaction of flushStatus.
	noData bool
}

// volume is what outlives an instance's servers.
type volume struct {
	// newcomer is set until an added instance first replicates.
	newcomer bool
	// owner is the Pod whose manager locked it last.
	owner *instance
	// log is the binary log. Its last entries may be uncommitted; see server.waiting.
	log   []entry
	relay []entry
	// configured is true if replication from source is configured. met is true if that source has responded since.
	// received is what has arrived since the relay log was last recreated.
	configured bool
	source     int
	met        bool
	received   numbers
	// blank is true until the instance has its data.
	blank bool
	// full is true if there is no disk space: commits wait, and nothing more is received or applied.
	full bool
	// hangs is true if the disk does not respond. That is worse than a full disk, because a process that waits for it
	// cannot exit.
	hangs bool
	// ever is every transaction that this log has ever held, unless a rewind removed it.
	ever content
	// rolledBack is what its rewinds removed, and rewoundAt the time of the last.
	rolledBack content
	rewoundAt  time.Duration
	// leftHistory is true once it has found that the primary has another transaction under one of its GTIDs.
	leftHistory bool
	mariadbVolume
	flushVolume
	rewindVolume
	recloneVolume
	channel sourceChannel
}

// server is an instance's mysqld with its volume.
type server struct {
	obstacle obstacle

	*volume

	w   *World
	n   int
	pod *instance
	p   *proc
	// lingers is true if the process was killed but is blocked in the kernel.
	lingers bool

	// ready is true if it accepts connections, and readySince is when that began, by its machine's wall clock.
	ready      bool
	readySince time.Time
	// waiting is how many transactions at the end of the binary log are uncommitted, because they wait for
	// acknowledgements.
	waiting int
	// clients is how many of those still have a connected client.
	clients int

	readOnly, offline bool
	// closing is true while SET GLOBAL super_read_only=ON waits for commits. No new commit starts.
	closing   bool
	sourceOn  bool
	replicaOn bool
	// waitFor is how many replicas must acknowledge, and timeout how long a commit waits for them. lapsed is true while
	// the source continues without them. movedAt is when a waiting commit last completed, or the first began to wait.
	// done counts the completed ones.
	waitFor int
	// external is true while an external replica acknowledges. outside is the log position that it has acknowledged.
	external bool
	outside  int
	timeout  time.Duration
	lapsed   bool
	movedAt  time.Duration
	done     uint64
	// skipsFlush is set while sync_relay_log is not 1.
	skipsFlush bool
	// handoverLock is true while the manager holds protocol.HandoverLock.
	handoverLock bool
	// bare is true if the server has no semi-sync plugins.
	bare bool
	// attached is when the manager last started the receiver.
	attached time.Duration
	io, sql  bool
	// connected is the number of the connection to upstream, 0 for none; connections counts them.
	connected, connections int
	upstream               *server
	// upstreamBoot is the start of the source that accepted the connection.
	upstreamBoot int
	ioErrno      int
	// pos is how far this connection has read the source's log. heard is when the source last sent anything. acked is
	// how far each replica has acknowledged this server's log.
	pos      int
	heard    time.Duration
	acked    [MaxInstances]int
	applying bool
	// busyUntil is when the applier finishes a slow transaction.
	busyUntil time.Duration
	heavy     heavyApply
	// stuck is true while a commit waits for disk space, which keeps the server from becoming read-only.
	stuck bool
	// deadlocked is true if this process answers reads, but completes no commit. mute is true if it is paused by a
	// deadlock, which the kernel does not show.
	deadlocked, mute bool
	// lateApply and lateReceive are the maximum delays of a slow applier and a slow receiver.
	lateApply, lateReceive time.Duration
	// On MariaDB: replaying is set while the applier runs alone on the relay log, and wrote counts this run's commits.
	replaying       bool
	sqlErrno, wrote int
	guard           cancelGuard
	// keepsReaders is true if the last step-down need not refuse clients.
	keepsReaders bool
}

// established puts the server in the state after a normal start.
func (s *server) established() {
	w := s.w
	s.p.start()
	s.ready, s.readySince = true, w.date(s.p).Add(-24*time.Hour)
	s.log = append(s.log, w.led.initial...)
	for _, e := range s.log {
		s.ever.add(e.id)
	}
	waits := w.cfg.SemiSync > 0 && !w.cfg.Unwaited
	s.waitFor, s.timeout = max(1, w.cfg.SemiSync), ackTimeout(w.api.cluster.c)
	s.skipsFlush, s.marked, s.markedBy = w.cfg.Background, w.cfg.Background && s.n > 0, s.pod.pageCache()
	if s.n == 0 {
		s.readOnly = w.api.cluster.c.Status.FollowsSource()
		s.sourceOn = waits && !s.readOnly
		if s.readOnly {
			s.applied = positionOf(s.log)
		}
		return
	}
	s.readOnly = true
	s.replicaOn = waits && !w.listed(s.n)
	s.applied, s.queued = positionOf(s.log), positionOf(s.log)
	s.configured, s.source, s.io, s.sql = true, 0, true, true
	s.connect()
}

// accepting reports whether an ordinary client can write now.
func (s *server) accepting() bool {
	return s.p.alive && s.ready && !s.p.paused && !s.readOnly && !s.closing
}

func (*server) numbers(log []entry) numbers { return numbersOf(log) }

func numbersOf(log []entry) numbers {
	var n numbers
	for _, e := range log {
		n[e.source] = max(n[e.source], e.number)
	}
	return n
}

func (s *server) executed() numbers { return s.numbers(s.log[:len(s.log)-s.waiting]) }

// held returns everything in the binary log and the relay log.
func (s *server) held() numbers { return s.numbers(s.log).union(s.numbers(s.relay)) }

// contents returns the same transactions by identity, not by number.
func (s *server) contents() content {
	var c content
	for _, e := range s.log {
		c.add(e.id)
	}
	for _, e := range s.relay {
		c.add(e.id)
	}
	return c
}

func (s *server) append(e entry) {
	s.log = append(s.log, e)
	s.ever.add(e.id)
	s.w.logged(s.n, e.id)
	s.pod.mgr.progress()
}

// write runs a client's transaction.
func (s *server) write() {
	if s.cannotWrite() {
		s.stuck = true
		return
	}
	source := s.id()
	if s.w.replays == s.p && s.w.replayBoot == s.p.boot {
		source = foreign
	}
	next := s.numbers(s.log)[source] + 1
	id, ok := s.w.fresh()
	if !ok {
		return
	}
	s.append(entry{id: id, source: source, number: next})
	s.wrote++
	s.w.say(name(s.n), "a client writes transaction %d", id)
	if s.sourceOn && !s.lapsed {
		s.await()
	} else {
		s.w.answeredAlone(s, id)
	}
	s.kick()
}

// fill fills the volume. empty frees the space again.
func (s *server) fill() {
	s.full = true
	s.pod.mgr.noticed()
}

func (s *server) empty() {
	s.full, s.hangs = false, false
	s.stuck = s.stuck && s.cannotWrite()
	if s.lingers && !s.diskStalled() {
		s.lingers = false
		s.pod.serverEnded()
	}
	s.pod.mgr.noticed()
	if s.p.alive && s.connected > 0 {
		s.receive()
	}
	s.apply()
}

// kill kills only the server's process.
func (s *server) kill() {
	if s.p.alive {
		s.crash(0)
		s.lingers = s.hangs || s.diskStalled()
	}
}

// crash kills the process. The logs survive, except for the last lost entries of the binary log.
func (s *server) crash(lost int) {
	s.lingers = false
	if !s.p.alive {
		return
	}
	s.w.noteFlows()
	if s.w.cfg.MariaDB {
		s.crashed()
	} else if s.w.cfg.Rewind {
		s.leavePrepared()
	}
	s.p.kill()
	s.dropHeavy()
	s.ready, s.closing, s.applying, s.stuck, s.deadlocked, s.mute = false, false, false, false, false, false
	s.waiting, s.clients, s.connected, s.handoverLock = 0, 0, 0, false
	s.channel.stop()
	s.log = s.log[:len(s.log)-min(lost, len(s.log))]
	s.tail = max(s.tail-lost, 0)
	if lost > 0 && !s.w.cfg.MariaDB || s.w.rules.LoseRelayLog {
		// The relay log's latest entries were written last, so they are lost too.
		s.relay, s.received = nil, numbers{}
	}
	s.w.disconnected(s)
}

// boot starts the process read-only, in offline mode, and with replication stopped.
func (s *server) boot(ready func()) {
	s.w.begun(s)
	s.p.start()
	s.readOnly, s.offline = true, true
	s.io, s.sql, s.sourceOn, s.replicaOn = false, false, false, s.w.cfg.MariaDB
	s.replaying, s.sqlErrno, s.wrote, s.guard = false, 0, 0, cancelGuard{}
	s.waitFor, s.timeout, s.lapsed = 1, time.Duration(api.DefaultSemiSyncTimeout)*time.Millisecond, false
	s.bare = s.w.nodes[s.n].unplugged
	s.ioErrno, s.heard = 0, -1
	s.acked, s.external, s.outside = [MaxInstances]int{}, false, 0
	s.w.after(s.p, s.w.between(500*time.Millisecond, 2*time.Second), func() {
		s.onceDiskAnswers(s.p, func() {
			s.ready, s.readySince = true, s.w.date(s.p)
			s.w.say(name(s.n), "mysqld accepts connections, read-only")
			ready()
		})
	})
}

// facts returns the state that the manager reads from the server.
func (s *server) facts() *protocol.MySQL {
	w := s.w
	m := &protocol.MySQL{
		ServerUUID: uuid[s.id()], ReadOnly: s.readOnly, SuperReadOnly: s.readOnly, Offline: s.offline,
		Executed: w.sets.of(s.executed()), WithoutData: s.withoutData(), History: s.history(),
		SemiSync: protocol.SemiSync{
			SourceEnabled: s.sourceOn, ReplicaEnabled: s.replicaOn, SourceActive: s.sourceOn && !s.lapsed,
			ReplicaActive: s.replicaOn && s.connected > 0, WaitFor: s.waitFor, Outsiders: s.externalReplicas(), Clients: len(s.externalReplicas()), TimeoutMillis: s.timeout.Milliseconds(),
			Waiting: s.waiting, Done: s.done, SourceMissing: s.bare, ReplicaMissing: s.bare, RelayLogUnsynced: s.skipsFlush,
		},
	}
	for _, i := range w.all {
		if i.srv.sendsFrom(s) && i.srv.replicaOn && !i.srv.timedOut() {
			m.SemiSync.Clients++
		}
	}
	if s.configured {
		m.Replication = s.replication()
	}
	if s.waiting > 0 && !s.readOnly && !w.cfg.MariaDB {
		m.Committing = w.sets.of(s.numbers(s.log)).Minus(m.Executed)
	}
	s.catchUp()
	m.RelayLogLost = s.relayLogLost()
	if w.cfg.MariaDB {
		s.mariadbFacts(m)
	}
	if t := s.truncation; t != nil {
		m.NoteTruncation(t.recovered, t.handoff)
	}
	return m
}

func (s *server) replication() *protocol.Replication {
	r := &protocol.Replication{
		SourceHost: hosts[s.source], IORunning: s.io, Connected: s.connected > 0,
		SQLRunning: s.sql, IOErrno: s.ioErrno, Received: s.w.sets.of(s.received), HeartbeatAgeMillis: -1,
	}
	if s.met {
		r.SourceUUID = uuid[s.metID]
	}
	if s.configured && s.io && s.receives() {
		r.HeartbeatAgeMillis = int64(s.w.between(0, 2*time.Second) / time.Millisecond)
	} else if s.heard >= 0 {
		r.HeartbeatAgeMillis = int64((s.w.t - s.heard) / time.Millisecond)
	}
	if s.io && s.sql && s.connected > 0 {
		r.SecondsBehind = s.secondsBehind()
	}
	return r
}

// notBehind is never modified.
var notBehind = new(int64(0))

var hosts = [MaxInstances]string{"c1-1.ns.svc", "c1-2.ns.svc", "c1-3.ns.svc", "c1-4.ns.svc", "c1-5.ns.svc"}
