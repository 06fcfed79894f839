package volumes

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/controllers/volumes/claims"
)

// findDeleted lists the PVCs whose deletion only a Pod holds back, except those of a re-clone.
func (p *plan) findDeleted(f *facts) {
	for i := range f.pods {
		if pod := &f.pods[i]; f.cluster.Status.Discarding(pod.Name) == nil {
			p.deleted = append(p.deleted, f.keptBy(pod)...)
		}
	}
	slices.Sort(p.deleted)
}

// keptBy is claims.KeptByPod for any Pod with an instance's name, regardless of its owner.
func (f *facts) keptBy(pod *corev1.Pod) (names []string) {
	if pod.Spec.NodeName == "" || pod.DeletionTimestamp != nil {
		return nil
	}
	for i := range f.claims {
		if claim := &f.claims[i]; claim.DeletionTimestamp != nil {
			if instance, ok := claims.InstanceOf(f.cluster, claim); ok && instance == pod.Name {
				names = append(names, claim.Name)
			}
		}
	}
	return names
}
