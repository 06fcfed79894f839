package agent

import (
	"context"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/async/holder"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/stop"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

const (
	// releaseBound is how long the lease may take to be given back once the server is read-only.
	releaseBound = 10 * time.Second
	stopPoll     = 50 * time.Millisecond
)

// ShutdownOptions are what a Shutdown works with.
type ShutdownOptions struct {
	Name     string
	Stopping *Stopping
	Instance *Instance
	Reader   Reader
	Keeper   *holder.Holder
	Watcher  *kube.Watcher
	Peers    peers.Asker
	// Wake makes the role loop and the reporter look at once.
	Wake func()
	// Abandon ends provisioning.
	Abandon func()
	// AwaitStep waits for the end of what the role loop asks of the server at the moment.
	AwaitStep func(context.Context) error
	// Disconnect closes the connections to the server, for good: a server that stops waits seconds for them.
	Disconnect func()
	// Ordered asks whether the Pod is to be stopped already. It is asked once signals are heard, and after the first.
	Ordered func(context.Context) (bool, error)
	// NoRoom tells that the server's volume takes no more: it can hand nothing over. Nil for never.
	NoRoom func() bool
	// Grace is what the kubelet gives this very Pod between the signal and the end; 0 when that is not known. The Cluster
	// may say something else by now.
	Grace time.Duration
	Log   logr.Logger
}

// Shutdown ends the server in order after a signal: the role goes first, then the server.
type Shutdown struct {
	o ShutdownOptions
	// answered is when the server last answered, or the stop began.
	answered time.Time
}

// NewShutdown makes a Shutdown.
func NewShutdown(o ShutdownOptions) *Shutdown { return &Shutdown{o: o} }

// Run waits for a signal and ends the server; a second signal ends the waiting for others. It returns when
// no server is left, or with ctx.
func (s *Shutdown) Run(ctx context.Context, signals <-chan os.Signal) error {
	order := stop.Await(ctx, stop.Options{Cluster: s.o.Watcher.Cluster, Ordered: s.o.Ordered, Grace: s.o.Grace, Log: s.o.Log}, signals)
	if order == nil {
		return nil
	}
	defer order.Close()
	s.answered = time.Now()
	s.o.Abandon()
	s.o.Stopping.Request()
	s.o.Wake()
	return s.stopServer(order.Ctx, s.giveUpRole(order))
}

// giveUpRole returns whether the server is confirmed to take no writes.
func (s *Shutdown) giveUpRole(order *stop.Order) bool {
	ctx, cluster, smart := order.Ctx, order.Cluster, order.Smart
	writable := s.primary(ctx)
	hasPeers := cluster != nil && len(kube.OtherInstances(cluster, s.o.Name)) > 0 && !s.o.Watcher.Deleted()
	if writable && hasPeers {
		s.o.Log.Info("waiting for a switchover", "atMost", smart.String())
		patience, impatient := order.Patience()
		defer impatient()
		s.until(patience, smart, func() bool {
			return s.unrelieved() || !s.primary(ctx) || s.hangs() || s.noRoom()
		})
	}
	s.o.Stopping.StepDown()
	s.o.Wake()
	bound := pace.CloseBound(s.noRoom())
	if deadline, ok := ctx.Deadline(); ok {
		bound = min(bound, time.Until(deadline)/2)
	}
	readOnly := false
	s.until(ctx, bound, func() bool {
		readOnly = !s.primary(ctx)
		return readOnly || s.hangs()
	})
	if readOnly {
		s.until(ctx, min(releaseBound, bound), func() bool { return s.released() || !s.o.Instance.Running() })
	}
	if writable && hasPeers && readOnly && !s.o.Watcher.Deleted() {
		s.awaitReplica(order.Hurry, cluster)
	}
	return readOnly
}

// unrelieved reports whether no switchover will come: the Cluster is deleted or hibernated, a rollout restarts the
// primary in place, or a failover waits.
func (s *Shutdown) unrelieved() bool {
	c := s.o.Watcher.Cluster()
	return s.o.Watcher.Deleted() || c != nil && (c.Hibernated() || c.RestartsInPlace(s.o.Name) || failoverWaits(c))
}

// failoverWaits reports whether the operator has declared the primary failed and waits to replace it, as it does when
// the Pod was force-deleted. It starts no switchover then, so a stopping primary that waited for one would keep its
// lease until that expires.
func failoverWaits(c *api.Cluster) bool {
	ready := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReady)
	return c.Status.PrimaryFailingSince != nil && ready != nil && (ready.Reason == api.ReasonLeaseHeld || ready.Reason == api.ReasonPrimaryFailed)
}

// released tells that nobody has to wait for the lease of this Pod: it was given back, or it goes with its
// Cluster.
func (s *Shutdown) released() bool { return !s.o.Keeper.Facts().Mine || s.o.Watcher.Deleted() }

// primary tells whether the server may be writable: anything but read-only confirmed, or no server.
func (s *Shutdown) primary(ctx context.Context) bool {
	if s.o.Instance.Gone() {
		return false
	}
	if !s.o.Instance.Running() {
		// It starts, or stops, read-only; it was never opened.
		return false
	}
	return !s.read(ctx).Closed()
}

func (s *Shutdown) read(ctx context.Context) *protocol.MySQL {
	ctx, cancel := context.WithTimeout(ctx, report.ReadTimeout)
	defer cancel()
	facts, err := s.o.Reader.Read(ctx)
	if err != nil {
		return nil
	}
	s.answered = time.Now()
	return facts
}

func (s *Shutdown) noRoom() bool { return s.o.NoRoom != nil && s.o.NoRoom() }

// hangs tells that the server runs and has answered nothing for long.
func (s *Shutdown) hangs() bool {
	return s.o.Instance.Running() && time.Since(s.answered) >= pace.HangBound
}

// awaitReplica waits until a replica holds everything, as long as one comes closer to that and for half of the time that is left: a
// server that has stopped sends nothing more, and clients were told of what it committed.
func (s *Shutdown) awaitReplica(ctx context.Context, cluster *api.Cluster) {
	facts := s.read(ctx)
	if facts == nil {
		return
	}
	bound := pace.HandoffBound
	if deadline, ok := ctx.Deadline(); ok {
		bound = max(bound, time.Until(deadline)/2)
	}
	least, since := uint64(math.MaxUint64), time.Now()
	s.until(ctx, bound, func() bool {
		if missing := s.missingElsewhere(ctx, cluster, facts.Executed); missing < least {
			least, since = missing, time.Now()
		}
		return least == 0 || time.Since(since) >= pace.HandoffBound
	})
	if least > 0 {
		s.o.Log.Info("stopping although no replica is known to have all transactions")
	}
}

// missingElsewhere is how many transactions the replica lacks that lacks the fewest.
func (s *Shutdown) missingElsewhere(ctx context.Context, cluster *api.Cluster, executed gtid.Set) uint64 {
	least := uint64(math.MaxUint64)
	timeline := intentOf(cluster, s.o.Name).Timeline
	for _, p := range peersOf(s.o.Peers.Ask(ctx, kube.OtherInstances(cluster, s.o.Name)), nil, timeline) {
		least = min(least, timeline.Resolve(executed).Minus(p.Held).Count())
	}
	return least
}

// stopServer ends the server cleanly when it takes no writes: a clean stop would answer clients whose
// commits nobody has acknowledged. Otherwise it is killed.
func (s *Shutdown) stopServer(ctx context.Context, readOnly bool) error {
	if !readOnly && s.primary(ctx) {
		s.o.Log.Info("killing mysqld: it was not confirmed read-only")
		s.o.Instance.Kill()
	}
	started := time.Now()
	s.o.Instance.Leave()
	s.awaitStep(ctx)
	s.o.Disconnect()
	if err := s.o.Instance.Stop(ctx); err != nil {
		return fmt.Errorf("stopping the server: %w", err)
	}
	s.o.Wake()
	// A server that was killed leaves its lease to be given back only now.
	s.until(ctx, pace.HandoffBound, s.released)
	s.o.Log.Info("the server has stopped", "took", time.Since(started).Round(time.Millisecond).String())
	return nil
}

// awaitStep lets the last statement of the role loop end; after Leave there are no more. A server that gets SIGTERM while it starts
// replication may never end: the one waits for the list of threads, the other for the thread that is to be added to it.
func (s *Shutdown) awaitStep(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pace.StepTimeout)
	defer cancel()
	if err := s.o.AwaitStep(ctx); err != nil {
		s.o.Log.Info("stopping mysqld while a step is still running", "reason", err.Error())
	}
}

// until waits, for a bounded time, until something is so.
func (s *Shutdown) until(ctx context.Context, bound time.Duration, so func() bool) {
	ctx, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	for !so() && ctx.Err() == nil {
		clock.Sleep(ctx, stopPoll)
	}
}
