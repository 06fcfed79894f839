package services

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// avoidStale makes each read Service skip the stale replicas, if it also has a current instance. A Service of
// never-promoted replicas keeps them, because they may lag on purpose. pods must have their label LabelCurrent.
func avoidStale(c *api.Cluster, services []*corev1.Service, pods []corev1.Pod) {
	if len(c.Status.StaleReplicas) == 0 {
		return
	}
	for _, s := range services {
		selector := s.Spec.Selector
		reads := selector[api.LabelRoutable] != "" && (selector[api.LabelRole] == "" || selector[api.LabelRole] == api.RoleReplica)
		if !reads || selector[api.LabelNeverPromote] != "" {
			continue
		}
		current := labels.Merge(selector, labels.Set{api.LabelCurrent: "true"})
		if slices.ContainsFunc(pods, func(p corev1.Pod) bool {
			return p.DeletionTimestamp == nil && current.AsSelector().Matches(labels.Set(p.Labels))
		}) {
			s.Spec.Selector = current
		}
	}
}

// labelCurrent brings LabelCurrent up to date, and returns the Pods that Services may select by it. A Pod gets the label
// only once its Cluster has a stale replica. If that Pod was serving, the result is empty for the time in wait: a selector
// that reached the EndpointSlice controller before the label would remove the endpoint.
func (r *Reconciler) labelCurrent(ctx context.Context, c *api.Cluster) (pods []corev1.Pod, wait time.Duration, err error) {
	key, list := client.ObjectKeyFromObject(c), &corev1.PodList{}
	if err := r.Client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())); err != nil {
		return nil, 0, fmt.Errorf("listing Pods: %w", err)
	}
	for n := range list.Items {
		pod := &list.Items[n]
		had, want := pod.Labels[api.LabelCurrent], strconv.FormatBool(!slices.Contains(c.Status.StaleReplicas, pod.Name))
		needed := had != "" || len(c.Status.StaleReplicas) > 0
		if !needed || had == want || !slices.Contains(c.Status.InstanceNames, pod.Name) {
			continue
		}
		if had == "" && pod.Labels[api.LabelRoutable] == "true" {
			r.labelled.Put(key, time.Now())
		}
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, api.LabelCurrent, want)
		if err := r.Client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
			return nil, 0, fmt.Errorf("labeling Pod %s: %w", pod.Name, err)
		}
	}
	if at, ok := r.labelled.Get(key); ok && time.Since(at) < apply.PinLinger {
		return nil, apply.PinLinger - time.Since(at), nil
	}
	return list.Items, 0, nil
}
