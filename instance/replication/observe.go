package replication

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// observe reads the input of the next decision.
func (l *Loop) observe(ctx context.Context) moment {
	m := moment{readAt: l.o.Clock.Now(), cluster: l.o.Watcher.Cluster()}
	m.intent = intentOf(m.cluster, l.o.Name)
	// Provisioning checks for fencing itself.
	complete := l.o.Instance.Complete()
	m.intent.Fenced = m.intent.Fenced && complete
	f := role.Facts{Instance: l.o.Name, SemiSync: m.cluster != nil && m.cluster.SemiSyncEnabled()}
	f.PurgesRelayLog = !l.o.Dialect.OrDefault().KeepsRelayLog
	f.ShuttingDown, f.StepDownDue = l.o.Stopping.Facts()
	// The order matters: a server that exits between the two checks counts as neither running nor gone.
	f.ServerGone = l.o.Instance.Gone()
	st := l.o.Instance.State()
	f.ServerHeld, f.ServerStarting = st.Held && complete, st.Server == protocol.ServerStarting
	f.ServerKilled = l.killed.Track(st.Killed, l.o.Clock.Now()) >= lease.DefaultTimes().Killed()
	runs := !f.ServerGone && l.o.Instance.Running()
	if runs {
		serving, end := l.o.Instance.Serving(ctx)
		readCtx, cancel := context.WithTimeout(serving, pace.ReadTimeout)
		facts, source, err := l.readServer(readCtx, m.intent.Replica)
		cancel()
		end()
		if err == nil {
			l.retried.mark(facts)
			f.ServerRunning, f.Source, m.reported = true, source, facts
		} else {
			l.o.Log.V(1).Info("cannot read the server", "error", err.Error())
		}
	}
	l.resolve(&m, &f)
	f.Closed = l.externallyReadOnly(m.cluster, f.MySQL)
	f.Lease = l.leaseFacts()
	now := l.o.Clock.Now()
	// What the server reported may have ended since, if this process was paused.
	age := now - m.readAt
	f.NoRoom = l.o.NoRoom != nil && l.o.NoRoom()
	f.ServerStuck = l.unresponsive.Track(runs && !f.ServerRunning, now) >= pace.HangBound ||
		l.stillWritable.Track(role.Unclosed(f, m.intent), now)-age >= pace.CloseBound(f.NoRoom)
	f.HandoverOverdue = l.handover.Track(role.HandingOver(f, m.intent), now) >= pace.HandoffBound
	f.LeavingOverdue = l.leaving.Track(m.intent.Leaving, now) >= pace.LeaveBound
	f.OfflineFor = l.offline.Track(f.MySQL.Writable() && f.MySQL.Offline, now)
	f.LetGo = int64(now) < l.releaseUntil.Load()
	f.TransitionKnown = l.attempt.known(m.intent.Transition, now)
	f.AcksOverdue = acksOverdue(&l.acks, f.MySQL, m.intent.AckTimeoutMillis, now, age)
	f.ApplierLocked = l.applierLocked(ctx, &f, m.intent, now)
	f.Misled = l.hasMisroutedClients(ctx, &f, m.intent, now)
	f.StaleLogin = l.o.StaleLogin != nil && f.MySQL != nil && l.o.StaleLogin(f.MySQL.Replication)
	f.RefetchDue = l.refetch.Track(l.o.DiscardBacklog != nil && role.MayRefetch(f, m.intent), now) >= role.RefetchAfter
	f.RetryDue = l.retryDue(f.MySQL, now)
	f.LatelyPrimary = l.latelyPrimary(m.intent.MayRouteTo(l.o.Name), now)
	if l.refusal != nil && l.refusal.Attempt == "" && now-l.refusedAt > pace.RefusalLasts {
		l.refusal = nil
	}
	f.Proxies = l.o.Proxies()
	f.Refusal = l.refusal
	f.Peers = l.answers(now)
	m.facts = f
	return m
}

// attempt is a primary transition and when this process first saw it.
type attempt struct {
	id string
	at time.Duration
}

// known records the current transition and returns how long it has been known.
func (a *attempt) known(t *role.Transition, now time.Duration) time.Duration {
	if t == nil {
		*a = attempt{}
		return 0
	}
	if a.id != t.Attempt {
		*a = attempt{id: t.Attempt, at: now}
	}
	return now - a.at
}

// retryDue starts the retry timer when replication breaks, and reports whether it has expired.
func (l *Loop) retryDue(m *protocol.MySQL, now time.Duration) bool {
	switch {
	case m == nil || !m.Replication.Broken():
		l.retryAt = 0
		return false
	case l.retryAt == 0:
		l.retryAt = now + pace.RetryBroken
	}
	return now >= l.retryAt
}

// answers returns the last peer responses, or nil if they are too old.
func (l *Loop) answers(now time.Duration) *role.Peers {
	if l.peers == nil || now-l.asked > pace.AnswersLast {
		l.peers = nil
		return nil
	}
	return l.lastAnswers()
}

// lastAnswers returns the responses in l.peers. SinceLease refers to the current acquisition of the lease.
func (l *Loop) lastAnswers() *role.Peers {
	acquired, holding := l.o.Keeper.AcquiredAt()
	return &role.Peers{SinceLease: holding && l.asked >= acquired, Answers: l.peers.Answers, Silent: l.peers.Silent}
}
