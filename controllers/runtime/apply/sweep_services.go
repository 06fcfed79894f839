package apply

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// SweepOutdatedServices deletes the instance Services that are headless and should not be, or the reverse, because
// spec.clusterIP is immutable. It reports whether it found any.
func SweepOutdatedServices(ctx context.Context, c client.Client, cluster *api.Cluster) (found bool, err error) {
	err = each(ctx, c, cluster, &corev1.ServiceList{}, func(o client.Object) error {
		s, ok := o.(*corev1.Service)
		if !ok || s.Labels[api.LabelInstance] != s.Name || (s.Spec.ClusterIP == corev1.ClusterIPNone) == cluster.HeadlessInstanceServices() {
			return nil
		}
		found = true
		return discard(ctx, c, s, "spec.managed.services.instanceServices changed")
	})
	return found, err
}
