package replication

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

const (
	// closeWait is the pause while clients are waiting for this server. closeFor is how long the pause stays that
	// short, and closeLater the longest pause after that: a long backlog must not end with seconds of idle downtime.
	closeLater = 200 * time.Millisecond
	closeWait  = 20 * time.Millisecond
	closeFor   = 10 * time.Second
)

// LoopOptions configure a Loop.
type LoopOptions struct {
	// Name is the instance's name.
	Name     string
	Instance *Instance
	Server   Server
	// Dialect is that of the server; nil means flavor.Default.
	Dialect  *flavor.Dialect
	Watcher  *kube.Watcher
	Keeper   *leaseholder.Holder
	Peers    peers.Asker
	API      kube.API
	Clock    clock.Clock
	Stopping *Stopping
	// Source returns the settings for replicating from an instance.
	Source func(instance string) (flavor.Source, error)
	// StaleLogin reports whether a channel, which may be nil, should get the password of Source; nil for never.
	StaleLogin func(*protocol.Replication) bool
	// Publish receives each decision, the server state it was based on, and when that was read.
	Publish func(m *protocol.MySQL, readAt time.Duration, d role.Decision)
	// NoRoom reports whether a volume takes no writes, in which case a commit may block the demotion; nil for never.
	NoRoom func() bool
	// Proxies returns the progress of a drain; nil for no proxies.
	Proxies func() rolestream.Progress
	// Follower follows the source of a replica cluster. Without it, the primary of one only stays read-only.
	Follower *replicacluster.Follower
	// OpenOffline makes the server writable and refuses clients. Without it, Server.OpenWrites admits them at once.
	OpenOffline func(ctx context.Context) error
	// DiscardBacklog deletes a relay log that holds nothing outside known. Without it, the relay log is always applied.
	DiscardBacklog func(ctx context.Context, known gtid.Set) error
	// OutageMarker is a file that outlasts the container but not the Pod. It records an API server outage, and may be "".
	OutageMarker string
	// BeforeStep is called before each step; it may be nil.
	BeforeStep func()
	Log        logr.Logger
}

// Loop runs this instance's role under asynchronous and semi-sync replication. It supplies the decisions (package role)
// and their steps; a runner paces and retries them.
type Loop struct {
	o      LoopOptions
	runner *runner

	peers *role.Peers
	// timeline resolved the GTID sets in peers.
	timeline      gtid.Timeline
	asked         time.Duration
	slowQuery     bool // the last query of the peers outlasted its responses
	refusal       *role.Refusal
	refusedAt     time.Duration
	retryAt       time.Duration // when to retry broken replication; 0 if it is not broken
	retried       retried
	routes        routes
	misroutedDue  time.Duration // when to check for stale client sessions again
	readOnlyWatch readOnlyWatch
	unresponsive  clock.Since // mysqld runs but does not respond
	stillWritable clock.Since // a fenced server is not read-only
	killed        clock.Since // the server was killed and has not exited
	offline       clock.Since // a writable server refuses clients
	handover      clock.Since // a fenced primary is read-only and has released the lease
	leaving       clock.Since // scaling down takes this instance out
	refetch       clock.Since // the relay log keeps this replica from acknowledging a new primary
	attempt       attempt     // of the current primary transition
	acks          clock.Stall // commits wait for acknowledgements
	applier       applierStall
	stepDownRun   stepDownRun // the step-down that is under way
	reasserts     atomic.Int64
	releaseUntil  atomic.Int64 // until when blocked commits should be released
	waitKey       string       // the logged wait, without its digits
	waitSince     time.Duration
	waitPause     wait.Backoff
}

// NewLoop returns a Loop that is not running yet.
func NewLoop(o LoopOptions) *Loop {
	if o.Proxies == nil {
		o.Proxies = func() rolestream.Progress { return rolestream.Progress{} }
	}
	l := &Loop{o: o}
	if o.OutageMarker != "" {
		l.routes = resumeRoutes(o.OutageMarker, o.Clock.Now())
	}
	l.runner = newRunner(l.steps, o.Clock, o.Log)
	return l
}

// Run runs the role until ctx is done.
func (l *Loop) Run(ctx context.Context) error { return l.runner.Run(ctx) }

// Wake makes the loop decide again now.
func (l *Loop) Wake() {
	l.stepDownRun.endIfWithdrawn(l.o.Watcher.Cluster(), l.o.Name)
	l.runner.Wake()
}

// moment is the input of one decision.
type moment struct {
	cluster *api.Cluster
	facts   role.Facts
	intent  role.Intent
	readAt  time.Duration
	// reported is facts.MySQL as the server returned it, before its GTID sets were resolved.
	reported *protocol.MySQL
}

// steps yields the tasks of one pass. It observes, decides and publishes before each.
func (l *Loop) steps(ctx context.Context) iter.Seq2[task, error] {
	return func(yield func(task, error) bool) {
		var ahead <-chan live
		for {
			m := l.observe(ctx)
			d, err := l.decide(ctx, &m, ahead)
			if ctx.Err() != nil {
				return
			}
			step := task{Name: string(d.Step.Kind), Why: d.Why}
			if err != nil {
				yield(step, err)
				return
			}
			if l.o.Follower != nil {
				l.o.Follower.Decided(d)
			}
			l.o.Publish(m.reported, m.readAt, d)
			if d.Step.Kind == role.Rest || d.Step.Kind == role.Wait {
				step.Pause = l.idle(&m, d)
			} else {
				step.Run = func(ctx context.Context) error { return l.runStep(ctx, &m, d) }
				step.Done = func() { l.remember(&m, d) }
			}
			if !yield(step, nil) {
				return
			}
			ahead = l.readAhead(ctx, &m, d)
		}
	}
}

// live is an uncached read of the Cluster and the Lease.
type live struct {
	cluster *api.Cluster
	begun   time.Duration
	err     error
}

// readAheadMaxAge is the maximum age of such a read. Reading mysqld in between may have been slow.
const readAheadMaxAge = time.Second

// readAhead starts an uncached read after the last step before the server is made writable. It runs in parallel with
// the read of mysqld, because clients wait for both. It returns nil after any other step.
func (l *Loop) readAhead(ctx context.Context, m *moment, d role.Decision) <-chan live {
	if d.Step.Kind != role.SourceSemiSync && (d.Step.Kind != role.Claim || role.CommitsWait(m.facts, m.intent)) {
		return nil
	}
	read, begun := make(chan live, 1), l.o.Clock.Now()
	go func() {
		cluster, err := l.o.Watcher.Live(ctx)
		read <- live{cluster, begun, err}
	}()
	return read
}

// live returns the uncached Cluster, from a recent read-ahead if there is one.
func (l *Loop) live(ctx context.Context, ahead <-chan live) (*api.Cluster, error) {
	if ahead != nil {
		if read := <-ahead; read.err == nil && l.o.Clock.Now()-read.begun <= readAheadMaxAge {
			return read.cluster, nil
		}
	}
	return l.o.Watcher.Live(ctx)
}

// decide returns the next step. It queries the peers and the API server without rereading the local state, so their
// responses are newer than what they are compared with. ahead is a read-ahead, or nil.
func (l *Loop) decide(ctx context.Context, m *moment, ahead <-chan live) (role.Decision, error) {
	for range 4 {
		d := role.Decide(m.facts, m.intent)
		switch d.Step.Kind {
		case role.AskPeers:
			if err := l.queryPeers(ctx, m); err != nil {
				return d, err
			}
			l.o.Log.V(1).Info("queried the peers", "why", d.Why, "answers", len(m.facts.Peers.Answers))
		case role.Confirm:
			cluster, err := l.live(ctx, ahead)
			if err != nil {
				return d, err
			}
			ahead = nil
			m.cluster, m.intent = cluster, intentOf(cluster, l.o.Name)
			l.resolve(m, &m.facts)
			m.intent.Live, m.facts.SemiSync = true, cluster.SemiSyncEnabled()
			m.facts.Lease = l.leaseFacts()
			m.facts.ShuttingDown, m.facts.StepDownDue = l.o.Stopping.Facts()
		default:
			return d, nil
		}
	}
	return role.Decision{}, errors.New("no decision after repeated queries to the peers or the API server")
}

// queryPeers adds the peers' responses to m. A query that outlasts pace.AnswersLast shows that this process was paused,
// so the rest of m is old too, and a peer may only seem unreachable: the first such query returns errStale. If the next
// is as slow, it is used, because a starved manager would otherwise never proceed. That is no less safe than a pause
// after the decision, which every step must tolerate.
func (l *Loop) queryPeers(ctx context.Context, m *moment) error {
	l.asked = l.o.Clock.Now()
	l.peers = l.ask(ctx, m)
	took, repeated := l.o.Clock.Now()-l.asked, l.slowQuery
	l.slowQuery = took > pace.AnswersLast
	if l.slowQuery && !repeated {
		l.peers = nil
		return fmt.Errorf("%w: querying the peers took %s", errStale, took.Round(time.Millisecond))
	}
	m.facts.Peers, m.facts.Lease = l.lastAnswers(), l.leaseFacts()
	return nil
}

// ask queries the peers that the next decision depends on.
func (l *Loop) ask(ctx context.Context, m *moment) *role.Peers {
	names := slices.DeleteFunc(peersToQuery(m.cluster, m.intent, l.o.Name), func(peer string) bool {
		return !role.WorthAsking(m.facts, m.intent, peer)
	})
	names = append(names, role.BacklogKeepers(m.facts, m.intent, &m.cluster.Status)...)
	p := &role.Peers{Answers: peersOf(l.o.Peers.Ask(ctx, names), m.cluster.Status.Divergence, m.intent.Timeline)}
	for n := range p.Answers {
		p.Answers[n].Excluded = m.cluster.Status.Excluded(p.Answers[n].Instance)
	}
	p.Silent = unresponsive(names, p.Answers)
	return p
}

// idle logs once what the instance waits for, and returns when to decide again. Peer responses expire with a wait.
func (l *Loop) idle(m *moment, d role.Decision) time.Duration {
	now := l.o.Clock.Now()
	if d.Step.Kind == role.Rest {
		if l.waitKey != "" {
			l.o.Log.Info(d.Why)
		}
		l.waitKey, l.peers, l.slowQuery = "", nil, false
		return pace.RestPause
	}
	l.peers = nil
	if key := withoutDigits(d.Why); key != l.waitKey {
		l.o.Log.Info("waiting", "for", d.Why)
		if d.ResumeRefused != "" && m.intent.PromotionUnreadable {
			l.o.Log.Info(api.LogReassertRefused, "site", l.o.Name)
		}
		l.waitKey, l.waitSince, l.waitPause = key, now, clock.Backoff(pace.FirstWait, pace.LastWait)
	}
	pause := l.waitPause.Step()
	waited := now - l.waitSince
	switch {
	case d.Again > 0:
		return d.Again
	case m.facts.Lease.Mine && l.o.Instance.State().Killed:
		return closeWait // no event marks the time from which its lease may be released
	case clientsWait(m, l.o.Name) && waited < closeFor:
		return closeWait
	case clientsWait(m, l.o.Name) && !m.facts.MySQL.Unapplied().IsEmpty():
		return closeLater
	case waited > pace.LongWait:
		pause = pace.RestPause
	}
	if left := l.o.Keeper.UntilAcquirable(); left > 0 {
		pause = min(pause, left)
	}
	return pause
}

// clientsWait reports whether writes are blocked until this instance proceeds: it is being promoted, or it must
// acknowledge the new primary's commits. The time limit covers a finished transition that stays in the status while the
// operator is down.
func clientsWait(m *moment, name string) bool {
	t := m.intent.Transition
	return t != nil && (t.To == name && m.facts.Lease.Mine || t.Generation == m.intent.Generation && m.facts.TransitionKnown < time.Minute)
}

// withoutDigits removes the digits, so that a changing count does not make a wait look new.
func withoutDigits(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, s)
}
