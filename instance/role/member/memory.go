package member

import (
	"cmp"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Memory is what one manager process remembers between decisions. The zero value is a manager that has just started.
// It is not safe for concurrent use.
type Memory struct {
	running  [lanes]running
	outcomes map[StepKind]outcome
	peers    *answers
	server   serverMemory
	attempt  attemptMemory
	handover handoverMemory
	join     joinMemory
	protocol protocolMemory
	reach    reachMemory

	// departing runs while the instance must leave the group, and moving during that or a switchover.
	departing, moving stopwatch
	// reasserted runs from the last successful MakeWritable.
	reasserted stopwatch
	// known reports whether an earlier decision has seen the Cluster.
	known bool
	// wasPrimary and wasNamed are whether the group and the Cluster last had this instance as the primary. Clients of the
	// primary may be routed here until routedUntil.
	wasPrimary, wasNamed bool
	routedUntil          time.Duration
}

// running is the step in a lane. Kind is empty if there is none.
type running struct {
	Step
	instance string
	since    time.Duration
	process  int
	// majority reports whether the server had one when the step began.
	majority bool
}

// outcome is how the last steps of one kind ended.
type outcome struct {
	// failures counts consecutive failures. failingFor is the time from the start of the first to the end of the last.
	failures            int
	firstAt, failingFor time.Duration
	err                 string
	notBefore           time.Duration
}

// answers is one round of queries to the peers.
type answers struct {
	askedAt time.Duration
	reports []protocol.Report
	// slow reports whether the round took most of pace.AnswersLast. expiresAt is when the reports are too old.
	slow      bool
	expiresAt time.Duration
}

// next returns the round after a, which may be nil. Reports age from the start of their round, so one that a pause has
// delayed is repeated. If that is slow too, its reports age from its end: a starved manager would otherwise never proceed.
func (a *answers) next(reports []protocol.Report, askedAt, now time.Duration) *answers {
	round := &answers{askedAt: askedAt, reports: reports, slow: now-askedAt > pace.AnswersLast/2, expiresAt: askedAt + pace.AnswersLast}
	if round.slow && a != nil && a.slow {
		round.expiresAt = now + pace.AnswersLast
	}
	return round
}

// serverMemory is about one mysqld process.
type serverMemory struct {
	process int
	since   time.Duration
	killed  bool
	// stopped runs from a successful Leave until anything may have started Group Replication. The state OFFLINE does not
	// prove that, since a START or an auto-rejoin may be running.
	stopped stopwatch
	// applied reports whether the backlog has been applied since then.
	applied bool
	// sessions reports whether clients may be connected.
	sessions bool
	// minMembers is the part of Intent.MinMembers that applies; 0 while the server does not serve.
	minMembers int

	unreadable, silent, writableSecondary, fullSecondary, online, stalled, blocked stopwatch
	// promoted runs while the server is to become the writable primary.
	promoted stopwatch
	// readOnlyPrimary runs while madeReadOnly.
	readOnlyPrimary stopwatch
	// executed is what the server had executed when stalled began.
	executed gtid.Set
}

// attemptMemory is about the pending bootstrap.
type attemptMemory struct {
	id string
	// unrun reports whether this process saw the Cluster before the attempt had a target, so no earlier one has run it.
	unrun               bool
	targeted, confirmed stopwatch
	// connected runs while this instance reaches a majority of the instances.
	connected stopwatch
	// armed is true from when this process begins to record the attempt until it runs it. recorded reports whether that
	// write succeeded.
	armed, recorded, ran bool
}

// handoverMemory is about the pending switchover.
type handoverMemory struct {
	id      string
	called  bool
	refusal string
}

// joinMemory is about the joins since the server was last a settled member.
type joinMemory struct {
	incarnation string
	count       int
	err         string
}

// protocolMemory is about the target of the communication protocol.
type protocolMemory struct {
	target string
	// changed reports whether this process saw the target replace another, and raised whether it has set it.
	changed, raised bool
}

// Finish records the end of a step that Decide returned. now is on the clock of Facts.Now.
func (m *Memory) Finish(s Step, r Result, now time.Duration) {
	run := m.running[s.Kind.lane()]
	if run.Kind != s.Kind {
		return
	}
	m.running[s.Kind.lane()] = running{}
	if s.Kind == HandOver && s.Attempt == m.handover.id && r.Err != nil {
		m.handover.refusal = r.Err.Error()
	}
	if s.Kind.UsesServer() && run.process != m.server.process {
		return
	}
	if r.Err != nil {
		m.failed(run, r.Err.Error(), now)
		return
	}
	// The pause keeps a step that has no effect from spinning.
	m.setOutcome(s.Kind, outcome{notBefore: now + pace.FirstRepeat})
	m.succeeded(run, r, now)
}

func (m *Memory) setOutcome(k StepKind, o outcome) {
	if m.outcomes == nil {
		m.outcomes = map[StepKind]outcome{}
	}
	m.outcomes[k] = o
}

func (m *Memory) failed(run running, err string, now time.Duration) {
	o := m.outcomes[run.Kind]
	if o.failures == 0 {
		o.firstAt = run.since
	}
	o.failures++
	o.err, o.failingFor = err, now-o.firstAt
	o.notBefore = now + doubled(pace.FirstRepeat, pace.LastRepeat, o.failures)
	switch run.Kind {
	case Join:
		m.join.err = err
	case Bootstrap, RaiseProtocol:
		o.notBefore = now + doubled(firstRejoin, lastRejoin, o.failures)
	default:
	}
	m.setOutcome(run.Kind, o)
}

func (m *Memory) succeeded(run running, r Result, now time.Duration) {
	switch run.Kind {
	case Leave:
		m.server.stopped.track(true, now)
	case MakeWritable:
		m.reasserted = stopwatch{on: true, since: now}
	case ApplyBacklog:
		m.server.applied = m.server.stopped.on
	case Confirm:
		if run.Attempt == m.attempt.id && r.Live.targets(run.instance, run.Attempt) {
			m.attempt.confirmed = stopwatch{on: true, since: run.since}
		} else {
			m.setOutcome(Confirm, outcome{notBefore: now + askPause})
		}
	case Record:
		m.attempt.recorded = m.attempt.recorded || run.Attempt == m.attempt.id
	case RaiseProtocol:
		m.protocol.raised = run.Version == m.protocol.target
	case RefuseClients:
		m.server.sessions = false
	case AskPeers:
		m.peers = m.peers.next(r.Reports, run.since, now)
	default:
	}
}

// begin records the start of a step.
func (m *Memory) begin(s Step, f Facts) {
	m.running[s.Kind.lane()] = running{Step: s, instance: f.Instance, since: f.Now, process: f.Process, majority: f.group().HasMajority()}
	switch s.Kind {
	case Join:
		m.join.count++
		m.server.stopped, m.server.applied = stopwatch{}, false
	case Record:
		m.attempt.armed = true
	case Bootstrap:
		m.attempt.armed, m.attempt.ran = false, true
		m.server.stopped, m.server.applied = stopwatch{}, false
	case HandOver:
		m.handover.called = true
	case AdmitClients:
		m.server.sessions = true
	case RefuseClients:
		m.server.promoted = stopwatch{}
	case KillServer, RestartServer:
		m.server.killed = true
	default:
	}
}

// WatchesApplier reports whether the next decision needs Facts.ApplierLocked.
func (m *Memory) WatchesApplier(now time.Duration) bool {
	return m.server.promoted.reached(lockBound, now)
}

func (m *Memory) runs(k StepKind) bool { return m.running[k.lane()].Kind == k }

// startsOrStops reports whether START or STOP GROUP_REPLICATION is running.
func (m *Memory) startsOrStops() bool { return m.runs(Join) || m.runs(Bootstrap) || m.runs(Leave) }

// observeServer updates what is remembered about mysqld.
func (m *Memory) observeServer(f Facts) {
	s, g := &m.server, f.group()
	if f.Process != s.process {
		*s = serverMemory{process: f.Process, since: f.Now}
		delete(m.outcomes, Leave)
	}
	// A running START or STOP may block reads, and has its own bound.
	unreadable := f.Server == protocol.ServerRunning && g == nil && !m.startsOrStops()
	s.unreadable.track(unreadable, f.Now)
	s.silent.track(unreadable && f.Silent, f.Now)
	if g == nil {
		return
	}
	if g.State != api.MemberOffline {
		s.stopped, s.applied = stopwatch{}, false
	}
	s.sessions = s.sessions || !f.MySQL.Offline
	s.blocked.track(g.Blocked, f.Now)
	s.online.track(g.Serves(), f.Now)
	secondary := g.Joined() && g.Primary() != "" && g.Primary() != f.Instance
	s.writableSecondary.track(secondary && !f.MySQL.Closed(), f.Now)
	s.fullSecondary.track(secondary && f.NoRoom, f.Now)
	if !f.MySQL.Executed.Equal(s.executed) {
		s.stalled, s.executed = stopwatch{}, f.MySQL.Executed
	}
	s.stalled.track(g.State == api.MemberRecovering, f.Now)
	switch {
	case s.online.reached(settledAfter, f.Now):
		m.join.count, m.join.err = 0, ""
	case g.Serves():
		m.join.err = ""
	case !s.stopped.on:
		m.join.err = cmp.Or(g.ApplierError, g.RecoveryError, m.join.err)
	}
}

// observeIntent updates what is remembered about the Cluster.
func (m *Memory) observeIntent(f Facts, i Intent) {
	if t := i.Bootstrap; t != nil {
		if t.Attempt != m.attempt.id {
			m.attempt = attemptMemory{id: t.Attempt, unrun: m.known}
			delete(m.outcomes, ApplyBacklog)
			delete(m.outcomes, Record)
			delete(m.outcomes, RecordHistory)
		}
		m.attempt.unrun = m.attempt.unrun || t.To == ""
		m.attempt.targeted.track(t.To == f.Instance, f.Now)
	}
	m.known = i.Known
	if t := i.Switchover; t != nil && t.Attempt != m.handover.id {
		m.handover = handoverMemory{id: t.Attempt}
	}
	if incarnation := i.View.Incarnation(); incarnation != m.join.incarnation {
		m.join = joinMemory{incarnation: incarnation}
	}
	if i.ProtocolTarget != "" && i.ProtocolTarget != m.protocol.target {
		m.protocol = protocolMemory{target: i.ProtocolTarget, changed: m.protocol.target != ""}
	}
	m.server.readOnlyPrimary.track(m.madeReadOnly(f, i), f.Now)
	m.departing.track(f.Stopping || i.Fenced || i.Leaving && f.hasSuccessor(), f.Now)

	primary, named := m.wasPrimary, i.CurrentPrimary == f.Instance
	if f.group() != nil {
		primary = f.primary()
	}
	// In a switchover, -rw selects the former primary until the operator has recorded the new one.
	if named && !primary && i.Switchover != nil || m.wasPrimary && !primary || m.wasNamed && !named {
		m.routedUntil = f.Now + pace.RoutesLag
	}
	m.wasPrimary, m.wasNamed = primary, named
}
