package services

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-services"

// Options configure the reconciler.
type Options struct {
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler maintains the Services of Clusters.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server itself.
	Live   client.Reader
	Events events.EventRecorder

	// spares has each Cluster's spare pins, by Service.
	spares scope.Memo[map[string]spare]
	// labelled is when a serving Pod of each Cluster last got its first LabelCurrent.
	labelled scope.Memo[time.Time]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Events: mgr.GetEventRecorder(Manager)}
	return register.Controller(mgr, "services", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(watchedStatus)).
		Owns(&corev1.Service{}).
		Owns(&corev1.Pod{}, predicate.LabelChangedPredicate{}).
		Complete(r)
}

// watchedStatus returns the status fields that the Services depend on.
func watchedStatus(s *api.ClusterStatus) any {
	return []any{scope.Members(s), s.RoutesWrites(), s.StaleReplicas}
}

// Reconcile creates, updates and deletes the Services of one Cluster.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.Client, req.NamespacedName)
	if c == nil {
		r.spares.Delete(req.NamespacedName)
		r.labelled.Delete(req.NamespacedName)
		return ctrl.Result{}, err
	}
	// A Pod that cannot be labeled must not keep the Services from being repaired. They then avoid no replica.
	pods, wait, labelErr := r.labelCurrent(ctx, c)
	e, err := r.observeExposure(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	var storeErr error
	if e.store != "" {
		// If the write is refused, the Services are still repaired.
		storeErr = r.storeSecureTransport(ctx, c, e.store)
		if e, err = r.observeExposure(ctx, c); err != nil {
			return ctrl.Result{}, err
		}
	}
	services := wanted(c, pods)
	e.apply(c, services)
	result, err := r.act(ctx, c, services, e.withhold)
	if err := errors.Join(labelErr, storeErr, err); err != nil {
		return ctrl.Result{}, err
	}
	if e.withhold {
		wait = recheckTLS
	}
	if wait > 0 {
		result.RequeueAfter = wait
	}
	return result, nil
}
