package agent

import (
	"context"
	"errors"
	"iter"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/holder"
	"cnmsql.co/operator/instance/internal/kube"
	"cnmsql.co/operator/instance/internal/loop"
	"cnmsql.co/operator/instance/internal/peers"
	"cnmsql.co/operator/instance/internal/wake"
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
	o      LoopOptions
	runner *loop.Loop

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
	waitPause wait.Backoff
}

// NewLoop returns a Loop that is not running yet.
func NewLoop(o LoopOptions) *Loop {
	l := &Loop{o: o}
	l.runner = loop.New(l.steps, o.Clock, o.Log)
	return l
}

// Run runs the role until ctx is done.
func (l *Loop) Run(ctx context.Context) error { return l.runner.Run(ctx) }

// Wake makes the loop look at once.
func (l *Loop) Wake() {
	l.handing.endIfWithdrawn(l.o.Watcher.Cluster(), l.o.Name)
	l.runner.Wake()
}

// moment is what one decision is made from.
type moment struct {
	cluster *api.Cluster
	facts   role.Facts
	intent  role.Intent
	readAt  time.Duration
	// reported is facts.MySQL as the server returned it, before its GTID sets were resolved.
	reported *protocol.MySQL
}

// steps implements loop.Steps: it observes, decides and publishes before each step.
func (l *Loop) steps(ctx context.Context) iter.Seq2[loop.Step, error] {
	return func(yield func(loop.Step, error) bool) {
		var ahead <-chan live
		for {
			m := l.observe(ctx)
			d, err := l.decide(ctx, &m, ahead)
			if ctx.Err() != nil {
				return
			}
			step := loop.Step{Name: string(d.Step.Kind), Why: d.Why}
			if err != nil {
				yield(step, err)
				return
			}
			l.o.Publish(m.reported, m.readAt, d)
			if d.Step.Kind == role.Rest || d.Step.Kind == role.Wait {
				step.Pause = l.idle(&m, d)
			} else {
				step.Run = func(ctx context.Context) error { return l.carryOut(ctx, &m, d) }
				step.Done = func() { l.remember(&m, d) }
			}
			if !yield(step, nil) {
				return
			}
			ahead = l.readAhead(ctx, &m, d)
		}
	}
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
	p := &role.Peers{Answers: peersOf(l.o.Peers.Ask(ctx, names), m.cluster.Status.Divergence, m.intent.Timeline)}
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
		l.waitKey, l.waitSince, l.waitPause = key, now, wake.Backoff(pace.FirstWait, pace.LastWait)
	}
	pause := l.waitPause.Step()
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

// withoutDigits is a sentence without its figures.
func withoutDigits(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, s)
}
