package catalog

import (
	"context"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// Manager is the field manager of status.catalog.
const Manager = "cnmsql-catalog"

// afterConflict is how soon a write is tried again. The write that won may not wake this reconciler.
const afterConflict = 100 * time.Millisecond

// pageSize bounds the memory that listing all Clusters takes.
const pageSize = 50

// Options configure the reconciler.
type Options struct {
	// Rights has the kinds of catalogs that are readable.
	Rights scope.Rights
	// MaxConcurrentUpdates is how many Clusters roll out a catalog's new image at once; 0 means one.
	MaxConcurrentUpdates int
	Shared               Shared
}

// Shared is what namespaces have in common. With the zero value, a namespace affects only itself.
type Shared struct {
	// Turns applies the limit to all namespaces together.
	Turns bool
	// Failures lets some namespaces stop a ClusterImageCatalog's image for all.
	Failures bool
}

type reconciler struct {
	client client.Client
	// live reads from the API server.
	live   client.Reader
	rights scope.Rights
	limit  int
	shared Shared
	now    func() time.Time
	wake   func(client.ObjectKey)

	// mu is held throughout a pass, so that each decision sees the outcome of the previous one.
	mu sync.Mutex
	// fleet is nil until this leader sees an update.
	fleet *fleet
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &reconciler{client: mgr.GetClient(), live: mgr.GetAPIReader(), rights: o.Rights, shared: o.Shared, limit: max(o.MaxConcurrentUpdates, 1), now: time.Now}
	inputs := func(s *api.ClusterStatus) any { return []any{s.Catalog, s.ServerVersion, s.Rollout} }
	b := register.Controller(mgr, "catalog", 1).
		For(&api.Cluster{}, predicate.Or[client.Object](scope.Changed(inputs), predicate.AnnotationChangedPredicate{})).
		Source(source.Func(func(_ context.Context, q workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
			r.wake = func(cluster client.ObjectKey) { q.Add(ctrl.Request{NamespacedName: cluster}) }
			return nil
		})).
		OnResign(r.resign)
	if o.Rights.NoCatalogs == nil {
		b.Watches(&api.ImageCatalog{}, handler.EnqueueRequestsFromMapFunc(r.usersOf(api.KindImageCatalog)))
	}
	if o.Rights.NoClusterCatalogs == nil {
		b.Watches(&api.ClusterImageCatalog{}, handler.EnqueueRequestsFromMapFunc(r.usersOf(api.KindClusterImageCatalog)))
	}
	return b.Complete(r)
}

func (r *reconciler) resign() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fleet = nil
	updateState.Reset()
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, err := r.cluster(ctx, req.NamespacedName)
	if err != nil {
		return ctrl.Result{}, err
	}
	if c == nil || c.Spec.ImageCatalogRef == nil && c.Status.Catalog == nil {
		r.forget(req.NamespacedName)
		return ctrl.Result{}, nil
	}
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, r.now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	found, err := r.read(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	next := c.DeepCopy()
	track(next, resolve(c, found), r.now())
	var recheck time.Duration
	switch {
	case api.CatalogUpdateOf(next) == nil:
		if _, err = status.Patch(ctx, r.client, Manager, c, next); err == nil {
			r.forget(req.NamespacedName)
		}
	case r.fleet == nil:
		// The next pass knows whether the cached Cluster is good enough.
		if err = r.load(ctx); err == nil {
			r.wake(req.NamespacedName)
		}
	default:
		recheck, err = r.commitUpdate(ctx, c, next)
	}
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: afterConflict}, nil
	}
	return ctrl.Result{RequeueAfter: recheck}, client.IgnoreNotFound(err)
}

// cluster bypasses the cache for the few Clusters whose stale copy would miscount a turn or a failure.
func (r *reconciler) cluster(ctx context.Context, key client.ObjectKey) (*api.Cluster, error) {
	if r.fleet == nil || !r.fleet.affectsOthers(key) {
		c, err := scope.Cluster(ctx, r.client, key)
		if c == nil {
			return nil, err
		}
		if u := api.CatalogUpdateOf(c); u == nil || heldTurn(u) == noTurn && u.Failed == "" {
			return c, nil
		}
	}
	c, err := scope.Cluster(ctx, r.live, key)
	if apierrors.IsForbidden(err) && len(r.rights.Namespaces) > 0 {
		// The operator has lost the namespace, and must not keep a turn for it.
		r.forget(key)
	}
	return c, err
}

// commitUpdate decides and stores the state of next's update. It returns when the Cluster's turn ends.
func (r *reconciler) commitUpdate(ctx context.Context, c, next *api.Cluster) (time.Duration, error) {
	key, u := client.ObjectKeyFromObject(c), update{api.CatalogUpdateOf(next), next, r.now()}
	needed := r.fleet.decide(u)
	left := u.turnLeft()
	written, err := status.Patch(ctx, r.client, Manager, c, next)
	if err != nil {
		// After any other error the turn may have been stored.
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
			r.fleet.release(key, heldTurn(api.CatalogUpdateOf(c)))
		}
		return 0, err
	}
	if written {
		ctrl.LoggerFrom(ctx).Info("catalog update changed", "image", u.Image, "state", u.State, "failed", u.Failed)
	}
	r.fleet.release(key, needed)
	measure(key, u.CatalogUpdate)
	return left, nil
}

func (r *reconciler) forget(cluster client.ObjectKey) {
	if r.fleet != nil {
		r.fleet.forget(cluster)
		r.fleet.release(cluster, noTurn)
		measure(cluster, nil)
	}
}

// load builds the fleet from the API server. The cache may lack the last writes of the previous leader.
func (r *reconciler) load(ctx context.Context) error {
	f, namespaces := newFleet(r.limit, r.shared, r.wake), r.rights.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	for _, namespace := range namespaces {
		for token, more := "", true; more; more = token != "" {
			var page api.ClusterList
			// A namespace that was deleted has taken the operator's permissions with it.
			err := r.live.List(ctx, &page, client.InNamespace(namespace), client.Limit(pageSize), client.Continue(token))
			if err != nil && (namespace == metav1.NamespaceAll || !apierrors.IsForbidden(err)) {
				return fmt.Errorf("listing the Clusters for their catalog updates: %w", err)
			}
			for n := range page.Items {
				f.restore(&page.Items[n])
			}
			token = page.Continue
		}
	}
	r.fleet = f
	return nil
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
