package credentials

import (
	"context"

	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/mysql/randompassword"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-credentials"

// Options configure the reconciler.
type Options struct {
	// Secrets is the cache of Secrets' metadata, from scope.Secrets.
	Secrets cache.Cache
	// Record is that of the Reconciler.
	Record Record
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler maintains the password Secrets of Clusters.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server itself.
	Live   client.Reader
	Events events.EventRecorder
	// Password generates a password of at most 32 characters.
	Password func() string
	// Record supplies the values of a deleted internal Secret. Without it, that Secret gets a new password.
	Record Record
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &Reconciler{
		Client: mgr.GetClient(), Live: mgr.GetAPIReader(),
		Events: mgr.GetEventRecorder(Manager), Password: randompassword.New, Record: o.Record,
	}
	return register.Controller(mgr, "credentials", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(established)).
		Secrets(ctx, o.Secrets, indexSecrets, secretNames).
		Complete(r)
}

// Reconcile completes the Secrets of one Cluster, or reports what is missing.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	// Not from the cache: a stale copy might show no primary yet, and allow a new password.
	c, err := scope.Cluster(ctx, r.Live, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	seen, err := observe(ctx, r.Live, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{}, r.act(ctx, c, seen, decide(c, seen))
}
