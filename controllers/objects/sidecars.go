package objects

import (
	"cmp"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// annotationDefaultContainer selects the container of kubectl logs and kubectl exec.
const annotationDefaultContainer = "kubectl.kubernetes.io/default-container"

// addExtras adds the user's sidecars, volumes and mounts to a Pod whose first container is the server's. If an invalid
// spec was stored, the Pod gets none of them, so that the instance still starts.
func addExtras(pod *corev1.PodSpec, c *api.Cluster) {
	if len(podlayout.CheckExtras(c)) > 0 {
		return
	}
	pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, c.Spec.VolumeMounts...)
	if len(c.Spec.Sidecars) > 0 {
		pod.Volumes = append(pod.Volumes, scratch(podlayout.VolumeNoToken))
	}
	pod.Volumes = append(pod.Volumes, c.Spec.Volumes...)
	for i := range c.Spec.Sidecars {
		// An ordinary container is the default, because a native sidecar that does not start keeps mysqld from starting.
		if s := sidecar(&c.Spec.Sidecars[i]); s.RestartPolicy == nil {
			pod.Containers = append(pod.Containers, s)
		} else {
			pod.InitContainers = append(pod.InitContainers, s)
		}
	}
}

// sidecar builds the container of an item of spec.sidecars. Only a known command can be run under the supervisor.
func sidecar(given *corev1.Container) corev1.Container {
	s := given.DeepCopy()
	s.SecurityContext = restricted(s.SecurityContext)
	if len(s.Command) > 0 {
		s.Command = append([]string{podlayout.PathSupervisor + "/instance", "sidecar"}, s.Command...)
		s.VolumeMounts = append(s.VolumeMounts, corev1.VolumeMount{Name: podlayout.VolumeController, MountPath: podlayout.PathSupervisor, ReadOnly: true})
	}
	if !slices.ContainsFunc(s.VolumeMounts, func(m corev1.VolumeMount) bool { return path.Clean(m.MountPath) == podlayout.PathToken }) {
		s.VolumeMounts = append(s.VolumeMounts, corev1.VolumeMount{Name: podlayout.VolumeNoToken, MountPath: podlayout.PathToken, ReadOnly: true})
	}
	return *s
}

// restricted fills in what the restricted Pod Security level requires, unless the user's settings contradict it.
func restricted(s *corev1.SecurityContext) *corev1.SecurityContext {
	s = cmp.Or(s, &corev1.SecurityContext{})
	s.Capabilities = cmp.Or(s.Capabilities, &corev1.Capabilities{})
	privileged := s.Privileged != nil && *s.Privileged
	if s.Capabilities.Drop == nil && !privileged {
		s.Capabilities.Drop = []corev1.Capability{"ALL"}
	}
	if s.AllowPrivilegeEscalation == nil && !privileged && !slices.Contains(s.Capabilities.Add, "CAP_SYS_ADMIN") {
		s.AllowPrivilegeEscalation = new(false)
	}
	s.RunAsNonRoot = cmp.Or(s.RunAsNonRoot, new(s.RunAsUser == nil || *s.RunAsUser != 0))
	s.SeccompProfile = cmp.Or(s.SeccompProfile, &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	return s
}
