package objects

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

// FromSnapshot makes a claim start as a copy of a VolumeSnapshot, and enlarges it if the snapshot needs that.
func FromSnapshot(claim *corev1.PersistentVolumeClaimSpec, s api.BackupSnapshot) {
	claim.DataSource = &corev1.TypedLocalObjectReference{APIGroup: new("snapshot.storage.k8s.io"), Kind: "VolumeSnapshot", Name: s.Name}
	if claim.Resources.Requests.Storage().Value() < s.RestoreSize {
		claim.Resources.Requests[corev1.ResourceStorage] = *resource.NewQuantity(s.RestoreSize, resource.BinarySI)
	}
}
