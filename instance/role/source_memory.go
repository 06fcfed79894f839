package role

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Timings of following a source.
const (
	// sourcePoll is the pause between two reads of the source, and cutoverPoll the same during a cutover.
	sourcePoll  = time.Second
	cutoverPoll = 50 * time.Millisecond
	// patientPoll replaces cutoverPoll while a promotion has waited for a writable source for patientAfter.
	patientPoll  = 250 * time.Millisecond
	patientAfter = time.Minute
	// quickRejections is how many logins or TLS handshakes may fail in a row before the pause grows.
	quickRejections = 3
	// readLasts is the maximum age of a read that starts the channel or completes a promotion.
	readLasts = 10 * time.Second
	// The pause between two starts of the channel doubles from firstRestart to pace.RetryBroken. It is reset once the
	// channel has streamed for stableAfter.
	firstRestart = time.Second
	stableAfter  = 5 * time.Second
	// openBound is how long the primary of a promoted Cluster still counts as leading while it is not writable yet.
	openBound = 5 * time.Second
)

// Term identifies one uninterrupted period in which a mysqld process runs under the lease.
type Term struct {
	// Acquired is when the lease was acquired, and Fences how often the instance has self-fenced.
	Acquired time.Duration
	Fences   uint64
	Pid      int
}

// SourceObservation is the input of SourceMemory.Facts.
type SourceObservation struct {
	Now  time.Duration
	Term Term
	// Access changes with the source, or with the settings for reading it.
	Access protocol.SourceAccessVersion
	// Locked and Channel are as in SourceFacts. They were read before Executed, the server's unresolved set.
	Locked   bool
	Channel  *Channel
	Executed gtid.Set
}

// SourceMemory keeps what a read-only primary knows about its source between decisions, and determines which reads
// count. The zero value is ready for use. It is not safe for concurrent use.
//
// The role loop calls Facts before each decision, and Decided with the decision that it acts on. Independently, a poller
// calls BeginRead, reads the source and calls EndRead, with pauses of ReadPause.
type SourceMemory struct {
	term    Term
	access  protocol.SourceAccessVersion
	replica ReplicaIntent
	// leading and completed are from the last decision. readOnlyAt is when the Cluster was last seen read-only.
	leading    bool
	completed  api.ReplicaAttempt
	readOnlyAt time.Duration
	executed   gtid.Set

	// epoch counts the events that call for a new read. A read is used only if it began at validFrom or later. It is
	// evidence from evidenceFrom on, and allows a start from brokenFrom on; those two are 0 if they do not apply.
	epoch, begun                        uint64
	validFrom, evidenceFrom, brokenFrom uint64
	read                                *finishedRead
	problem                             *protocol.SourceProblem
	failures, rejections                int
	goal                                *ForcedGoal
	// waitingSince is when the present attempt, handover or access began to be polled.
	waitingSince time.Duration

	restarts restarts
}

// ReadTicket records the circumstances in which a read of the source began.
type ReadTicket struct {
	epoch  uint64
	began  time.Duration
	before gtid.Set
}

type finishedRead struct {
	ReadTicket
	state protocol.SourceState
}

// restarts paces the starts of the channel.
type restarts struct {
	at, pause time.Duration
	// last is the channel's present problem. retried is the one before the last start, and executed the set at that start.
	last, retried *protocol.SourceProblem
	executed      gtid.Set
}

// Facts returns Facts.Source. replica is Intent.Replica.
func (m *SourceMemory) Facts(o SourceObservation, replica *ReplicaIntent) *SourceFacts {
	m.noteScope(o, replica)
	m.noteChannel(o)
	s := &SourceFacts{
		Leading: m.leading, Locked: o.Locked, Channel: o.Channel, Problem: m.problem, Goal: m.goal,
		Retried: m.restarts.retried, Completed: m.completed,
	}
	if r := m.read; r != nil {
		s.Read = &SourceRead{State: r.state, Age: o.Now - r.began, Before: r.before}
		if m.isEvidence(r.ReadTicket) {
			s.Read.Attempt = m.replica.Attempt
		}
		s.StartDue = r.epoch >= m.brokenFrom && o.Now >= m.restarts.at+m.restarts.pause
	}
	return s
}

func (m *SourceMemory) noteScope(o SourceObservation, replica *ReplicaIntent) {
	var now ReplicaIntent
	if replica.ReadOnly() {
		now, m.readOnlyAt = *replica, o.Now
	}
	if o.Term != m.term || o.Now-m.readOnlyAt > openBound {
		m.leading, m.completed = false, ""
	}
	if !m.leading || !replica.FollowsSource() || o.Access != m.access {
		m.validFrom, m.evidenceFrom, m.brokenFrom = m.next(), 0, 0
		m.read, m.problem, m.failures, m.rejections, m.restarts = nil, nil, 0, 0, restarts{}
		m.waitingSince = o.Now
	}
	if now.Attempt != m.replica.Attempt || now.Forced != m.replica.Forced || now.Handover != m.replica.Handover {
		m.waitingSince = o.Now
	}
	proves := m.leading && replica.Promoting() && !o.Locked
	if !proves || now.Attempt != m.replica.Attempt || now.Forced != m.replica.Forced {
		m.evidenceFrom = 0
	}
	if m.evidenceFrom == 0 {
		m.goal = nil
		if proves {
			m.evidenceFrom, m.restarts.pause = m.next(), 0
		}
	}
	m.term, m.access, m.replica, m.executed = o.Term, o.Access, now, o.Executed
}

func (m *SourceMemory) noteChannel(o SourceObservation) {
	c, r := o.Channel, &m.restarts
	switch {
	case c.works():
		m.brokenFrom = 0
	case m.brokenFrom == 0:
		m.brokenFrom = m.next()
	}
	if r.last = nil; c != nil {
		r.last = c.Problem
	}
	if !c.Streams() {
		return
	}
	// A restarted channel looks healthy until it reaches the same error again.
	settled := o.Now-r.at >= stableAfter
	if !r.executed.Contains(o.Executed) || o.Now-r.at >= firstRestart && (c.Delayed || o.Executed.Contains(c.Received)) {
		r.retried = nil
	}
	if settled && r.retried == nil {
		r.pause = 0
	}
}

func (m *SourceMemory) next() uint64 {
	m.epoch++
	return m.epoch
}

func (m *SourceMemory) isEvidence(t ReadTicket) bool {
	return m.evidenceFrom != 0 && t.epoch >= m.evidenceFrom
}

// Decided records the decision that the role loop acts on.
func (m *SourceMemory) Decided(d Decision, now time.Duration) {
	m.leading, m.completed = d.ReadOnlyPrimary, ""
	if d.Following != nil {
		m.completed = d.Following.Completed
	}
	if r := &m.restarts; d.Step.Kind == StartSource {
		m.brokenFrom = 0
		r.at, r.pause, r.executed = now, min(max(2*r.pause, firstRestart), pace.RetryBroken), m.executed
		if r.last != nil {
			r.retried = r.last
		}
	}
}

// StartFailed records why the step StartSource failed.
func (m *SourceMemory) StartFailed(p protocol.SourceProblem) { m.restarts.retried = &p }

// Leading reports whether the last decision had ReadOnlyPrimary.
func (m *SourceMemory) Leading() bool { return m.leading }

func (m *SourceMemory) polls() bool {
	return m.leading && m.replica.State != "" && m.replica.FollowsSource()
}

// ReadDue reports whether a decision waits for a read that has not begun, so that the poller should end its pause.
func (m *SourceMemory) ReadDue() bool { return m.polls() && m.begun < m.epoch }

// BeginRead precedes a read of the source. It returns false if this instance does not read the source now.
func (m *SourceMemory) BeginRead(now time.Duration) (ReadTicket, bool) {
	m.begun = m.epoch
	return ReadTicket{epoch: m.epoch, began: now, before: m.executed}, m.polls()
}

// EndRead records the result of a read. state is ignored if failure is set. It returns whether the next decision may
// differ in more than the source's progress.
func (m *SourceMemory) EndRead(t ReadTicket, state protocol.SourceState, failure *protocol.SourceProblem) (news bool) {
	if t.epoch < m.validFrom {
		return false
	}
	if m.replica.Forced && m.isEvidence(t) && (m.goal == nil || m.goal.Executed == nil) {
		m.goal = &ForcedGoal{Attempt: m.replica.Attempt}
		if failure == nil {
			m.goal.Executed = &state.Executed
		}
	}
	if failure != nil {
		news = m.problem == nil || m.replica.Forced
		m.problem, m.failures, m.rejections = failure, m.failures+1, m.rejections+1
		if failure.Reason != api.ReasonSourceTLS && failure.Reason != api.ReasonSourceAccessDenied {
			m.rejections = 0
		}
		return news
	}
	news = m.problem != nil || m.read == nil || m.read.epoch != t.epoch || !sameSource(m.read.state, state)
	m.read, m.problem, m.failures, m.rejections = &finishedRead{t, state}, nil, 0, 0
	return news
}

// sameSource ignores the progress of a writable source.
func sameSource(a, b protocol.SourceState) bool {
	return a.ServerUUID == b.ServerUUID && a.ReadOnly == b.ReadOnly && a.Replicating == b.Replicating && a.HandsOver == b.HandsOver &&
		a.OtherSuccessor == b.OtherSuccessor && a.Name == b.Name && (a.Obstacle == nil) == (b.Obstacle == nil) &&
		(!a.ReadOnly && !a.Archive || a.Executed.Equal(b.Executed))
}

// ReadPause returns the pause before the next read.
func (m *SourceMemory) ReadPause() time.Duration {
	if m.rejections > quickRejections {
		// A source blocks a host after max_connect_errors failed handshakes, and can lock an account after failed logins.
		// A new access is read at once.
		return min(time.Duration(m.rejections)*sourcePoll, pace.RetryBroken)
	}
	if !m.polls() || !m.replica.Handover && !m.replica.Promoting() || m.read != nil && m.read.state.Archive {
		return sourcePoll
	}
	// A demotion disconnects the poller, so the first failures do not slow it down.
	pause := min(cutoverPoll*time.Duration(1+m.failures/4), sourcePoll)
	if r := m.read; r != nil && r.awaitsUser(m.waitingSince) {
		return max(pause, patientPoll)
	}
	return pause
}

// awaitsUser reports whether the source is unlikely to allow a promotion soon.
func (r *finishedRead) awaitsUser(since time.Duration) bool {
	if r.state.ReadOnly {
		return needsUser(r.state.Obstacle)
	}
	return r.began-since >= patientAfter
}
