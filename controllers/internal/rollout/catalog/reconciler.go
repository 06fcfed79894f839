package catalog

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/reconcile/register"
	"cnmsql.co/operator/controllers/internal/reconcile/scope"
	"cnmsql.co/operator/controllers/internal/reconcile/status"
)

// Manager is the field manager of status.catalog.
const Manager = "cnmsql-catalog"

// afterConflict is how soon a write is tried again. The write that won may not wake this reconciler.
const afterConflict = 100 * time.Millisecond

// Options configure the reconciler.
type Options struct {
	// Rights has the kinds of catalogs that are readable.
	Rights                  scope.Rights
	MaxConcurrentReconciles int
}

type reconciler struct {
	client client.Client
	rights scope.Rights
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &reconciler{client: mgr.GetClient(), rights: o.Rights}
	inputs := func(s *api.ClusterStatus) any { return []any{s.Catalog, s.ServerVersion} }
	b := register.Controller(mgr, "catalog", o.MaxConcurrentReconciles).For(&api.Cluster{}, scope.Changed(inputs))
	if o.Rights.NoCatalogs == nil {
		b.Watches(&api.ImageCatalog{}, handler.EnqueueRequestsFromMapFunc(r.usersOf(api.KindImageCatalog)))
	}
	if o.Rights.NoClusterCatalogs == nil {
		b.Watches(&api.ClusterImageCatalog{}, handler.EnqueueRequestsFromMapFunc(r.usersOf(api.KindClusterImageCatalog)))
	}
	return b.Complete(r)
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil || c.Spec.ImageCatalogRef == nil && c.Status.Catalog == nil {
		return ctrl.Result{}, err
	}
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, time.Now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	found, err := r.read(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	next := c.DeepCopy()
	next.Status.Catalog = resolve(c, found)
	if _, err = status.Patch(ctx, r.client, Manager, c, next); apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: afterConflict}, nil
	}
	return ctrl.Result{}, client.IgnoreNotFound(err)
}

func (r *reconciler) read(ctx context.Context, c *api.Cluster) (lookup, error) {
	ref := c.Spec.ImageCatalogRef
	if ref == nil {
		return lookup{}, nil
	}
	var local api.ImageCatalog
	var global api.ClusterImageCatalog
	var object client.Object = &local
	key, found := client.ObjectKey{Namespace: c.Namespace, Name: ref.Name}, lookup{&local.Spec, r.rights.NoCatalogs}
	if ref.Kind == api.KindClusterImageCatalog {
		object, key.Namespace, found = &global, "", lookup{&global.Spec, r.rights.NoClusterCatalogs}
	}
	if found.unavailable != nil {
		return lookup{unavailable: found.unavailable}, nil //nolint:nilerr // reported in the status, not retried
	}
	switch err := r.client.Get(ctx, key, object); {
	case apierrors.IsNotFound(err):
		return lookup{}, nil
	case err != nil:
		return lookup{}, fmt.Errorf("reading %s %s: %w", ref.Kind, ref.Name, err)
	}
	return found, nil
}

// usersOf maps a catalog to the Clusters that name it.
func (r *reconciler) usersOf(kind api.CatalogKind) handler.MapFunc {
	return func(ctx context.Context, catalog client.Object) []ctrl.Request {
		var clusters api.ClusterList
		if err := r.client.List(ctx, &clusters, client.InNamespace(catalog.GetNamespace()), client.UnsafeDisableDeepCopy); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "listing the Clusters of a catalog", "catalog", catalog.GetName())
			return nil
		}
		var requests []ctrl.Request
		for i := range clusters.Items {
			if ref := clusters.Items[i].Spec.ImageCatalogRef; ref != nil && ref.Kind == kind && ref.Name == catalog.GetName() {
				requests = append(requests, ctrl.Request{NamespacedName: client.ObjectKeyFromObject(&clusters.Items[i])})
			}
		}
		return requests
	}
}
