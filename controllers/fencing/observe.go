package fencing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// requestingPods returns the Cluster's own Pods that have a fencing request.
func (r *Reconciler) requestingPods(ctx context.Context, c *api.Cluster) ([]corev1.Pod, error) {
	pods := &corev1.PodList{}
	if err := r.Client.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())); err != nil {
		return nil, fmt.Errorf("listing the Pods: %w", err)
	}
	return slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return !requestsFencing(&p) || !metav1.IsControlledBy(&p, c) }), nil
}

// alias is another name of the annotation. On a Cluster the webhook renames it.
const alias = "cnmsql.cnmsql.co/fencing"

// requestsFencing reports whether a Pod's annotation requests fencing.
func requestsFencing(o client.Object) bool {
	text := strings.TrimSpace(cmp.Or(o.GetAnnotations()[api.AnnotationFencing], o.GetAnnotations()[alias]))
	return text != "" && !strings.EqualFold(text, "false")
}

func names(pods []corev1.Pod) []string {
	var all []string
	for i := range pods {
		all = append(all, pods[i].Name)
	}
	slices.Sort(all)
	return all
}
