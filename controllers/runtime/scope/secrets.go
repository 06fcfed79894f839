package scope

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
)

// UsersOfSecrets enqueues the Clusters that use a Secret, generated or user-provided, when it is created, changed or
// deleted. index is the index of Clusters by Secret name, and secrets comes from Secrets.
func UsersOfSecrets(secrets cache.Cache, clusters client.Reader, index string) source.Source {
	return source.Kind(secrets, SecretMetadata(),
		handler.TypedEnqueueRequestsFromMapFunc(usersOf(clusters, index)),
		predicate.TypedResourceVersionChangedPredicate[*metav1.PartialObjectMetadata]{})
}

func usersOf(clusters client.Reader, index string) handler.TypedMapFunc[*metav1.PartialObjectMetadata, reconcile.Request] {
	return func(ctx context.Context, secret *metav1.PartialObjectMetadata) []reconcile.Request {
		list := &api.ClusterList{}
		err := clusters.List(ctx, list, client.InNamespace(secret.Namespace), client.MatchingFields{index: secret.Name})
		if err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "listing the Clusters that use a Secret", "secret", secret.Name)
			return nil
		}
		requests := make([]reconcile.Request, 0, len(list.Items))
		for i := range list.Items {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&list.Items[i])})
		}
		return requests
	}
}
