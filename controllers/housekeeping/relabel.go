package housekeeping

import (
	"context"
	"errors"
	"fmt"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// This file restores the labels that identify a Cluster's Pods, PVCs and Lease. Without them the cache loses the
// object, and Services lose the Pod. The other kinds get their labels back when they are applied.
//
// It changes only objects that belong to the Cluster by UID, and reads from the API server only what the cache lacks.

const relabelManager = client.FieldOwner("cnmsql-relabel")

type reconciler struct {
	client client.Client
	live   client.Reader
}

// relabelled also passes deletions, because that is how an object without the Cluster's label leaves the cache.
var relabelled = predicate.Funcs{
	CreateFunc: func(event.CreateEvent) bool { return false },
	UpdateFunc: func(e event.UpdateEvent) bool {
		before, after := e.ObjectOld.GetLabels(), e.ObjectNew.GetLabels()
		return before[api.LabelCluster] != after[api.LabelCluster] || before[api.LabelInstance] != after[api.LabelInstance]
	},
}

// SetupRelabeling registers the reconciler.
func SetupRelabeling(mgr ctrl.Manager) error {
	return register.Controller(mgr, "relabel", 1).
		For(&api.Cluster{}, predicate.GenerationChangedPredicate{}).
		Owns(&corev1.Pod{}, relabelled).
		Owns(&coordinationv1.Lease{}, relabelled).
		Watches(&corev1.PersistentVolumeClaim{}, scope.ByLabel(), relabelled).
		Complete(&reconciler{client: mgr.GetClient(), live: mgr.GetAPIReader()})
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	for _, instance := range c.Status.InstanceNames {
		want := labels.Set{api.LabelCluster: c.Name, api.LabelInstance: instance}
		err = errors.Join(err, r.restore(ctx, c, &corev1.Pod{}, instance, want))
		for _, claim := range objects.PVCs(c, instance) {
			err = errors.Join(err, r.restore(ctx, c, &corev1.PersistentVolumeClaim{}, claim.Name, want))
		}
	}
	err = errors.Join(err, r.restore(ctx, c, &coordinationv1.Lease{}, c.LeaseName(), labels.Set{api.LabelCluster: c.Name}))
	return ctrl.Result{}, err
}

// restore reads the named object into o, and gives it the labels.
func (r *reconciler) restore(ctx context.Context, c *api.Cluster, o client.Object, name string, want labels.Set) error {
	key := client.ObjectKey{Namespace: c.Namespace, Name: name}
	err := r.client.Get(ctx, key, o)
	if apierrors.IsNotFound(err) {
		err = r.live.Get(ctx, key, o)
	}
	if err != nil || !objects.BelongsTo(o, c) || want.AsSelectorPreValidated().Matches(labels.Set(o.GetLabels())) {
		return client.IgnoreNotFound(err)
	}
	before, _ := o.DeepCopyObject().(client.Object)
	o.SetLabels(labels.Merge(o.GetLabels(), want))
	if _, lease := o.(*coordinationv1.Lease); lease {
		err = r.client.Update(ctx, o, relabelManager) // the operator may not patch Leases
	} else {
		err = r.client.Patch(ctx, o, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), relabelManager)
	}
	if err != nil {
		return fmt.Errorf("restoring the labels of %T %s: %w", o, name, err)
	}
	ctrl.LoggerFrom(ctx).Info("restored labels", "kind", fmt.Sprintf("%T", o), "name", name)
	return nil
}
