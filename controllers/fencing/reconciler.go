package fencing

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-fencing"

// Options configure the reconciler.
type Options struct {
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler maintains status.fencedInstances.
type Reconciler struct {
	Client client.Client
	Events events.EventRecorder
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &Reconciler{Client: mgr.GetClient(), Events: mgr.GetEventRecorder(Manager)}
	return register.Controller(mgr, "fencing", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, predicate.Or(scope.Changed(watchedStatus), annotationChanged)).
		Owns(&corev1.Pod{}, predicate.NewPredicateFuncs(requestsFencing)).
		Complete(r)
}

// watchedStatus returns the status fields that trigger a reconcile.
func watchedStatus(s *api.ClusterStatus) any {
	return []any{s.InstanceNames, s.CurrentPrimary, s.FencedInstances}
}

// annotationChanged passes the Cluster updates that change the fencing annotation.
var annotationChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	return e.ObjectOld.GetAnnotations()[api.AnnotationFencing] != e.ObjectNew.GetAnnotations()[api.AnnotationFencing]
}}

// Reconcile updates one Cluster's status to match the fencing requests.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.Client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	pods, err := r.requestingPods(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	err = r.act(ctx, c, pods, decide(c, names(pods)))
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	}
	return ctrl.Result{}, err
}
