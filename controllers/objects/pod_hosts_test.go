package objects_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/controllers/objects"
)

// The API server rejects a Pod with two mounts at one path.
func TestTheUsersHostsFileReplacesTheManagers(t *testing.T) {
	c := minimal()
	c.Spec.Volumes = []corev1.Volume{{Name: "own", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}}
	c.Spec.VolumeMounts = []corev1.VolumeMount{{Name: "own", MountPath: "/etc/hosts", SubPath: "hosts"}}
	mounts := objects.Pod(c, "c1-1", options).Spec.Containers[0].VolumeMounts
	mounts = slices.DeleteFunc(mounts, func(m corev1.VolumeMount) bool { return m.MountPath != "/etc/hosts" })
	if len(mounts) != 1 || mounts[0].Name != "own" {
		t.Errorf("mounts at /etc/hosts: %+v", mounts)
	}
}
