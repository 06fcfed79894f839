package replication

import (
	"context"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/replication/stop"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// releaseBound is how long releasing the lease may take once the server is read-only.
	releaseBound = 10 * time.Second
	stopPoll     = 50 * time.Millisecond
)

// ShutdownOptions configure a Shutdown.
type ShutdownOptions struct {
	Name     string
	Stopping *Stopping
	Instance *Instance
	Reader   Reader
	Keeper   *leaseholder.Holder
	Watcher  *kube.Watcher
	Peers    peers.Asker
	// Wake makes the role loop and the reporter check for changes now.
	Wake func()
	// Abandon aborts provisioning.
	Abandon func()
	// AwaitStep waits for the running step of the role loop to finish.
	AwaitStep func(context.Context) error
	// Disconnect permanently closes the connections to the server. They would delay its shutdown by seconds.
	Disconnect func()
	// Ordered reads whether the Pod is being deleted. It is called once signals are handled, and after the first
	// signal.
	Ordered func(context.Context) (bool, error)
	// NoRoom reports whether a volume takes no writes, in which case no switchover is possible; nil for never.
	NoRoom func() bool
	// Leads reports whether a read-only server is still the primary of a replica cluster; nil for never.
	Leads func() bool
	// Grace is this Pod's termination grace period, or 0 if it is not known. The Cluster's spec may have changed since
	// the Pod was created.
	Grace time.Duration
	Log   logr.Logger
}

// Shutdown handles a termination signal: it gives up the primary role first and then stops the server.
type Shutdown struct {
	o ShutdownOptions
	// answered is when the server last responded, or when the shutdown began.
	answered time.Time
}

// NewShutdown returns a Shutdown.
func NewShutdown(o ShutdownOptions) *Shutdown { return &Shutdown{o: o} }

// Run waits for a signal and stops the server. A second signal ends the waits for the operator and the replicas. Run
// returns when the server has exited or ctx is done.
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

// giveUpRole steps down and returns whether the server is confirmed to accept no writes.
func (s *Shutdown) giveUpRole(order *stop.Order) bool {
	ctx, cluster, smart := order.Ctx, order.Cluster, order.Smart
	writable := s.primary(ctx)
	hasPeers := cluster != nil && len(kube.OtherInstances(cluster, s.o.Name)) > 0 && !s.o.Watcher.Deleted()
	if writable && hasPeers {
		s.o.Log.Info("waiting for a switchover", "atMost", smart.String())
		switchover, cancel := order.SwitchoverWait()
		defer cancel()
		if awaitsAcknowledgements(cluster) {
			go func() { s.awaitStoppingPeers(switchover, cluster); cancel() }()
		}
		s.until(switchover, smart, func() bool {
			return s.noSwitchoverComes() || !s.primary(ctx) || s.hangs() || s.noRoom()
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
	if !writable {
		s.outlastPrimary(order)
	}
	return readOnly
}

// noSwitchoverComes reports whether no switchover will come: the Cluster is deleted or hibernated, a rollout restarts the
// primary in place, or a failover waits.
func (s *Shutdown) noSwitchoverComes() bool {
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

// released reports whether no instance has to wait for this Pod's lease: it was released, or it is deleted with the
// Cluster.
func (s *Shutdown) released() bool { return !s.o.Keeper.Facts().Mine || s.o.Watcher.Deleted() }

// primary reports whether the server is running, and is not confirmed read-only or leads a replica cluster.
func (s *Shutdown) primary(ctx context.Context) bool {
	if s.o.Instance.Gone() {
		return false
	}
	if !s.o.Instance.Running() {
		// A server that is starting or stopping is read-only: it was never made writable.
		return false
	}
	return !s.read(ctx).Closed() || s.o.Leads != nil && s.o.Leads()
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

// hangs reports whether the server is running but has not responded for pace.HangBound.
func (s *Shutdown) hangs() bool {
	return s.o.Instance.Running() && time.Since(s.answered) >= pace.HangBound
}

// awaitReplica waits until a replica has every transaction, because a stopped server sends nothing and clients saw
// these commits succeed. It gives up when no replica makes progress, or after half of the remaining time.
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

// missingElsewhere returns how many transactions the most advanced replica lacks.
func (s *Shutdown) missingElsewhere(ctx context.Context, cluster *api.Cluster, executed gtid.Set) uint64 {
	least := uint64(math.MaxUint64)
	timeline := intentOf(cluster, s.o.Name).Timeline
	for _, p := range peersOf(s.o.Peers.Ask(ctx, kube.OtherInstances(cluster, s.o.Name)), nil, timeline) {
		least = min(least, timeline.Resolve(executed).Minus(p.Held).Count())
	}
	return least
}

// stopServer shuts the server down if it accepts no writes, and kills it otherwise. A clean shutdown of a writable
// server would report success for commits that no replica has acknowledged.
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
	// If the server was killed, the lease can be released only now.
	s.until(ctx, pace.HandoffBound, s.released)
	s.o.Log.Info("the server has stopped", "took", time.Since(started).Round(time.Millisecond).String())
	return nil
}

// awaitStep waits for the role loop's last statement; none starts after Leave. mysqld can deadlock if it gets SIGTERM
// while it starts replication: one side waits for the thread list, the other for the thread that is being added to it.
func (s *Shutdown) awaitStep(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pace.StepTimeout)
	defer cancel()
	if err := s.o.AwaitStep(ctx); err != nil {
		s.o.Log.Info("stopping mysqld while a step is still running", "reason", err.Error())
	}
}

// until polls a condition until it is true, for at most bound.
func (s *Shutdown) until(ctx context.Context, bound time.Duration, done func() bool) {
	ctx, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	for !done() && ctx.Err() == nil {
		clock.Sleep(ctx, stopPoll)
	}
}
