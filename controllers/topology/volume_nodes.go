package topology

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/topology/facts"
)

// volumeNodes checks whether the nodes of these PVCs' local volumes still exist. A failed read makes the answer unknown
// and does not end the pass, because a failover may be waiting for it.
func (r *Reconciler) volumeNodes(ctx context.Context, claims []*corev1.PersistentVolumeClaim) map[string]facts.VolumeNode {
	if len(claims) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	all := map[string]facts.VolumeNode{}
	for _, claim := range claims {
		switch node, err := r.deletedNode(ctx, claim); {
		case apierrors.IsForbidden(err):
			all[claim.Name] = facts.VolumeNode{Unknown: "the operator may not list nodes and PersistentVolumes"}
		case err != nil:
			// The text must stay the same, or every pass would write the status.
			all[claim.Name] = facts.VolumeNode{Unknown: "its PersistentVolume or the nodes could not be read"}
			ctrl.LoggerFrom(ctx).Error(err, "cannot check the node of a volume", "pvc", claim.Name)
		default:
			all[claim.Name] = facts.VolumeNode{Deleted: node}
		}
	}
	return all
}

// deletedNode returns the node of a PVC's local volume if it does not exist. It bypasses the cache, which has no labels
// of nodes.
func (r *Reconciler) deletedNode(ctx context.Context, claim *corev1.PersistentVolumeClaim) (string, error) {
	volumes := &corev1.PersistentVolumeList{}
	if err := r.Live.List(ctx, volumes, client.MatchingFields{metav1.ObjectNameField: claim.Spec.VolumeName}); err != nil {
		return "", fmt.Errorf("reading PersistentVolume %s: %w", claim.Spec.VolumeName, err)
	}
	if len(volumes.Items) == 0 {
		return "", nil
	}
	pin, local := facts.LocalNode(claim, &volumes.Items[0])
	if !local {
		return "", nil
	}
	// A node that has registered again may not have its driver's label yet, so its name counts too.
	selectors := []client.ListOption{client.MatchingFields{metav1.ObjectNameField: pin.Node}}
	if pin.Label != "" {
		selectors = append(selectors, client.MatchingLabels{pin.Label: pin.Node})
	}
	for _, selector := range selectors {
		nodes := &corev1.NodeList{}
		if err := r.Live.List(ctx, nodes, selector); err != nil {
			return "", fmt.Errorf("looking for node %s: %w", pin.Node, err)
		}
		if len(nodes.Items) > 0 {
			return "", nil
		}
	}
	return pin.Node, nil
}
