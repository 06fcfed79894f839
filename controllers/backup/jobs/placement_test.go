package jobs

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAJobRunsOnTheDonorsArchitectureUnlessItsStoreHasOneNode(t *testing.T) {
	for mode, tied := range map[corev1.PersistentVolumeAccessMode]bool{"": false, corev1.ReadWriteMany: false, corev1.ReadWriteOnce: true} {
		c := &api.Cluster{}
		c.Default()
		b := newBuilder(Spec{Name: "j", Owner: c, Cluster: c, Architecture: "arm64", Job: protocol.Job{Backup: &protocol.BackupJob{}}}, "operator")
		if mode != "" {
			b.Store.VolumeStore, b.storeClaim.Spec.AccessModes = &api.VolumeStore{ClaimName: "backups"}, []corev1.PersistentVolumeAccessMode{mode}
		}
		pod := b.pod().Spec
		if (pod.Affinity != nil && pod.Affinity.PodAffinity != nil) != tied || (pod.NodeSelector[corev1.LabelArchStable] == "arm64") == tied {
			t.Errorf("store %q: selector %v, affinity %v", mode, pod.NodeSelector, pod.Affinity)
		}
	}
}
