package register

import (
	"context"
	"fmt"
	"sync"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// gated runs a reconciler only on the leader. As a source, it enqueues every object at the start of each term.
type gated struct {
	gate *Gate
	// standby replaces leading outside a term; nil to do nothing.
	leading, standby reconcile.Reconciler
	// kind is what the controller reconciles, and cache lists it.
	kind  client.Object
	cache client.Client
	log   logr.Logger

	mu sync.Mutex
	// missed are the Clusters that were requested outside a term. A list would lack one that does not exist but is
	// named by another object, such as a Database.
	missed map[reconcile.Request]struct{}
}

// Reconcile implements reconcile.Reconciler.
func (g *gated) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	ctx, leave, ok := g.enter(ctx, req)
	if !ok {
		if g.standby == nil {
			return reconcile.Result{}, nil
		}
		return g.standby.Reconcile(ctx, req)
	}
	defer leave()
	result, err := g.leading.Reconcile(ctx, req)
	if !g.gate.Leads() {
		// The pass was cancelled, which is no error. The standby repeats it.
		return reconcile.Result{RequeueAfter: scope.StaleAgain}, nil
	}
	return result, err
}

// enter holds the lock throughout, so that a request is either admitted or seen by the next resync.
func (g *gated) enter(ctx context.Context, req reconcile.Request) (_ context.Context, leave func(), ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	ctx, leave, ok = g.gate.Enter(ctx)
	if _, cluster := g.kind.(*api.Cluster); cluster && !ok {
		if g.missed == nil {
			g.missed = map[reconcile.Request]struct{}{}
		}
		g.missed[req] = struct{}{}
	}
	return ctx, leave, ok
}

// Start implements source.Source.
func (g *gated) Start(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	go g.gate.EachTerm(ctx, func(term context.Context) {
		if err := g.resync(term, queue.Add); err != nil && term.Err() == nil {
			g.log.Error(err, "cannot enqueue all objects after the election")
		}
	})
	return nil
}

// String names the source in controller-runtime's log.
func (*gated) String() string { return "leader election" }

func (g *gated) resync(ctx context.Context, add func(reconcile.Request)) error {
	g.mu.Lock()
	missed := g.missed
	g.missed = nil
	g.mu.Unlock()
	for req := range missed {
		add(req)
	}
	list, err := g.emptyList()
	if err != nil {
		return err
	}
	if err := g.cache.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing %T: %w", g.kind, err)
	}
	return meta.EachListItem(list, func(item runtime.Object) error {
		if o, ok := item.(client.Object); ok {
			add(reconcile.Request{NamespacedName: client.ObjectKeyFromObject(o)})
		}
		return nil
	})
}

func (g *gated) emptyList() (client.ObjectList, error) {
	gvk, err := g.cache.GroupVersionKindFor(g.kind)
	if err != nil {
		return nil, fmt.Errorf("finding the kind of %T: %w", g.kind, err)
	}
	gvk.Kind += "List"
	o, err := g.cache.Scheme().New(gvk)
	if err != nil {
		return nil, fmt.Errorf("creating a %s: %w", gvk.Kind, err)
	}
	list, ok := o.(client.ObjectList)
	if !ok {
		return nil, fmt.Errorf("%s is not a list", gvk.Kind)
	}
	return list, nil
}
