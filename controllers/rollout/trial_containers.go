package rollout

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// TrialPod also mounts new remote volumes, and starts a container from each new sidecar image. The sidecar's own command
// may have side effects, and is not run.
func TrialPod(c *api.Cluster, o objects.Options, resources corev1.ResourceRequirements) *corev1.Pod {
	pod := objects.TrialPod(c, o, resources)
	for _, s := range untriedSidecars(c) {
		pod.Spec.InitContainers = append(pod.Spec.InitContainers, corev1.Container{
			Name: s.Name, Image: s.Image, ImagePullPolicy: s.ImagePullPolicy, SecurityContext: s.SecurityContext, Resources: resources,
			Command:      []string{podlayout.PathController + "/instance", "version"},
			VolumeMounts: slices.Clone(pod.Spec.Containers[0].VolumeMounts[:1]),
		})
	}
	for n, v := range untriedVolumes(c) {
		v.Name = "tried-" + strconv.Itoa(n) // the user's name may be taken in this Pod
		server := &pod.Spec.Containers[0]
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: v.Name, MountPath: "/" + v.Name, ReadOnly: true})
		pod.Spec.Volumes = append(pod.Spec.Volumes, v)
	}
	return pod
}

// untriedVolumes are the mounted volumes that the stable revision lacks, and that a second Pod can mount on any node.
func untriedVolumes(c *api.Cluster) []corev1.Volume {
	tried := mountedVolumes(&stableOf(c).Spec)
	return slices.DeleteFunc(mountedVolumes(&c.Spec), func(v corev1.Volume) bool {
		return v.NFS == nil && v.CSI == nil && v.Image == nil ||
			slices.ContainsFunc(tried, func(t corev1.Volume) bool { return equality.Semantic.DeepEqual(t.VolumeSource, v.VolumeSource) })
	})
}

func mountedVolumes(s *api.ClusterSpec) []corev1.Volume {
	mounts := slices.Clone(s.VolumeMounts)
	for n := range s.Sidecars {
		mounts = append(mounts, s.Sidecars[n].VolumeMounts...)
	}
	return slices.DeleteFunc(slices.Clone(s.Volumes), func(v corev1.Volume) bool {
		return !slices.ContainsFunc(mounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name })
	})
}

// stableOf is the Cluster with its stable revision, or c if that is unknown.
func stableOf(c *api.Cluster) *api.Cluster {
	if r := c.Status.Rollout; r != nil {
		if stable, ok := c.WithInputs(r.Stable); ok {
			return stable
		}
	}
	return c
}

// untriedSidecars are the containers of the sidecars whose image or security context the stable revision lacks.
func untriedSidecars(c *api.Cluster) []corev1.Container {
	tried := sidecarsOf(*stableOf(c))
	return slices.DeleteFunc(sidecarsOf(*c), func(s corev1.Container) bool {
		return slices.ContainsFunc(tried, func(t corev1.Container) bool {
			return s.Image == t.Image && s.ImagePullPolicy == t.ImagePullPolicy && equality.Semantic.DeepEqual(s.SecurityContext, t.SecurityContext)
		})
	})
}

func sidecarsOf(c api.Cluster) []corev1.Container {
	if len(c.Spec.Sidecars) == 0 {
		return nil
	}
	c.Status.Rollout = nil
	pod := objects.Pod(&c, c.Status.CurrentPrimary, objects.Options{})
	return slices.Concat(pod.Spec.InitContainers[1:], pod.Spec.Containers[1:])
}

// onlyKubeletKnows reports whether the spec changes how containers are pulled or created, which no dry run checks.
func onlyKubeletKnows(c *api.Cluster) bool {
	was, is := &stableOf(c).Spec, &c.Spec
	return was.ImagePullPolicy != is.ImagePullPolicy || !slices.Equal(was.ImagePullSecrets, is.ImagePullSecrets) ||
		!equality.Semantic.DeepEqual(was.PodSecurityContext, is.PodSecurityContext) ||
		!equality.Semantic.DeepEqual(was.SecurityContext, is.SecurityContext) || len(untriedSidecars(c)) > 0 || len(untriedVolumes(c)) > 0
}

// containersTried reports whether the trial has no objection to such a change. If it has, the state is set.
func (p *pass) containersTried() bool {
	if p.r.Version != "" || !onlyKubeletKnows(p.decided()) {
		return true
	}
	// A namespace or node without room for one more Pod can still replace one. The running servers have validated the
	// configuration, with the mounts that the trial lacks.
	inconclusive := []string{api.ReasonPodRefused, api.ReasonPodUnschedulable, api.ReasonForeignObject, api.ReasonConfigurationRefused}
	return p.Trial != nil && slices.Contains(inconclusive, p.Trial.Reason) || p.trialPassed("the changed containers")
}
