package topology

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// checkKeepsNoClaim fails if deleting an instance's Pod would complete the deletion of a PVC. The rules check that too,
// but the cache may not show a recent deletion yet.
func (r *Reconciler) checkKeepsNoClaim(ctx context.Context, c *api.Cluster, instance string) error {
	pod := &corev1.Pod{}
	if err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: instance}, pod); err != nil || pod.Spec.NodeName == "" {
		return client.IgnoreNotFound(err)
	}
	for _, wanted := range objects.PVCs(c, instance) {
		claim := &corev1.PersistentVolumeClaim{}
		if err := r.Live.Get(ctx, client.ObjectKeyFromObject(wanted), claim); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("reading PVC %s: %w", wanted.Name, err)
		}
		if claim.DeletionTimestamp != nil {
			return fmt.Errorf("only this Pod holds back the deletion of PVC %s", claim.Name)
		}
	}
	return nil
}
