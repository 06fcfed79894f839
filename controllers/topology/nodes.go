package topology

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
)

// cordoned passes only the events in which a node is cordoned or uncordoned.
var cordoned = predicate.Funcs{
	CreateFunc: func(event.CreateEvent) bool { return false },
	DeleteFunc: func(event.DeleteEvent) bool { return false },
	UpdateFunc: func(e event.UpdateEvent) bool {
		before, okBefore := e.ObjectOld.(*corev1.Node)
		after, okAfter := e.ObjectNew.(*corev1.Node)
		return okBefore && okAfter && before.Spec.Unschedulable != after.Spec.Unschedulable
	},
}

// clustersOn returns the Clusters with a Pod on a node. It reads them one by one, because a copy of all Pods of a large
// fleet would not fit into the operator's memory.
func (r *Reconciler) clustersOn(ctx context.Context, node client.Object) (all []reconcile.Request) {
	clusters := &api.ClusterList{}
	if err := r.Client.List(ctx, clusters, client.UnsafeDisableDeepCopy); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the Clusters on the node", "node", node.GetName())
		return nil
	}
	for i := range clusters.Items {
		c, pods := &clusters.Items[i], &corev1.PodList{}
		err := r.Client.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector()))
		// After an error, the Cluster's own pass finds out.
		if err != nil || slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Spec.NodeName == node.GetName() }) {
			all = append(all, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(c)})
		}
	}
	return all
}

// isCordoned reports whether a node is unschedulable.
func (r *Reconciler) isCordoned(ctx context.Context, name string) (bool, error) {
	if r.Nodes == nil {
		return false, nil
	}
	node := &corev1.Node{}
	err := r.Nodes.Get(ctx, client.ObjectKey{Name: name}, node)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading node %s: %w", name, err)
	}
	return node.Spec.Unschedulable, nil
}

// deletedNodes returns the nodes in status.placements that no longer exist. It asks the API server about those that the
// cache lacks, since they may be new. A node that cannot be checked counts as existing.
func (r *Reconciler) deletedNodes(ctx context.Context, s *api.ClusterStatus) (deleted []string) {
	if r.Nodes == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	for _, e := range s.Placements {
		if s.Excluded(e.Instance) || !apierrors.IsNotFound(r.Nodes.Get(ctx, client.ObjectKey{Name: e.Node}, &corev1.Node{})) {
			continue
		}
		nodes := &corev1.NodeList{}
		if err := r.Live.List(ctx, nodes, client.MatchingFields{metav1.ObjectNameField: e.Node}); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot check whether a node exists", "node", e.Node)
		} else if len(nodes.Items) == 0 {
			deleted = append(deleted, e.Node)
		}
	}
	return deleted
}
