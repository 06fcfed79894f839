package lease

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-lease"

// Options configure the reconciler.
type Options struct {
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler manages the Leases and the instances' identities.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server, bypassing the cache.
	Live   client.Reader
	Events events.EventRecorder
	Now    func() time.Time
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Events: mgr.GetEventRecorder(Manager), Now: time.Now}
	return register.Controller(mgr, "lease", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(scope.Members)).
		Owns(&coordinationv1.Lease{}, holderChanged).
		Owns(&corev1.ServiceAccount{}).
		Owns(&rbacv1.Role{}).
		Owns(&rbacv1.RoleBinding{}).
		Owns(&corev1.Pod{}, scope.Deleted).
		Complete(r)
}

// Reconcile creates the missing objects and reports the holder.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.Client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	seen, err := r.observe(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	return r.act(ctx, c, seen)
}
