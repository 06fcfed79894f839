package sim

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// manager is an instance manager: its view of the Cluster, its role loop and its lease holder.
type manager struct {
	w   *World
	n   int
	pod *instance
	p   *proc
	// stale is true while its watches are stalled.
	stale bool

	cluster *stored
	gotAt   time.Duration
	// waitsFrom is the world time at which it learned that commits must wait for acknowledgements.
	waitsFrom time.Duration
	// startedAt is when this process started.
	startedAt   time.Duration
	leaseHolder leaseHolder

	// backoff is the delay before the next restart of the server.
	backoff time.Duration
	// cloneFailed is true if its last attempt to clone did not reach the primary.
	cloneFailed bool

	busy, again bool
	// interrupt ends the last read of a server that did not respond. It may be nil.
	interrupt func()
	// step allows one step at a time. stepping is true while the role loop runs one.
	step      gate
	stepping  bool
	steps     int
	timer     int
	peers     *role.Peers
	asked     time.Duration
	refusal   *role.Refusal
	refusedAt time.Duration
	retryAt   time.Duration
	primaryAt time.Duration
	wasOne    bool
	waitWhy   string
	waitSince time.Duration
	waitPause time.Duration
	repeat    time.Duration

	closing  closing
	stopping bool
	// waiting is true while another manager has the volume locked, so that no server is started yet.
	waiting bool
	// held is true while the server is kept stopped. silentAt is when it stopped responding, and unclosedAt when it
	// should have become read-only for a fence. steppedAt is the time since which a fenced primary has waited for a
	// replica to catch up. Each time is negative while its condition is false.
	held                            bool
	silentAt, unclosedAt, steppedAt time.Duration
	// killedAt is the time since which a killed server has not exited.
	killedAt time.Duration
	// offlineAt is the time since which a writable server has refused clients.
	offlineAt time.Duration
	// leavingAt is when it learned that it is being removed. waitsAt is the time since which commits have waited
	// without any completing, and ended is how many had completed by then.
	leavingAt, waitsAt time.Duration
	// refetchAt is since when its relay log has kept it from acknowledging a new primary.
	refetchAt time.Duration
	ended     uint64
	// let is when it last released commits whose acknowledgements had timed out, and letFor is the generation of that.
	let    time.Duration
	letFor int64
	// shutDown is true if a SHUTDOWN released them.
	shutDown bool

	stepDownDue bool
	// attempt identifies the current change of primary, which it has known of since attemptAt.
	attempt   string
	attemptAt time.Duration

	decision role.Decision
	sequence uint64
	told     outline
	// stalled is the reported state of commits that get no acknowledgement. watching is true while a check of that is
	// scheduled.
	stalled, watching bool
	noticing          bool
	telling           bool
	// timeline resolved the GTIDs in peers. recovering is set while a crashed primary waits for a successor.
	timeline   gtid.Timeline
	recovering bool
	config     configuration
	ackWatch   role.AckWatch
	timeouts   role.TimeoutWatch
	// tuningFlush is set while a step of tuneFlush is due.
	tuningFlush bool
	// probe watches the primary, and blocked is the reported SemiSync.Blocked.
	probe   probe
	blocked bool
	pings   pings

	hang      hangWatch
	partition partitionProbe

	follower follower
	execs    execState
}

// moment is the input of one decision.
type moment struct {
	cluster *stored
	facts   role.Facts
	intent  role.Intent
	// reported is facts.MySQL before its GTIDs were resolved.
	reported *protocol.MySQL
}

// boot starts a new manager process.
func (m *manager) boot() {
	p, w := m.p, m.w
	*m = manager{w: w, n: m.n, pod: m.pod, p: p, stale: m.stale, startedAt: m.now(), backoff: pace.FirstRestart, silentAt: -1, unclosedAt: -1, steppedAt: -1, killedAt: -1, offlineAt: -1, leavingAt: -1, refetchAt: -1, waitsAt: -1}
	p.start()
	m.leaseHolder = leaseHolder{m: m, state: lease.New(m.pod.holder(), w.rules.Times)}
	m.leaseHolder.reportPromiseEnd()
	m.pings.grantor = w.rules.grants.newGrantor(m.now())
	m.pod.pauseFrom(lease.Never)
	w.after(p, w.between(time.Millisecond, 50*time.Millisecond), m.list)
	m.checkStore()
	m.wake()
}

func (m *manager) me() string         { return name(m.n) }
func (m *manager) srv() *server       { return m.pod.srv }
func (m *manager) now() time.Duration { return m.w.now(m.p) }

func (m *manager) say(format string, args ...any) { m.w.say(m.me(), format, args...) }

// list reloads the Cluster and the Lease, as a new watch does.
func (m *manager) list() {
	if !m.w.net.both(m.n, m.w.net.api) || m.stale || m.p.unauthorized {
		return
	}
	m.sawCluster(m.firstRead())
	m.sawLease(m.w.api.lease)
}

// sawCluster records a version of the Cluster, unless a newer one is known.
func (m *manager) sawCluster(c *stored) {
	if m.cluster != nil && c.version <= m.cluster.version {
		return
	}
	if c.waits() && (m.cluster == nil || !m.cluster.waits()) {
		m.waitsFrom = m.w.t
	}
	m.cluster, m.gotAt, m.partition.primary = c, m.now(), ordinal(c.c.Status.CurrentPrimary)
	m.leaseHolder.notePeers()
	m.reload()
	m.tuneFlush()
	m.wake()
}

func (m *manager) sawLease(l *leaseObject) { m.leaseHolder.saw(l) }

// wake starts a turn of the role loop.
func (m *manager) wake() {
	if m.busy {
		m.again = true
		return
	}
	m.busy, m.again, m.steps = true, false, 0
	m.timer++
	m.w.after(m.p, 0, m.observe)
}

// rest ends a turn; the next begins after the pause, or when something wakes the loop.
func (m *manager) rest(pause time.Duration) {
	m.busy = false
	if m.again {
		pause = min(pause, 0)
	}
	m.timer++
	timer := m.timer
	m.w.later(m.p, pause, func() {
		if m.timer == timer {
			m.wake()
		}
	})
}

// observe reads everything, then decides.
func (m *manager) observe() {
	m.stepped()
	m.w.turns++
	if m.steps++; m.steps > pace.MaxSteps {
		m.rest(pace.LastWait)
		return
	}
	m.read(pace.ReadTimeout, func(facts *protocol.MySQL) {
		mo := m.moment(facts)
		m.decide(&mo, 0)
	})
}

// read queries the server's facts; nil if it does not respond in time.
func (m *manager) read(timeout time.Duration, then func(*protocol.MySQL)) {
	s := m.srv()
	if !s.p.alive || !s.ready {
		then(nil)
		return
	}
	if !s.p.paused {
		then(s.facts())
		return
	}
	answered := false
	finish := func(facts *protocol.MySQL) {
		if !answered {
			answered = true
			then(facts)
		}
	}
	m.interrupt = func() { finish(nil) }
	m.w.later(m.p, timeout, m.interrupt)
	boot := m.p.boot
	m.w.after(s.p, 0, func() {
		if m.p.boot == boot {
			m.w.after(m.p, 0, func() { finish(s.facts()) })
		}
	})
}

func (m *manager) moment(facts *protocol.MySQL) moment {
	m.watchAcks(facts)
	mo := moment{cluster: m.cluster, intent: m.intentOf(m.cluster), reported: facts}
	now := m.now()
	s := m.srv()
	f := role.Facts{
		Instance: m.me(), SemiSync: m.cluster != nil && m.cluster.c.SemiSyncEnabled(), ShuttingDown: m.stopping, StepDownDue: m.stepDownDue,
		ServerGone: !s.p.alive && !s.lingers, ServerRunning: facts != nil, PurgesRelayLog: m.w.cfg.MariaDB && !mariadbCapabilities.KeepsRelayLog,
	}
	m.resolve(&mo, &f)
	f.Lease, f.Source = m.leaseFacts(), m.sourceFacts(facts, mo.intent.Replica)
	switch {
	case facts == nil || !facts.Replication.Broken():
		m.retryAt = 0
	case m.retryAt == 0:
		m.retryAt = now + pace.RetryBroken
	default:
		f.RetryDue = now >= m.retryAt
	}
	f.ServerHeld, f.ServerStarting = m.held, s.p.alive && !s.ready
	f.ServerKilled = lasts(&m.killedAt, s.lingers, now) >= m.w.rules.Times.Killed()
	f.NoRoom, f.TransitionKnown = s.noRoom(), m.known(mo.intent.Transition)
	f.ServerStuck = lasts(&m.silentAt, s.p.alive && s.ready && facts == nil, now) >= pace.HangBound ||
		lasts(&m.unclosedAt, role.Unclosed(f, mo.intent), now) >= pace.CloseBound(s.noRoom())
	f.HandoverOverdue = lasts(&m.steppedAt, role.HandingOver(f, mo.intent), now) >= pace.HandoffBound
	f.LeavingOverdue = lasts(&m.leavingAt, mo.intent.Leaving, now) >= pace.LeaveBound
	f.RefetchDue = lasts(&m.refetchAt, role.MayRefetch(f, mo.intent), now) >= role.RefetchAfter
	f.OfflineFor = lasts(&m.offlineAt, facts.Writable() && facts.Offline, now)
	f.AcksOverdue = m.acksOverdue(facts, mo.intent.AckTimeoutMillis, now)
	if mo.intent.MayRouteTo(m.me()) {
		m.wasOne, m.primaryAt = true, now
	}
	f.Closed = m.closedByOther(facts)
	f.LatelyPrimary = m.wasOne && now-m.primaryAt < pace.RoutesLag
	if m.refusal != nil && m.refusal.Attempt == "" && now-m.refusedAt > pace.RefusalLasts {
		m.refusal = nil
	}
	f.Refusal = m.refusal
	f.Peers = m.answers()
	mo.facts = f
	return mo
}

// known returns how long this manager has known of a change of primary.
func (m *manager) known(t *role.Transition) time.Duration {
	switch {
	case t == nil:
		m.attempt = ""
		return 0
	case t.Attempt != m.attempt:
		m.attempt, m.attemptAt = t.Attempt, m.now()
	}
	return m.now() - m.attemptAt
}

// lasts tracks in *at when a condition became true, and returns how long it has been true.
func lasts(at *time.Duration, so bool, now time.Duration) time.Duration {
	if !so {
		*at = -1
		return 0
	}
	if *at < 0 {
		*at = now
	}
	return now - *at
}

// answers returns the peers' last answers, unless they are too old.
func (m *manager) answers() *role.Peers {
	if m.peers == nil || m.now()-m.asked > pace.AnswersLast {
		m.peers = nil
		return nil
	}
	acquired, holding := m.leaseHolder.state.AcquiredAt()
	return &role.Peers{SinceLease: holding && m.asked >= acquired, Answers: m.peers.Answers, Silent: m.peers.Silent}
}

// intentOf returns what a Cluster requires of this instance.
func (m *manager) intentOf(c *stored) role.Intent {
	if c == nil {
		return role.Intent{}
	}
	s := &c.c.Status
	i := role.Intent{
		Known: true, CurrentPrimary: s.CurrentPrimary, Generation: s.CurrentPrimaryGeneration,
		Diverged: slices.Contains(s.DivergedInstances, m.me()), Leaving: s.Leaves(m.me()), Fenced: slices.Contains(s.FencedInstances, m.me()), AckCount: c.c.AckCount(),
		NonAcker: s.NonAcker(m.me()).Generation, Replica: c.replica, Ackers: role.AckersOf(c.c, m.me()), RolledBack: role.RolledBack(s),
		Unrecorded: role.Unrecorded(s, m.me()), Alone: c.c.PrimaryIsAlone(),
	}
	if s := c.c.Spec.MySQL.SemiSync; s != nil {
		i.AckTimeoutMillis, i.AcksBeginWith = s.TimeoutMillis, c.c.AcksBeginWith()
		i.RelayLogChosen = inBackground(c.c)
	}
	if t := s.PrimaryTransition; t != nil {
		i.Transition = &role.Transition{Attempt: t.Attempt, Kind: role.Kind(t.Kind), From: t.From, To: t.To, Generation: t.Generation, Unserved: t.Unserved(), Elected: t.ElectedGTIDSet}
		i.Transition.Revocation = ptr.Deref(t.Revocation, api.Revocation{})
	}
	if c.c.FencesByAcknowledgements() {
		i.SpecGeneration = c.c.Generation
	}
	i.PromotionExecuted, i.Timeline = c.promoted, c.timeline
	return i
}

// decide computes the next step. It queries the peers and the API server without reading the server's facts again.
func (m *manager) decide(mo *moment, round int) {
	if round >= 4 {
		m.failed()
		return
	}
	d := m.w.rules.Role(mo.facts, mo.intent)
	switch d.Step.Kind {
	case role.AskPeers:
		m.askPeers(mo, func() { m.decide(mo, round+1) })
	case role.Confirm:
		m.live(func(c *stored) {
			if c == nil {
				m.failed()
				return
			}
			mo.cluster, mo.intent = c, m.intentOf(c)
			mo.intent.Live, mo.facts.SemiSync = true, c.c.SemiSyncEnabled()
			m.resolve(mo, &mo.facts)
			mo.facts.Lease = m.leaseFacts()
			mo.facts.ShuttingDown, mo.facts.StepDownDue = m.stopping, m.stepDownDue
			m.decide(mo, round+1)
		})
	default:
		m.sourceDecided(d)
		m.publish(d)
		if d.Step.Kind == role.Rest || d.Step.Kind == role.Wait {
			m.idle(d)
			return
		}
		m.carryOut(mo, d)
	}
}

// idle ends a turn that had no step to run.
func (m *manager) idle(d role.Decision) {
	now := m.now()
	m.peers, m.repeat = nil, 0
	if d.Step.Kind == role.Rest {
		m.waitWhy = ""
		m.rest(pace.RestPause)
		return
	}
	if d.Why != m.waitWhy {
		m.say("waits: %s", d.Why)
		m.waitWhy, m.waitSince, m.waitPause = d.Why, now, pace.FirstWait
	}
	pause := m.waitPause
	m.waitPause = min(2*m.waitPause, pace.LastWait)
	if now-m.waitSince > pace.LongWait {
		pause = pace.RestPause
	}
	if left := m.leaseHolder.state.UntilExpiry(now); left > 0 {
		pause = min(pause, left)
	}
	if m.srv().lingers && m.leaseHolder.state.Mine() {
		pause = min(pause, 100*time.Millisecond)
	}
	if d.Again > 0 {
		pause = d.Again
	}
	m.rest(pause)
}

// failed ends a turn in which a step failed.
func (m *manager) failed() {
	m.stepped()
	m.peers = nil
	m.repeat = min(max(2*m.repeat, pace.FirstRepeat), pace.LastRepeat)
	m.rest(m.repeat)
}

// staleState ends a turn whose step was decided from outdated facts.
func (m *manager) staleState() {
	m.stepped()
	m.peers, m.repeat = nil, 0
	m.rest(time.Millisecond)
}
