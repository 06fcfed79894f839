package podlayout

import (
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// This file gives a temporary server the files that a Cluster's options name, such as a key file. Jobs and
// trial Pods get no other part of spec.volumes.

// AddOptionMounts mounts those files read-only in the Pod's first container. The Pod's own mounts take precedence.
func AddOptionMounts(pod *corev1.PodSpec, c *api.Cluster) {
	server := &pod.Containers[0]
	own := slices.Clone(server.VolumeMounts)
	added := map[int]bool{}
	for _, s := range mycnf.UserSettings(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles) {
		i := mountOf(c, s.Value)
		if i < 0 || added[i] {
			continue
		}
		m := c.Spec.VolumeMounts[i]
		source := sharedSource(c, m)
		if source == nil || slices.ContainsFunc(own, func(o corev1.VolumeMount) bool {
			return inFolder(o.MountPath, m.MountPath) || inFolder(m.MountPath, o.MountPath)
		}) {
			continue
		}
		added[i] = true
		name := "option-files-" + strconv.Itoa(i) // the user's name may be taken in this Pod
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: *source})
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: m.MountPath, SubPath: m.SubPath, ReadOnly: true})
	}
}

// OptionFileShared reports whether an option's value names a file on a volume that other Pods can mount too.
func OptionFileShared(c *api.Cluster, value string) bool {
	i := mountOf(c, value)
	return i >= 0 && sharedSource(c, c.Spec.VolumeMounts[i]) != nil
}

// mountOf returns the index of the innermost mount that holds the file, or -1.
func mountOf(c *api.Cluster, value string) int {
	file := strings.TrimPrefix(value, "FILE:") // the syntax of file_key_management_filekey
	found, mounts := -1, c.Spec.VolumeMounts
	for i, m := range mounts {
		if inFolder(file, m.MountPath) && (found < 0 || inFolder(m.MountPath, mounts[found].MountPath)) {
			found = i
		}
	}
	return found
}

// sharedSource returns a copy of the mount's volume if it has the same content in every Pod, on any node.
func sharedSource(c *api.Cluster, m corev1.VolumeMount) *corev1.VolumeSource {
	for i := range c.Spec.Volumes {
		v := &c.Spec.Volumes[i]
		if v.Name == m.Name && m.SubPathExpr == "" && (v.Secret != nil || v.ConfigMap != nil || v.Projected != nil || v.CSI != nil) {
			return v.VolumeSource.DeepCopy()
		}
	}
	return nil
}

func inFolder(file, dir string) bool {
	return strings.HasPrefix(path.Clean(file)+"/", path.Clean(dir)+"/")
}
