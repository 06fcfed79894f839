package declared

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	"cnmsql.co/operator/webhooks/validate"
)

// The indexes of objects by the name of their Cluster and by the names of their Secrets.
const (
	indexCluster = "accounts.cluster"
	indexSecrets = "accounts.secrets"
)

// Options configure the reconciler.
type Options struct {
	Instances Instances
	// Changes enqueues a Cluster when one of its reports changes.
	Changes source.Source
	// Secrets is the cache of Secret metadata, from scope.Secrets.
	Secrets cache.Cache
	// Unavailable is why Databases and DatabaseUsers cannot be read, or nil. Managed roles work without them.
	Unavailable             error
	MaxConcurrentReconciles int
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), secrets: o.Secrets, events: mgr.GetEventRecorder(Manager),
		instances: o.Instances, now: time.Now, rolesOnly: o.Unavailable != nil,
	}
	b := register.Controller(mgr, "accounts", o.MaxConcurrentReconciles).
		QueriesInstances(nil).
		For(&api.Cluster{}, scope.Changed(relevantStatus)).
		Reports(o.Changes).
		Secrets(ctx, o.Secrets, indexSecrets, secretNames)
	if r.rolesOnly {
		mgr.GetLogger().Error(o.Unavailable, "Databases and DatabaseUsers are ignored; everything else works")
	} else {
		r.watchObjects(ctx, b, o.Secrets)
	}
	return b.OnResign(r.memories.Clear).Complete(r)
}

func (r *reconciler) watchObjects(ctx context.Context, b *register.Builder, secrets cache.Cache) {
	for _, kind := range []client.Object{&api.Database{}, &api.DatabaseUser{}} {
		b.Index(ctx, kind, indexCluster, clusterNames).Index(ctx, kind, indexSecrets, secretNames)
		b.Watches(kind, handler.EnqueueRequestsFromMapFunc(func(_ context.Context, o client.Object) []reconcile.Request {
			return []reconcile.Request{clusterOf(o)}
		}))
	}
	b.Source(source.Kind(secrets, scope.SecretMetadata(), handler.TypedEnqueueRequestsFromMapFunc(r.clustersUsing),
		predicate.TypedResourceVersionChangedPredicate[*metav1.PartialObjectMetadata]{}))
}

// relevantStatus is what a pass reads of a Cluster's status.
func relevantStatus(s *api.ClusterStatus) any {
	hibernated := (&api.Cluster{Status: *s}).Hibernated()
	return []any{s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PendingTransition() != nil, hibernated, s.ReadOnly(), s.ManagedRolesStatus, s.Accounts}
}

// clustersUsing finds the Clusters of the Databases and DatabaseUsers that use a Secret.
func (r *reconciler) clustersUsing(ctx context.Context, secret *metav1.PartialObjectMetadata) []reconcile.Request {
	var (
		databases api.DatabaseList
		users     api.DatabaseUserList
		requests  []reconcile.Request
	)
	for _, list := range []client.ObjectList{&databases, &users} {
		if err := r.client.List(ctx, list, client.InNamespace(secret.Namespace), client.MatchingFields{indexSecrets: secret.Name}); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "listing the accounts that use a Secret", "secret", secret.Name)
		}
	}
	for i := range databases.Items {
		requests = append(requests, clusterOf(&databases.Items[i]))
	}
	for i := range users.Items {
		requests = append(requests, clusterOf(&users.Items[i]))
	}
	return requests
}

func clusterOf(o client.Object) reconcile.Request {
	key := client.ObjectKey{Namespace: o.GetNamespace()}
	switch o := o.(type) {
	case *api.Database:
		key.Name = o.Spec.Cluster.Name
	case *api.DatabaseUser:
		key.Name = o.Spec.Cluster.Name
	}
	return reconcile.Request{NamespacedName: key}
}

func clusterNames(o client.Object) []string { return []string{clusterOf(o).Name} }

func secretNames(o client.Object) []string {
	var names []string
	switch o := o.(type) {
	case *api.Cluster:
		if _, secret := validate.ApplicationAccount(o); secret != "" {
			names = append(names, secret)
		}
		for _, role := range o.ManagedRoles() {
			names = append(names, o.RolePassword(&role).Name)
		}
	case *api.Database:
		for _, u := range o.Spec.Users {
			names = append(names, validate.AccountPassword(o.Spec.Cluster.Name, u.Name, u.PasswordSecret).Name)
		}
	case *api.DatabaseUser:
		names = append(names, validate.AccountPassword(o.Spec.Cluster.Name, o.UserName(), o.Spec.PasswordSecret).Name)
	}
	return names
}
