package certificates

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-certificates"

// recheckInstalled is how often to check whether cert-manager has been installed.
const recheckInstalled = time.Minute

// Instances is this package's interface to the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age; ok is false if there is none.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
}

// Options configure the reconciler.
type Options struct {
	// Instances reaches the instance managers. Changes triggers a reconcile when one of their reports changes.
	Instances Instances
	Changes   source.Source
	// Secrets is the cache of Secrets' metadata, from scope.Secrets.
	Secrets cache.Cache
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler manages the certificates of Clusters.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server, bypassing the cache.
	Live      client.Reader
	Instances Instances
	Events    events.EventRecorder
	// CertManager reports whether cert-manager's kinds are served, and starts watching them once they are.
	CertManager func() (installed bool, err error)
	Now         func() time.Time
}

// SetupWithManager registers the reconciler, whether or not cert-manager is installed.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Instances: o.Instances, Events: mgr.GetEventRecorder(Manager), Now: time.Now}
	names := func(o client.Object) []string {
		if c, ok := o.(*api.Cluster); ok {
			return providedNames(c)
		}
		return nil
	}
	c, err := register.Controller(mgr, "certificates", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(func(s *api.ClusterStatus) any { return []any{scope.Members(s), s.DownInstances} })).
		Owns(&corev1.Pod{}, scope.Deleted).
		Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(labelled), predicate.ResourceVersionChangedPredicate{}).
		Secrets(ctx, o.Secrets, indexSecrets, names).
		Reports(o.Changes).
		Build(r)
	if err != nil {
		return err
	}
	r.CertManager = newWatcher(mgr, c).ready
	return nil
}

// indexSecrets indexes Clusters by the user-provided Secrets that they reference.
const indexSecrets = "certificates.secrets"

// labelled maps a Secret to the Cluster in its label.
func labelled(_ context.Context, o client.Object) []reconcile.Request {
	name := o.GetLabels()[api.LabelCluster]
	if name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: o.GetNamespace(), Name: name}}}
}

// Reconcile requests one Cluster's certificates and reports their state.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.Client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	installed, err := r.CertManager()
	if err != nil {
		return ctrl.Result{}, err
	}
	if !installed {
		return ctrl.Result{RequeueAfter: recheckInstalled}, r.writeStatus(ctx, c, c.Status.Certificates, absent())
	}
	return r.act(ctx, c)
}
