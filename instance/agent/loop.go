package agent

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/holder"
	"cnmsql.co/operator/instance/internal/kube"
	"cnmsql.co/operator/instance/internal/peers"
	"cnmsql.co/operator/instance/internal/wake"
	"cnmsql.co/operator/instance/lease"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/role"
)

const (
	// closeWait is the pause while clients wait for this very server, closeFor for how long it is so short.
	closeWait = 20 * time.Millisecond
	closeFor  = 10 * time.Second
)

// LoopOptions are what a Loop works with.
type LoopOptions struct {
	// Name is the instance's name.
	Name     string
	Instance *Instance
	Server   Server
	Watcher  *kube.Watcher
	Keeper   *holder.Holder
	Peers    peers.Asker
	API      kube.API
	Clock    clock.Clock
	Stopping *Stopping
	// Source is how to follow an instance.
	Source func(instance string) (mysql.Source, error)
	// Publish is told each decision with the facts it was made from, and when they were read.
	Publish func(m *protocol.MySQL, readAt time.Duration, d role.Decision)
	// NoRoom tells that the server's volume takes no more, so that a commit may keep it from closing; nil for never.
	NoRoom func() bool
	Log    logr.Logger
}

// Loop carries out the role of this instance, one step after the other.
type Loop struct {
	o    LoopOptions
	wake wake.Signal
	// step lets one step through at a time.
	step *semaphore.Weighted

	peers     *role.Peers
	asked     time.Duration
	refusal   *role.Refusal
	refusedAt time.Duration
	retryAt   time.Duration // of a broken channel; 0 when it is not broken
	retried   retried
	primaryAt time.Duration // when this was last seen to be the primary
	wasOne    bool          // whether it ever was
	misledDue time.Duration // when clients that write to a former primary are looked for again
	closing   closing
	silent    clock.Since // the server runs and answers nothing
	unclosed  clock.Since // a fenced server is not read-only
	killed    clock.Since // the server was killed and has not ended
	handover  clock.Since // a fenced primary has given everything back but its server
	leaving   clock.Since // scaling down takes this instance out
	attempt   attempt     // of the change of primary that is under way
	acks      clock.Stall // commits wait for acknowledgements
	applier   standstill
	handing   handing // the step-down that is under way
	reasserts atomic.Int64
	letGo     atomic.Int64 // until when commits are to be let go that nobody can acknowledge
	waitKey   string       // what is waited for, without its figures
	waitSince time.Duration
	waitPause time.Duration
	repeat    time.Duration // pause after a step that failed
	outdated  time.Duration // pause after one that was decided from what is not so any more
	failure   string        // the last one that was logged
	failureAt time.Duration
}

// NewLoop makes a Loop.
func NewLoop(o LoopOptions) *Loop {
	return &Loop{o: o, wake: wake.NewSignal(), step: semaphore.NewWeighted(1)}
}

// Wake makes the loop look at once.
func (l *Loop) Wake() {
	l.handing.endIfWithdrawn(l.o.Watcher.Cluster(), l.o.Name)
	l.wake.Set()
}

// Run goes on until ctx ends.
func (l *Loop) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		pause := l.turn(ctx)
		timer := time.NewTimer(pause)
		select {
		case <-ctx.Done():
		case <-l.wake:
		case <-timer.C:
		}
		timer.Stop()
	}
	return nil
}

// moment is what one decision is made from.
type moment struct {
	cluster *api.Cluster
	facts   role.Facts
	intent  role.Intent
	readAt  time.Duration
}

// turn carries out steps until there is nothing to do now, and returns when to look again.
func (l *Loop) turn(ctx context.Context) time.Duration {
	var ahead <-chan live
	for range pace.MaxSteps {
		m := l.observe(ctx)
		d, err := l.decide(ctx, &m, ahead)
		if ctx.Err() != nil {
			return 0
		}
		if err == nil {
			l.o.Publish(m.facts.MySQL, m.readAt, d)
			if d.Step.Kind == role.Rest || d.Step.Kind == role.Wait {
				return l.idle(&m, d)
			}
			err = l.carryOut(ctx, &m, d)
		}
		if err != nil && ctx.Err() == nil {
			return l.failed(d, err)
		}
		l.repeat, l.outdated, l.failure = 0, 0, ""
		ahead = l.readAhead(ctx, &m, d)
	}
	l.o.Log.Info("the role does not come to rest; pausing")
	return pace.LastWait
}

// live is a reading of the Cluster and the Lease from the API server.
type live struct {
	cluster *api.Cluster
	begun   time.Duration
	err     error
}

// aheadLasts is how old such a reading may be: the server may have taken long to answer meanwhile.
const aheadLasts = time.Second

// readAhead begins such a reading after the last step before writes are opened: it goes on while the server is read, since clients wait
// for both. It is nil after any other step.
func (l *Loop) readAhead(ctx context.Context, m *moment, d role.Decision) <-chan live {
	if d.Step.Kind != role.SourceSemiSync && (d.Step.Kind != role.Claim || m.facts.SemiSync) {
		return nil
	}
	read, begun := make(chan live, 1), l.o.Clock.Now()
	go func() {
		cluster, err := l.o.Watcher.Live(ctx)
		read <- live{cluster, begun, err}
	}()
	return read
}

// live is the Cluster from the API server: from a reading that has begun a moment ago, or a new one.
func (l *Loop) live(ctx context.Context, ahead <-chan live) (*api.Cluster, error) {
	if ahead != nil {
		if read := <-ahead; read.err == nil && l.o.Clock.Now()-read.begun <= aheadLasts {
			return read.cluster, nil
		}
	}
	return l.o.Watcher.Live(ctx)
}

// observe reads everything anew.
func (l *Loop) observe(ctx context.Context) moment {
	m := moment{readAt: l.o.Clock.Now(), cluster: l.o.Watcher.Cluster()}
	m.intent = intentOf(m.cluster, l.o.Name)
	// Who makes the data looks at the fence himself.
	complete := l.o.Instance.Complete()
	m.intent.Fenced = m.intent.Fenced && complete
	f := role.Facts{Instance: l.o.Name, SemiSync: m.cluster != nil && m.cluster.SemiSyncEnabled()}
	f.ShuttingDown, f.StepDownDue = l.o.Stopping.Facts()
	// In this order: a server that went between the two looks is seen as neither running nor gone.
	f.ServerGone = l.o.Instance.Gone()
	st := l.o.Instance.State()
	f.ServerHeld, f.ServerStarting = st.Held && complete, st.Server == protocol.ServerStarting
	f.ServerKilled = l.killed.Track(st.Killed, l.o.Clock.Now()) >= lease.DefaultTimes().Killed()
	runs := !f.ServerGone && l.o.Instance.Running()
	if runs {
		readCtx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
		facts, err := l.o.Server.Read(readCtx)
		cancel()
		if err == nil {
			f.ServerRunning, f.MySQL = true, facts
		} else {
			l.o.Log.V(1).Info("cannot read the server", "error", err.Error())
		}
	}
	f.Closed = l.closedByOther(m.cluster, f.MySQL)
	f.Lease = l.o.Keeper.Facts()
	now := l.o.Clock.Now()
	f.NoRoom = l.o.NoRoom != nil && l.o.NoRoom()
	f.ServerStuck = l.silent.Track(runs && !f.ServerRunning, now) >= pace.HangBound ||
		l.unclosed.Track(role.Unclosed(f, m.intent), now) >= pace.CloseBound(f.NoRoom)
	f.HandoverOverdue = l.handover.Track(role.HandingOver(f, m.intent), now) >= pace.HandoffBound
	f.LeavingOverdue = l.leaving.Track(m.intent.Leaving, now) >= pace.LeaveBound
	f.LetGo = int64(now) < l.letGo.Load()
	f.TransitionKnown = l.attempt.known(m.intent.Transition, now)
	f.AcksOverdue = acksOverdue(&l.acks, f.MySQL, m.intent.AckTimeoutMillis, now)
	f.ApplierLocked = l.applierLocked(ctx, &f, m.intent.Transition, now)
	f.Misled = l.misled(ctx, &f, m.intent, now)
	f.RetryDue = l.retryDue(f.MySQL, now)
	l.retried.mark(f.MySQL)
	if m.intent.CurrentPrimary == l.o.Name {
		l.wasOne, l.primaryAt = true, now
	}
	f.LatelyPrimary = l.wasOne && now-l.primaryAt < pace.RoutesLag
	if l.refusal != nil && l.refusal.Attempt == "" && now-l.refusedAt > pace.RefusalLasts {
		l.refusal = nil
	}
	f.Refusal = l.refusal
	f.Peers = l.answers(now)
	m.facts = f
	return m
}

// attempt is a change of primary, and when this process first saw it.
type attempt struct {
	id string
	at time.Duration
}

// known takes the one that is under way, and returns for how long it has been known.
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

// retryDue starts the timer of a channel that has broken, and tells whether it has passed.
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

// answers is what the peers last said, unless that is too old. Whether it was said under the lease is
// judged by the acquisition that holds now.
func (l *Loop) answers(now time.Duration) *role.Peers {
	if l.peers == nil || now-l.asked > pace.AnswersLast {
		l.peers = nil
		return nil
	}
	acquired, holding := l.o.Keeper.AcquiredAt()
	return &role.Peers{SinceLease: holding && l.asked >= acquired, Answers: l.peers.Answers, Silent: l.peers.Silent}
}

// decide asks for the step. Peers are asked, and the API server is, without reading the own facts again:
// what the others say then is later than what this instance compares it with. ahead is a reading that has begun already; nil for none.
func (l *Loop) decide(ctx context.Context, m *moment, ahead <-chan live) (role.Decision, error) {
	for range 4 {
		d := role.Decide(m.facts, m.intent)
		switch d.Step.Kind {
		case role.AskPeers:
			l.asked = l.o.Clock.Now()
			l.peers = l.ask(ctx, m)
			m.facts.Peers = l.answers(l.o.Clock.Now())
			m.facts.Lease = l.o.Keeper.Facts()
			l.o.Log.V(1).Info("asked the peers", "why", d.Why, "answers", len(l.peers.Answers))
		case role.Confirm:
			cluster, err := l.live(ctx, ahead)
			if err != nil {
				return d, err
			}
			ahead = nil
			m.cluster, m.intent = cluster, intentOf(cluster, l.o.Name)
			m.intent.Live, m.facts.SemiSync = true, cluster.SemiSyncEnabled()
			m.facts.Lease = l.o.Keeper.Facts()
			m.facts.ShuttingDown, m.facts.StepDownDue = l.o.Stopping.Facts()
		default:
			return d, nil
		}
	}
	return role.Decision{}, errors.New("the decision asks the same thing again and again")
}

// ask asks those that the next decision depends on.
func (l *Loop) ask(ctx context.Context, m *moment) *role.Peers {
	names := whom(m.cluster, m.intent, l.o.Name)
	p := &role.Peers{Answers: peersOf(l.o.Peers.Ask(ctx, names), m.cluster.Status.Divergence)}
	p.Silent = silent(names, p.Answers)
	return p
}

// idle says once what is waited for, and returns when to look again. After a wait the peers are asked anew.
func (l *Loop) idle(m *moment, d role.Decision) time.Duration {
	now := l.o.Clock.Now()
	if d.Step.Kind == role.Rest {
		if l.waitKey != "" {
			l.o.Log.Info(d.Why)
		}
		l.waitKey, l.peers = "", nil
		return pace.RestPause
	}
	l.peers = nil
	if key := withoutDigits(d.Why); key != l.waitKey {
		l.o.Log.Info("waiting", "for", d.Why)
		if d.ResumeRefused != "" && m.intent.PromotionUnreadable {
			l.o.Log.Info(api.LogReassertRefused, "site", l.o.Name)
		}
		l.waitKey, l.waitSince, l.waitPause = key, now, pace.FirstWait
	}
	pause := l.waitPause
	l.waitPause = min(2*l.waitPause, pace.LastWait)
	waited := now - l.waitSince
	switch {
	case d.Again > 0:
		return d.Again
	case clientsWait(m, l.o.Name) && waited < closeFor:
		return closeWait
	case waited > pace.LongWait:
		pause = pace.RestPause
	}
	if left := l.o.Keeper.UntilAcquirable(); left > 0 {
		pause = min(pause, left)
	}
	return pause
}

// clientsWait tells that nobody can write until this instance goes on: it takes the role, or is to acknowledge what the one that
// has just taken it commits. What has long been over is still written while there is no operator.
func clientsWait(m *moment, name string) bool {
	t := m.intent.Transition
	return t != nil && (t.To == name && m.facts.Lease.Mine || t.Generation == m.intent.Generation && m.facts.TransitionKnown < time.Minute)
}

// failed says that a step failed, and returns when to try again.
func (l *Loop) failed(d role.Decision, err error) time.Duration {
	if errors.Is(err, errStale) {
		l.repeat, l.outdated = 0, min(max(2*l.outdated, time.Millisecond), pace.LastRepeat)
		l.o.Log.Info("deciding again", "step", string(d.Step.Kind), "reason", err.Error())
		return l.outdated
	}
	l.repeat = min(max(2*l.repeat, pace.FirstRepeat), pace.LastRepeat)
	// One that goes on is said once a minute.
	now, failure := l.o.Clock.Now(), string(d.Step.Kind)+": "+err.Error()
	if failure != l.failure || now-l.failureAt >= time.Minute {
		l.o.Log.Error(err, "step failed", "step", string(d.Step.Kind), "why", d.Why)
		l.failure, l.failureAt = failure, now
	}
	return l.repeat
}

// withoutDigits is a sentence without its figures.
func withoutDigits(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, s)
}
