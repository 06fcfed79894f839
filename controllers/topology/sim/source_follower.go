package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// follower models the instance's package replicacluster around the shipped role.SourceMemory.
type follower struct {
	memory role.SourceMemory
	// engaged is true if the last observation showed the handover lock or a running channel.
	engaged bool
	// polling is true while the poller runs, and reading during a read. timer counts the pauses between reads.
	polling, reading bool
	timer            int
	// pooled is the server of the poller's connection, which is reused until pooledUntil.
	pooled      endpoint
	session     int
	pooledUntil time.Duration
	// wokenAt is when the poller last woke the role loop, and decidedAt when that last decided.
	wokenAt, decidedAt time.Duration
}

// Timings of the poller.
const (
	sourceTimeout = 5 * time.Second
	reuseFor      = 10 * time.Second
	decideEvery   = 900 * time.Millisecond
)

// sourceFacts returns role.Facts.Source for a server that has just been read.
func (m *manager) sourceFacts(facts *protocol.MySQL, replica *role.ReplicaIntent) *role.SourceFacts {
	if m.w.cfg.Source == NoSource || facts == nil {
		return nil
	}
	s := m.srv()
	acquired, _ := m.leaseHolder.state.AcquiredAt()
	o := role.SourceObservation{
		Now: m.now(), Term: role.Term{Acquired: acquired, Fences: uint64(m.leaseHolder.fence), Pid: s.p.boot}, // #nosec G115 -- a count
		Locked: s.handoverLock, Channel: s.observeChannel(), Executed: facts.Executed,
	}
	m.follower.engaged = o.Locked || o.Channel.Runs()
	return m.follower.memory.Facts(o, replica)
}

// sourceDecided records the decision that the role loop acts on.
func (m *manager) sourceDecided(d role.Decision) {
	if m.w.cfg.Source == NoSource {
		return
	}
	f := &m.follower
	f.memory.Decided(d, m.now())
	f.decidedAt = m.now()
	m.w.noteSourceProblems(d.Following)
	if f.memory.ReadDue() && !f.reading || f.memory.Leading() && !f.polling {
		m.pollSourceIn(0)
	}
}

func (m *manager) pollSourceIn(pause time.Duration) {
	f := &m.follower
	f.timer, f.polling = f.timer+1, true
	timer := f.timer
	m.w.later(m.p, pause, func() {
		if f.timer == timer {
			m.pollSource()
		}
	})
}

// pollSource reads the source, and repeats that while the instance leads a replica cluster.
func (m *manager) pollSource() {
	f := &m.follower
	ticket, polls := f.memory.BeginRead(m.now())
	if !polls {
		f.polling, f.pooled = false, nil
		return
	}
	f.reading = true
	m.readSource(func(state protocol.SourceState, failure *protocol.SourceProblem) {
		f.reading = false
		news := f.memory.EndRead(ticket, state, failure)
		if news || m.now()-f.wokenAt >= decideEvery {
			f.wokenAt = m.now()
			m.wake()
			m.progress()
		}
		pause := f.memory.ReadPause()
		if f.memory.ReadDue() {
			pause = 0
		} else if !news {
			// Most reads of a long handover show nothing new, and would dominate the run time.
			pause = max(pause, m.w.between(0, 500*time.Millisecond))
		}
		m.pollSourceIn(pause)
	})
}

// readSource is source.Read: the flags and then the executed set, each after a delay.
func (m *manager) readSource(then func(protocol.SourceState, *protocol.SourceProblem)) {
	w := m.w
	fail := func() {
		late := w.hop()
		if w.chance(10) {
			late = sourceTimeout
		}
		w.later(m.p, late, func() { then(protocol.SourceState{}, sourceUnreachable) })
	}
	trip := func(do func()) {
		late := w.hop()
		if w.chance(5) {
			late = w.between(0, sourceTimeout/3)
		}
		w.after(m.p, late, do)
	}
	trip(func() {
		e := m.sourceConnection()
		if e == nil {
			fail()
			return
		}
		state, session := e.flags(), e.session()
		trip(func() {
			if !w.reachesSource(m.n, e) || e.session() != session {
				fail()
				return
			}
			state.Executed = e.executedSet()
			trip(func() { then(state, nil) })
		})
	})
}

// sourceConnection returns the server that the poller reaches, or nil. That may be a former primary of the source.
func (m *manager) sourceConnection() endpoint {
	f := &m.follower
	if f.pooled == nil || m.now() >= f.pooledUntil || f.pooled.session() != f.session || !m.w.reachesSource(m.n, f.pooled) {
		if f.pooled = m.w.dialSource(m.n); f.pooled != nil {
			f.session, f.pooledUntil = f.pooled.session(), m.now()+m.w.between(0, reuseFor)
		}
	}
	return f.pooled
}

// sourceStep runs a step of a replica cluster.
func (m *manager) sourceStep(mo *moment, step role.Step, done func(bool)) {
	s := m.srv()
	run := func(do func()) { m.statement(pace.StepTimeout, func() bool { do(); return true }, done) }
	leased := m.leaseHolder.state.Remaining(m.now()) > 0
	switch kind := step.Kind; {
	case kind == role.Lead:
		m.w.led.openedIn[m.n] = mo.intent.Generation
		done(true)
	case kind == role.SemiSyncOff:
		run(func() { s.setSemiSync(false, false, 0) })
	case kind == role.DropHandover:
		run(func() { s.handoverLock = false })
	case kind == role.StopSource:
		run(s.channel.stop)
	case kind == role.RemoveSource:
		run(func() { s.channel = sourceChannel{run: s.channel.run} })
	case !leased:
		done(false)
	case kind == role.StartSource:
		run(func() { s.startChannel(step.Discard) })
	case kind == role.DrainSource:
		run(s.drainChannel)
	default:
		m.takeHandoverLock(done)
	}
}

// takeHandoverLock takes the lock in a session of its own, which a timeout closes.
func (m *manager) takeHandoverLock(done func(bool)) {
	s := m.srv()
	m.statement(pace.StepTimeout, func() bool { s.handoverLock = true; return true }, func(ok bool) {
		if !ok {
			m.w.after(s.p, 0, func() { s.handoverLock = false })
		}
		done(ok)
	})
}

// withdraw is replicacluster.Follower.Withdraw: it drops the handover lock, demotes the server and stops the source channel.
func (m *manager) withdraw(demote func(done func(bool)), done func(bool)) {
	s := m.srv()
	run := func(needed bool, do func(), then func(bool)) {
		if !needed {
			then(true)
			return
		}
		m.statement(pace.StepTimeout, func() bool { do(); return true }, then)
	}
	run(s.handoverLock, func() { s.handoverLock = false }, func(unlocked bool) {
		demote(func(demoted bool) {
			run(s.channel.exists, s.channel.stop, func(stopped bool) { done(unlocked && demoted && stopped) })
		})
	})
}

// reportFollowing adds the role of a read-only primary, which counts only while the lease and the server last.
func (m *manager) reportFollowing(r *protocol.Report) {
	d := &m.decision
	if !d.ReadOnlyPrimary || !r.Lease.Held || r.MySQL == nil {
		return
	}
	r.Role.ReadOnlyPrimary = true
	if d.Following != nil {
		r.Following = new(*d.Following)
		r.Following.SourceAgeMillis += (m.now() - m.follower.decidedAt).Milliseconds()
	}
}

// followingOutline is the part of an outline that a read-only primary adds.
type followingOutline struct {
	leads, streaming                 bool
	completed                        api.ReplicaAttempt
	problem                          protocol.SourceReason
	problems                         int
	source                           string
	readOnly, replicating, handsOver bool
}

func followingOutlineOf(r *protocol.Report) followingOutline {
	o, f := followingOutline{leads: r.Role.ReadOnlyPrimary}, r.Following
	if f == nil {
		return o
	}
	o.streaming, o.completed, o.problems = f.Streaming, f.Completed, len(f.Problems)
	if len(f.Problems) > 0 {
		o.problem = f.Problems[0].Reason
	}
	if s := f.Source; s != nil {
		o.source, o.readOnly, o.replicating, o.handsOver = s.ServerUUID, s.ReadOnly, s.Replicating, s.HandsOver
	}
	return o
}
