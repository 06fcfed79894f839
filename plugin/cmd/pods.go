package cmd

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// serverRuns reports whether the server's container runs. A sidecar that cannot start keeps the whole Pod Pending.
func serverRuns(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodRunning || slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == podlayout.ContainerMySQL && s.State.Running != nil
	})
}

// instancePods lists the Cluster's Pods. For a user who may get Pods but not list them, it reads those that the status
// names.
func instancePods(ctx context.Context, c client.Reader, cluster *api.Cluster) ([]corev1.Pod, error) {
	list := &corev1.PodList{}
	listErr := c.List(ctx, list, client.InNamespace(cluster.Namespace), client.MatchingLabels(cluster.Selector()))
	if !apierrors.IsForbidden(listErr) {
		return list.Items, listErr
	}
	var pods []corev1.Pod
	for _, name := range cluster.Status.InstanceNames {
		var pod corev1.Pod
		switch err := c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: name}, &pod); {
		case apierrors.IsNotFound(err):
		case err != nil:
			return nil, listErr
		case pod.Labels[api.LabelCluster] == cluster.Name:
			pods = append(pods, pod)
		}
	}
	return pods, nil
}
