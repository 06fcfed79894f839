package topology

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-topology"

// Instances is this package's access to the instance managers.
type Instances interface {
	Follow(cluster types.NamespacedName, clusterUID string, c pki.Identity, targets []observer.Target) error
	Forget(cluster types.NamespacedName)
	Look(cluster types.NamespacedName, instance string) observer.Sight
	Refresh(ctx context.Context, cluster types.NamespacedName) map[string]*protocol.Report
}

// Reconciler carries out what core decides.
type Reconciler struct {
	// Client reads from caches, Live bypasses them, and Secrets reads the metadata of Secrets.
	Client  client.Client
	Live    client.Reader
	Secrets client.Reader
	// Nodes reads nodes from a cache; nil when the operator may not read them.
	Nodes client.Reader

	Instances Instances
	Events    events.EventRecorder
	Objects   objects.Options
	// Decide is decide.Run.
	Decide func(snapshot.Snapshot) plan.Decision
	// Now is a clock with a monotonic reading. NewAttempt returns a unique ID.
	Now        func() time.Time
	NewAttempt func() string

	leases      leases
	credentials scope.Memo[versioned]
	refusals    refusals
	nextPods    scope.Memo[nextPods]
	// written is each Cluster's resourceVersion after this reconciler's last write.
	written    scope.Memo[string]
	pins       scope.Memo[snapshot.Pin]
	shutdowns  scope.Memo[shutdown]
	failovers  *queue.SurgeTracker
	promotions scope.Memo[postponedPromotion]
}

func newAttempt() string { return uuid.NewString() }

// Reconcile is one pass over one Cluster.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	read, err := r.read(ctx, req.NamespacedName)
	if apierrors.IsNotFound(err) {
		r.forget(req.NamespacedName)
		return ctrl.Result{}, nil
	}
	if err != nil {
		return ctrl.Result{}, fmt.Errorf("reading Cluster %s: %w", req.NamespacedName, err)
	}
	d, err := r.decide(ctx, read)
	var urgency transition.Urgency
	if err == nil {
		if urgency = r.postpone(read, &d); urgency.Routes {
			// This takes three requests in turn. With a busy API server, the clients of other Clusters would wait for a slot.
			queue.Yield(ctx)
		}
		err = r.carryOut(ctx, read, d)
	}
	if err == nil {
		r.failovers.Set(req.NamespacedName, urgency.AwaitsPrimary)
	}
	if err == nil && !d.FirstOnly {
		err = r.budget(ctx, read, &d.Status)
	}
	return r.result(ctx, read, d, err)
}

// read returns the Cluster. It bypasses the cache until the cache shows the last write. A decision from an older
// version could not be committed, and during a failover it would query all instances in vain.
func (r *Reconciler) read(ctx context.Context, cluster types.NamespacedName) (*api.Cluster, error) {
	c := &api.Cluster{}
	err := r.Client.Get(ctx, cluster, c)
	if written, ok := r.written.Get(cluster); err != nil || !ok || !earlier(c.ResourceVersion, written) {
		return c, err
	}
	return c, r.Live.Get(ctx, cluster, c)
}

// decide observes and decides. If the rules need fresh reports, it queries every instance and does both again.
func (r *Reconciler) decide(ctx context.Context, read *api.Cluster) (plan.Decision, error) {
	seen, err := r.observe(ctx, read, nil)
	if err != nil {
		return plan.Decision{}, err
	}
	d := r.Decide(seen)
	if !d.Refresh {
		return d, nil
	}
	answers, err := r.refresh(ctx, read)
	if err != nil {
		return plan.Decision{}, err
	}
	if seen, err = r.observe(ctx, read, answers); err != nil {
		return plan.Decision{}, err
	}
	if d = r.Decide(seen); d.Refresh {
		return plan.Decision{}, fmt.Errorf("the Lease changed while the instances were queried, or the queries took too long: %w", execute.ErrStale)
	}
	return d, nil
}

// result schedules the next pass. A refusal is not returned as an error. The status shows it, and the request is
// retried at growing intervals that delay nothing else.
func (r *Reconciler) result(ctx context.Context, read *api.Cluster, d plan.Decision, err error) (ctrl.Result, error) {
	switch {
	case err == nil:
		return ctrl.Result{RequeueAfter: sooner(d.Recheck, r.refusals.again(client.ObjectKeyFromObject(read), r.Now()))}, nil
	case execute.Stale(err):
		ctrl.LoggerFrom(ctx).V(1).Info("retrying", "why", err.Error())
		return ctrl.Result{RequeueAfter: plan.Soon}, nil
	}
	return ctrl.Result{}, err
}

// sooner returns the shorter of two requeue delays, where zero means never.
func sooner(a, b time.Duration) time.Duration {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

func (r *Reconciler) emit(c *api.Cluster, list []plan.Event) {
	for _, e := range list {
		kind := corev1.EventTypeNormal
		if e.Warning {
			kind = corev1.EventTypeWarning
		}
		r.Events.Eventf(c, nil, kind, e.Reason, "Reconcile", "%s", status.Note(e.Message))
	}
}

func (r *Reconciler) forget(cluster types.NamespacedName) {
	r.Instances.Forget(cluster)
	r.leases.gone(cluster)
	r.refusals.forget(cluster)
	r.nextPods.Delete(cluster)
	r.written.Delete(cluster)
	r.pins.Delete(cluster)
	r.shutdowns.Delete(cluster)
	r.credentials.Delete(cluster)
	r.promotions.Delete(cluster)
	r.failovers.Set(cluster, false)
	unmeasure(cluster)
}
