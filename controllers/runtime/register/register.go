// Package register adds a reconciler to the manager with the settings that all reconcilers share.
// It also elects the operator that reconciles.
//
// Every controller recovers from panics, watches on a standby but reconciles only on the leader, bounds its retry
// delay and stays quiet in a terminating namespace. A reconciler only lists what it watches and remembers.
package register

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Builder collects the watches and indexes of one controller. Build and Complete return its errors.
type Builder struct {
	mgr     manager.Manager
	name    string
	builder *builder.Builder
	kind    client.Object
	standby reconcile.Reconciler
	reports reportSource // nil without Reports
	// concurrency is how many passes run at once. queue is nil without QueriesInstances, and until the controller starts.
	concurrency int
	queue       *queue.Queue
	failovers   *queue.SurgeTracker // nil without Background
	err         error
}

// Controller starts the registration of a controller. name appears in its metrics and logs. concurrency is how many
// objects it reconciles at once; 0 means one.
func Controller(mgr manager.Manager, name string, concurrency int) *Builder {
	b := &Builder{mgr: mgr, name: name, concurrency: max(concurrency, 1), builder: builder.ControllerManagedBy(mgr).Named(name).WithOptions(options(concurrency))}
	if background, ok := mgr.(backgroundManager); ok {
		b.mgr, b.failovers = background.Manager, background.failovers
	}
	return b
}

func options(concurrency int) controller.Options {
	return controller.Options{
		MaxConcurrentReconciles: concurrency,
		// A panic over one Cluster must not stop the others.
		RecoverPanic: new(true),
		// Watch from the start, also under a manager that runs its own leader election.
		EnableWarmup: new(true),
		RateLimiter:  workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](scope.FirstRetry, scope.LongestRetry),
	}
}

// QueriesInstances keeps passes that wait for a hung instance from delaying those of other Clusters. Requests for which
// urgent is true start first; it may be nil.
func (b *Builder) QueriesInstances(urgent func(reconcile.Request) bool) *Builder {
	o := options(b.concurrency + queue.SpareWorkers)
	o.NewQueue = func(name string, limiter workqueue.TypedRateLimiter[reconcile.Request]) workqueue.TypedRateLimitingInterface[reconcile.Request] {
		b.queue = queue.New(priorityqueue.New(name, func(o *priorityqueue.Opts[reconcile.Request]) { o.RateLimiter = limiter }), b.concurrency, urgent)
		return b.queue
	}
	b.builder.WithOptions(o)
	return b
}

// yielding lets the passes of r call queue.Yield, and makes those of a background controller wait during a surge.
func (b *Builder) yielding(r reconcile.Reconciler) reconcile.Func {
	return func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		b.failovers.Wait(ctx)
		if b.queue != nil {
			ctx = b.queue.WithPass(ctx, req)
		}
		return r.Reconcile(ctx, req)
	}
}

// For sets the kind that the controller reconciles.
func (b *Builder) For(kind client.Object, filters ...predicate.Predicate) *Builder {
	b.kind = kind
	b.builder.For(kind, builder.WithPredicates(filters...))
	return b
}

// Owns reconciles the owner of an object of this kind when the object changes.
func (b *Builder) Owns(kind client.Object, filters ...predicate.Predicate) *Builder {
	b.builder.Owns(kind, builder.WithPredicates(filters...))
	return b
}

// Watches passes the changes of objects of this kind to h.
func (b *Builder) Watches(kind client.Object, h handler.EventHandler, filters ...predicate.Predicate) *Builder {
	b.builder.Watches(kind, h, builder.WithPredicates(filters...))
	return b
}

// Source adds a source of requests other than the manager's cache.
func (b *Builder) Source(s source.Source) *Builder {
	b.builder.WatchesRawSource(s)
	return b
}

// Index adds an index to the manager's cache. Its name must be unique among all controllers' indexes of this kind.
func (b *Builder) Index(ctx context.Context, kind client.Object, name string, values client.IndexerFunc) *Builder {
	if err := b.mgr.GetFieldIndexer().IndexField(ctx, kind, name, values); err != nil {
		b.err = errors.Join(b.err, fmt.Errorf("indexing %T by %s: %w", kind, name, err))
	}
	return b
}

// Secrets reconciles a Cluster when a Secret that it uses is created, changed or deleted. names returns a Cluster's
// Secrets, which are indexed as index. secrets comes from scope.Secrets.
func (b *Builder) Secrets(ctx context.Context, secrets cache.Cache, index string, names client.IndexerFunc) *Builder {
	return b.Index(ctx, &api.Cluster{}, index, names).Source(scope.UsersOfSecrets(secrets, b.mgr.GetClient(), index))
}

// Standby sets what runs in place of the reconciler while this operator does not lead. It must not write.
func (b *Builder) Standby(pass reconcile.Func) *Builder {
	b.standby = pass
	return b
}

// OnResign runs each function when this operator has stopped leading. They must drop the reconciler's metrics, and all
// that it remembers and another leader could make wrong.
func (b *Builder) OnResign(forget ...func()) *Builder {
	if gate := GateOf(b.mgr); gate != nil {
		for _, f := range forget {
			gate.OnResign(f)
		}
	}
	return b
}

// Complete registers r.
func (b *Builder) Complete(r reconcile.Reconciler) error {
	_, err := b.Build(r)
	return err
}

// Build registers r and returns its controller, to which the caller can add watches later.
func (b *Builder) Build(r reconcile.Reconciler) (c controller.Controller, err error) {
	r = scope.QuietNamespaces(b.mgr.GetClient(), b.yielding(awaitReports(b.reports, b.mgr.GetClient(), r)))
	if gate := GateOf(b.mgr); gate != nil {
		g := &gated{
			gate: gate, leading: r, standby: b.standby, kind: b.kind, cache: b.mgr.GetClient(), log: b.mgr.GetLogger().WithValues("controller", b.name),
		}
		b.Source(g)
		r = g
	}
	if err = b.err; err == nil {
		c, err = b.builder.Build(r)
	}
	if err != nil {
		return nil, fmt.Errorf("setting up the %s reconciler: %w", b.name, err)
	}
	return c, nil
}
