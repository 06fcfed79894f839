package facts

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// VolumeNode is what is known about the node of a PVC's volume. It is zero if the volume is not local, or its node
// exists.
type VolumeNode struct {
	// Deleted is the name of the node, if it no longer exists. Unknown is why that could not be checked.
	Deleted, Unknown string
}

// StrandedClaims returns the bound PVCs of the instances that have no Pod on a node, if failoverPolicy.autoReinit lists
// nodeDeleted. Kubernetes removes the Pods of a deleted node, so no other volume can be on one for long.
func (f *Facts) StrandedClaims() []*corev1.PersistentVolumeClaim {
	if _, listed := f.Cluster.Spec.AutoReinitAfter(api.ReinitNodeDeleted); !listed || f.Cluster.Hibernated() {
		return nil
	}
	var all []*corev1.PersistentVolumeClaim
	for _, name := range f.Cluster.Status.InstanceNames {
		if pod := f.pods[name]; pod != nil && pod.Spec.NodeName != "" || name == f.Cluster.Status.CurrentPrimary {
			continue
		}
		for _, claim := range []*corev1.PersistentVolumeClaim{f.claims[name], f.claims[api.BinlogPVCName(name)]} {
			if claim != nil && claim.Spec.VolumeName != "" && claim.DeletionTimestamp == nil {
				all = append(all, claim)
			}
		}
	}
	return all
}

// NodePin is the node that a local volume is on.
type NodePin struct {
	// Label is the node label that has the value Node; empty if Node is the node's name.
	Label, Node string
}

// LocalNode returns the one node that a volume's affinity allows. local is false for any other affinity: a zone that
// has no node now can get one again. CSI drivers have labels of their own, whose value is the node that the scheduler
// selected for the PVC.
func LocalNode(claim *corev1.PersistentVolumeClaim, volume *corev1.PersistentVolume) (pin NodePin, local bool) {
	a := volume.Spec.NodeAffinity
	if a == nil || a.Required == nil || len(a.Required.NodeSelectorTerms) != 1 {
		return pin, false
	}
	term := a.Required.NodeSelectorTerms[0]
	for n, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
		switch isField := n >= len(term.MatchExpressions); {
		case r.Operator != corev1.NodeSelectorOpIn || len(r.Values) != 1:
		case isField && r.Key == metav1.ObjectNameField:
			return NodePin{Node: r.Values[0]}, true
		case !isField && (r.Key == corev1.LabelHostname || r.Values[0] == claim.Annotations[annotationSelectedNode]):
			return NodePin{Label: r.Key, Node: r.Values[0]}, true
		}
	}
	return pin, false
}
