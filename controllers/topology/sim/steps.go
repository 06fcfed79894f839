package sim

import (
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol/pace"
)

// carryOut runs one step, as the agent does.
func (m *manager) carryOut(mo *moment, d role.Decision) {
	m.step.enter(func() {
		m.stepping = true
		m.take(mo, d)
	})
}

// stepped ends a step, and admits the next caller that waits for the gate.
func (m *manager) stepped() {
	if m.stepping {
		m.stepping = false
		m.step.leave()
	}
}

func (m *manager) take(mo *moment, d role.Decision) {
	m.waitWhy = ""
	if m.w.tell != nil {
		m.say("%s: %s", d.Step.Kind, d.Why)
	}
	done := func(ok bool) {
		if !ok {
			m.failed()
			return
		}
		m.remember(mo, d)
		m.tuneFlush()
		m.repeat = 0
		m.observe()
	}
	s := m.srv()
	switch d.Step.Kind {
	case role.Demote:
		m.takeDemote(mo, d, done)
	case role.Lead, role.SemiSyncOff, role.TakeHandover, role.DropHandover, role.StartSource, role.DrainSource, role.StopSource, role.RemoveSource:
		m.sourceStep(mo, d.Step, done)
	case role.AcquireLease:
		m.leaseHolder.acquire(d.Step.LeaseVersion, done)
	case role.ReleaseLease:
		m.leaseHolder.release(d.Step.Executed, d.Step.Attempt, done)
	case role.StopReceiver:
		m.statement(pace.StepTimeout, func() bool { s.stopReceiver(); return true }, done)
	case role.StopReplica:
		m.statement(pace.StepTimeout, func() bool { s.stopReceiver(); return s.stopApplier() }, done)
	case role.StartReplica:
		m.statement(pace.StepTimeout, func() bool { return s.mayAttach() && s.startReplica(true) }, done)
	case role.StartApplier:
		m.statement(pace.StepTimeout, func() bool { return s.startReplica(false) }, done)
	case role.ResetReplica:
		m.statement(pace.StepTimeout, func() bool {
			s.stopReceiver()
			s.configured, s.sql, s.relay, s.received = false, false, nil, numbers{}
			return true
		}, done)
	case role.Follow:
		m.follow(d, done)
	case role.TuneSemiSync, role.SourceSemiSync, role.EndWait, role.Acknowledge, role.StopAcks, role.ReplicaSemiSync:
		m.statement(pace.StepTimeout, func() bool { s.take(mo, d.Step.Kind); return true }, done)
	case role.StopServer, role.KillServer, role.StartServer:
		m.keepStopped(d.Step.Kind)
		done(true)
	case role.RecordReassert:
		m.leaseHolder.recordReassert(done)
	case role.Claim:
		m.w.claims(&mo.facts, mo.intent.Transition)
		m.claim(mo, d, 0)
	case role.OpenWrites:
		m.open(d.Step.Offline, done)
	case role.AdmitClients:
		m.statement(pace.StepTimeout, func() bool { s.offline = false; return true }, done)
	default:
		panic("unknown step: " + string(d.Step.Kind))
	}
}

// takeDemote runs the step role.Demote.
func (m *manager) takeDemote(mo *moment, d role.Decision, done func(bool)) {
	m.closing.opened = 0
	m.demote(pace.StepDownDrain, pace.DemoteTimeout, role.DemoteKillsBlocked(mo.facts, mo.intent, mo.cluster.cluster()), d.Step.Reads, done)
}

// take runs a step that concerns only semi-sync.
func (s *server) take(mo *moment, step role.StepKind) {
	switch step {
	case role.TuneSemiSync:
		s.timeout = time.Duration(mo.intent.AckTimeoutMillis) * time.Millisecond
		s.skipsFlush = s.skipsFlush && mo.intent.RelayLogChosen
	case role.SourceSemiSync:
		s.setSemiSync(role.CommitsWait(mo.facts, mo.intent), false, role.WaitFor(mo.facts, mo.intent))
	case role.EndWait:
		s.lapse()
		s.setSemiSync(false, s.replicaOn, 0)
	case role.Acknowledge:
		s.setSemiSync(s.sourceOn, true, 0)
	case role.StopAcks:
		s.setSemiSync(s.sourceOn, false, 0)
	default:
		s.setSemiSync(false, role.AcksAsReplica(mo.facts, mo.intent) || s.replicaOn && mo.intent.NonAcker == 0, 0)
	}
}

// statement runs a statement in the server. A server that does not respond in time may still run it later.
func (m *manager) statement(timeout time.Duration, do func() bool, done func(bool)) {
	s := m.srv()
	answered := false
	finish := func(ok bool) {
		if !answered {
			answered = true
			done(ok)
		}
	}
	m.w.later(m.p, timeout, func() { finish(false) })
	if !s.p.alive || !s.ready {
		m.w.after(m.p, time.Millisecond, func() { finish(false) })
		return
	}
	boot := m.p.boot
	m.w.after(s.p, m.w.between(200*time.Microsecond, 3*time.Millisecond), func() {
		ok := do()
		if m.p.boot == boot {
			m.w.after(m.p, 0, func() { finish(ok) })
		}
	})
	sboot := s.p.boot
	m.w.after(m.p, 50*time.Millisecond, func() {
		if s.p.boot != sboot {
			// The connection closed when the server exited.
			finish(false)
		}
	})
}

func (m *manager) follow(d role.Decision, done func(bool)) {
	s, source := m.srv(), ordinal(d.Step.Source)
	// The decision compared this GTID set. The source changes only if the server holds nothing more.
	known := *d.Step.Executed
	moved := true
	m.statement(pace.StepTimeout, func() bool {
		if s.truncatedAt() != nil || !s.mayAttach() {
			return false
		}
		held := s.held()
		s.stopReceiver()
		fits := known.Position().Contains(s.heldSet())
		if fits && d.Step.Discard {
			if !s.stopApplier() {
				return false
			}
			s.discardBacklog()
		}
		moved = fits && s.follow(source, held)
		return true
	}, func(ok bool) {
		if ok && !moved {
			m.staleState()
			return
		}
		done(ok)
	})
}

// demote makes the server read-only in the shipped order: it blocks new commits, kills the client sessions, and then
// releases the waiting commits. With killIfBlocked, it kills the server instead of releasing them. With admit, it begins
// to refuse clients only if it releases commits.
func (m *manager) demote(drain, timeout time.Duration, killIfBlocked, admit bool, done func(bool)) {
	s := m.srv()
	if m.w.rules.AnswerWaiters {
		m.statement(timeout, func() bool { s.setSemiSync(false, s.replicaOn, 0); return true }, func(bool) {})
	}
	m.statement(timeout, func() bool {
		s.closing, s.keepsReaders = true, admit && (!s.closing || s.keepsReaders)
		if s.waiting > 0 && m.w.cfg.MariaDB {
			m.w.after(s.p, drain, m.endWaitingSessions)
			return true
		}
		if s.waiting > 0 && killIfBlocked && !m.w.rules.ReleaseBlocked {
			m.w.after(s.p, drain, m.killIfBlocked)
			return true
		}
		if s.waiting > 0 {
			m.w.after(s.p, drain, s.closed)
			return true
		}
		s.closed()
		return true
	}, func(ok bool) {
		if !ok {
			done(false)
			return
		}
		if m.w.cfg.MariaDB {
			drain += time.Second
		}
		m.confirmReadOnly(drain+time.Second, done)
	})
}

// closed kills the client sessions and then completes the waiting commits, so that no client sees a success.
func (s *server) closed() {
	if s.stuck {
		// A commit that waits for disk space cannot be killed.
		return
	}
	s.clients, s.offline = 0, s.offline || !s.keepsReaders || s.waiting > 0
	for s.waiting > 0 {
		s.commitOne(nil)
	}
	s.readOnly, s.closing = true, false
}

// cancelClosing cancels a statement that still waits to make the server read-only. A paused server gets the
// cancellation when it resumes, and by then the statement has taken effect if it can.
func (s *server) cancelClosing() {
	if !s.p.paused {
		s.closing = false
		return
	}
	s.w.after(s.p, 0, func() {
		if s.closing {
			s.closed()
			s.closing = false
		}
	})
}

func (m *manager) confirmReadOnly(timeout time.Duration, done func(bool)) {
	s := m.srv()
	switch {
	case !s.p.alive || !s.ready || timeout <= 0:
		s.cancelClosing()
		done(false)
	case !s.p.paused && s.readOnly:
		done(true)
	default:
		m.w.later(m.p, 20*time.Millisecond, func() { m.confirmReadOnly(timeout-20*time.Millisecond, done) })
	}
}

// open makes the server writable, if enough of the lease is left.
func (m *manager) open(offline bool, done func(bool)) {
	if m.leaseHolder.state.Remaining(m.now()) <= pace.OpenTimeout {
		m.staleState()
		return
	}
	s := m.srv()
	if !m.pod.watchdog.alive {
		done(false)
		return
	}
	m.statement(pace.OpenTimeout, func() bool {
		m.w.opened(m.n)
		s.readOnly, s.offline, s.leftHistory = false, offline, false
		return true
	}, done)
}

// claim writes this instance into the status as the primary, if the Cluster still matches the decision.
func (m *manager) claim(mo *moment, d role.Decision, try int) {
	if try >= 4 {
		m.staleState()
		return
	}
	m.live(func(c *stored) {
		if c == nil {
			m.failed()
			return
		}
		if !m.claimable(mo.intent, c, d) {
			m.staleState()
			return
		}
		status := c.c.Status.DeepCopy()
		status.CurrentPrimary = m.me()
		status.CurrentPrimaryGeneration = mo.intent.Transition.Generation
		if m.w.rules.ClaimBlindly {
			status.CurrentPrimaryGeneration = c.c.Status.CurrentPrimaryGeneration + 1
		}
		status.PromotionGTIDExecuted = d.Step.Executed.String()
		status.CurrentPrimaryServerUUID = mo.facts.MySQL.ServerUUID
		var now *stored
		conflict := false
		m.w.call(m.p, m.n, m.w.net.api, nil, m.w.rules.Times.Call, func() bool {
			read := c
			if m.w.rules.ClaimBlindly {
				read = m.w.api.cluster
			}
			now, conflict = nil, false
			if s, ok := m.w.api.putCluster(read, status, m.me()); ok {
				now = s
			} else {
				conflict = true
			}
			return true
		}, func(ok bool) {
			switch {
			case ok && conflict:
				m.claim(mo, d, try+1)
			case ok:
				m.sawCluster(now)
				m.remember(mo, d)
				m.observe()
			default:
				m.live(func(*stored) { m.failed() })
			}
		})
	})
}

func (m *manager) claimable(decided role.Intent, now *stored, d role.Decision) bool {
	return m.w.rules.ClaimBlindly || role.Claimable(m.me(), decided, m.intentOf(now), d, m.leaseHolder.state.Remaining(m.now())) == ""
}

// remember stores what later decisions need to know of this one.
func (m *manager) remember(mo *moment, d role.Decision) {
	now := m.now()
	switch d.Step.Kind {
	case role.StartReplica, role.Follow:
		if m.retryAt != 0 {
			m.retryAt = now + pace.RetryBroken
		}
	case role.ReleaseLease:
		if r := d.Refused(mo.intent.Generation); r != nil {
			m.refusal, m.refusedAt = r, now
		}
	default:
	}
	m.rememberOpening(d.Step.Kind)
	if !d.Step.Kind.KeepsAnswers() {
		m.peers = nil
	}
}
