package kube

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
)

const (
	minRewatch = 200 * time.Millisecond
	maxRewatch = 5 * time.Second
	// openTimeout bounds the start of a watch.
	openTimeout = 5 * time.Second
	// idleTimeout is how long a watch may deliver nothing. A healthy API server sends a bookmark every minute; a hung
	// one keeps its connections open.
	idleTimeout = 150 * time.Second
)

// LeaseObserver receives every Lease that the Watcher reads.
type LeaseObserver interface {
	// Observe takes a Lease and the time at which it was requested, which is 0 for a watch event.
	Observe(l *coordinationv1.Lease, requested time.Duration)
}

// Watcher caches the Cluster. The cached copy stays valid during an API server outage.
type Watcher struct {
	api    API
	clock  clock.Clock
	leases LeaseObserver
	log    logr.Logger
	// changed is called after each change of the Cluster, with no lock held.
	changed func()

	mu         sync.Mutex
	cluster    *api.Cluster
	acceptedAt time.Duration // when cluster was accepted
	currentAt  time.Duration // when it was last known to be current
	deleted    bool

	disconnected atomic.Bool
}

// NewWatcher returns a Watcher that passes every Lease it reads to leases. If that is nil, it never reads the Lease.
func NewWatcher(a API, c clock.Clock, leases LeaseObserver, changed func(), log logr.Logger) *Watcher {
	return &Watcher{api: a, clock: c, leases: leases, changed: changed, log: log}
}

// Cluster returns the cached Cluster with its defaults, or nil before the first read. Callers must not modify it.
func (w *Watcher) Cluster() *api.Cluster {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cluster
}

// Deleted reports whether the Cluster is deleted or being deleted, together with its Lease and its other instances.
func (w *Watcher) Deleted() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.deleted || w.cluster != nil && !w.cluster.DeletionTimestamp.IsZero()
}

// Age returns how long ago the cached Cluster was known to be current, or -1 ms before the first read.
func (w *Watcher) Age() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cluster == nil {
		return -time.Millisecond
	}
	return w.clock.Now() - w.currentAt
}

// Disconnected reports whether the API server did not respond to the last attempt to open a watch.
func (w *Watcher) Disconnected() bool { return w.disconnected.Load() }

// Run watches until ctx is done.
func (w *Watcher) Run(ctx context.Context) error {
	var group sync.WaitGroup
	group.Go(func() { w.follow(ctx, "Cluster", w.watchCluster) })
	if w.leases != nil {
		group.Go(func() { w.follow(ctx, "Lease", w.api.WatchLease) })
	}
	group.Wait()
	return nil
}

// watchCluster opens a watch. The first one follows a consistent read, because a watch may start from an API server's
// cache. A manager must never act on an older Cluster than its predecessor did: that may have confirmed a revocation.
func (w *Watcher) watchCluster(ctx context.Context) (watch.Interface, error) {
	if w.Cluster() == nil {
		requested := w.clock.Now()
		cluster, err := w.api.Cluster(ctx)
		if err != nil {
			return nil, err
		}
		w.Accept(cluster, requested)
	}
	return w.api.WatchCluster(ctx)
}

// Live reads the Cluster and the Lease from the API server, in parallel.
func (w *Watcher) Live(ctx context.Context) (*api.Cluster, error) {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	requested := w.clock.Now()
	var leaseErr error
	var group sync.WaitGroup
	if w.leases != nil {
		group.Go(func() {
			var lease *coordinationv1.Lease
			if lease, leaseErr = w.api.Lease(ctx); leaseErr == nil {
				w.leases.Observe(lease, requested)
			}
		})
	}
	cluster, err := w.api.Cluster(ctx)
	group.Wait()
	if err = errors.Join(err, leaseErr); err != nil {
		return nil, err
	}
	return w.Accept(cluster, requested), nil
}

// Accept caches a Cluster that was requested at the given time, unless a newer one is cached. It returns the given
// Cluster with its defaults.
func (w *Watcher) Accept(cluster *api.Cluster, requested time.Duration) *api.Cluster {
	cluster = cluster.Resolved()
	w.mu.Lock()
	now := w.clock.Now()
	fresh := w.cluster == nil || Supersedes(cluster, w.cluster) || requested > w.acceptedAt
	changed := fresh && (w.cluster == nil || cluster.ResourceVersion != w.cluster.ResourceVersion)
	if fresh {
		w.cluster, w.acceptedAt, w.currentAt, w.deleted = cluster, now, now, false
	}
	w.mu.Unlock()
	if changed {
		w.changed()
	}
	return cluster
}

// follow keeps one watch open. Each watch starts with the current object, so no change is missed between two.
func (w *Watcher) follow(ctx context.Context, what string, open func(context.Context) (watch.Interface, error)) {
	// Each pause is between half and one and a half times its nominal length, to spread the load.
	first := clock.Backoff(minRewatch/2, maxRewatch/2)
	first.Jitter = 2
	backoff, failing := first, false
	for ctx.Err() == nil {
		started := w.clock.Now()
		err := w.watchOnce(ctx, open)
		if ctx.Err() != nil {
			return
		}
		switch {
		case w.clock.Now()-started > maxRewatch:
			backoff, failing = first, false
		case err != nil && !failing:
			w.log.Info("watch failed; continuing with the last seen state", "kind", what, "error", err.Error())
			failing = true
		}
		clock.Sleep(ctx, backoff.Step())
	}
}

func (w *Watcher) watchOnce(ctx context.Context, open func(context.Context) (watch.Interface, error)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Without a timeout, a request that is lost in the network would block forever.
	late := time.AfterFunc(openTimeout, cancel)
	stream, err := open(ctx)
	late.Stop()
	var response apierrors.APIStatus
	w.disconnected.Store(err != nil && !errors.As(err, &response))
	if err != nil {
		return err
	}
	defer stream.Stop()
	idle := time.NewTimer(idleTimeout)
	defer idle.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-idle.C:
			return fmt.Errorf("no event for %s", idleTimeout)
		case event, more := <-stream.ResultChan():
			if !more {
				return nil
			}
			idle.Reset(idleTimeout)
			if err := w.take(event); err != nil {
				return err
			}
		}
	}
}

func (w *Watcher) take(event watch.Event) error {
	switch event.Type {
	case watch.Error:
		return fmt.Errorf("the watch ended: %w", apierrors.FromObject(event.Object))
	case watch.Bookmark:
		if _, ok := event.Object.(*api.Cluster); ok {
			w.mu.Lock()
			w.currentAt = w.clock.Now()
			w.mu.Unlock()
		}
		return nil
	case watch.Deleted:
		// The Pods of a deleted Cluster are garbage collected, and the operator recreates a deleted Lease. Until then
		// the last seen state applies.
		if _, ok := event.Object.(*api.Cluster); ok {
			w.mu.Lock()
			w.deleted = true
			w.mu.Unlock()
		}
		return nil
	case watch.Added, watch.Modified:
	}
	switch object := event.Object.(type) {
	case *api.Cluster:
		w.Accept(object, 0)
	case *coordinationv1.Lease:
		w.leases.Observe(object, 0)
	}
	return nil
}
