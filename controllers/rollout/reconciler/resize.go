package reconciler

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/runtime/preflight"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// tryResize returns why the API server would not resize a Pod; empty if it would.
func (r *reconciler) tryResize(ctx context.Context, c *api.Cluster, change *rollout.Resize) (string, error) {
	pod, err := r.resize(ctx, c, change, client.DryRunAll)
	switch {
	case preflight.Rejected(err):
		return status.Note(err.Error()), nil
	case apierrors.IsNotFound(err):
		// Either the Pod or the subresource is missing.
		err = r.live.Get(ctx, client.ObjectKeyFromObject(pod), pod)
		if apierrors.IsNotFound(err) {
			return "", errStale
		}
		return "it has no subresource pods/resize, which needs Kubernetes 1.33", err
	case err != nil:
		return "", err
	case !rollout.ReadPodSize(pod).AsksFor(change.Size):
		return "an admission webhook changes the resources", nil
	}
	return "", nil
}

// resize patches the server's container, if the Pod is still the one that the decision saw.
func (r *reconciler) resize(ctx context.Context, c *api.Cluster, change *rollout.Resize, options ...client.SubResourcePatchOption) (*corev1.Pod, error) {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: change.Instance}}
	if err := r.client.Get(ctx, client.ObjectKeyFromObject(pod), pod); err != nil || string(pod.UID) != change.PodUID {
		return pod, errStale
	}
	patch := client.StrategicMergeFrom(pod.DeepCopy(), client.MergeFromWithOptimisticLock{})
	for i := range pod.Spec.Containers {
		if server := &pod.Spec.Containers[i]; server.Name == podlayout.ContainerMySQL {
			server.Resources.Requests = merged(server.Resources.Requests, change.Size.Requests)
			server.Resources.Limits = merged(server.Resources.Limits, change.Size.Limits)
		}
	}
	err := r.client.SubResource("resize").Patch(ctx, pod, patch, append(options, client.FieldOwner(Manager))...)
	if err != nil {
		return pod, fmt.Errorf("patching Pod %s: %w", change.Instance, err)
	}
	return pod, nil
}

func merged(present, changed corev1.ResourceList) corev1.ResourceList {
	all := corev1.ResourceList{}
	maps.Copy(all, present)
	maps.Copy(all, changed)
	return all
}
