package objects

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// affinity spreads the Cluster's Pods, and adds the user's rules.
func affinity(c *api.Cluster) *corev1.Affinity {
	a := &c.Spec.Affinity
	out := &corev1.Affinity{
		NodeAffinity:    a.NodeAffinity.DeepCopy(),
		PodAffinity:     a.AdditionalPodAffinity.DeepCopy(),
		PodAntiAffinity: a.AdditionalPodAntiAffinity.DeepCopy(),
	}
	if a.EnablePodAntiAffinity == nil || *a.EnablePodAntiAffinity {
		out.PodAntiAffinity = withAntiAffinity(c, out.PodAntiAffinity)
	}
	if out.NodeAffinity == nil && out.PodAffinity == nil && out.PodAntiAffinity == nil {
		return nil
	}
	return out
}

// withAntiAffinity puts the operator's terms before the user's.
func withAntiAffinity(c *api.Cluster, user *corev1.PodAntiAffinity) *corev1.PodAntiAffinity {
	if user == nil {
		user = &corev1.PodAntiAffinity{}
	}
	term := corev1.PodAffinityTerm{
		LabelSelector: &metav1.LabelSelector{MatchLabels: c.Selector()},
		TopologyKey:   c.Spec.Affinity.TopologyKey,
	}
	if term.TopologyKey != corev1.LabelTopologyZone {
		// Volumes are often zonal, so an instance stays in the zone where it was created.
		zone := term
		zone.TopologyKey = corev1.LabelTopologyZone
		prefer(user, 50, zone)
	}
	if c.Spec.Affinity.PodAntiAffinityType == api.AntiAffinityRequired {
		user.RequiredDuringSchedulingIgnoredDuringExecution = append(
			[]corev1.PodAffinityTerm{term}, user.RequiredDuringSchedulingIgnoredDuringExecution...)
		return user
	}
	prefer(user, 100, term)
	return user
}

func prefer(a *corev1.PodAntiAffinity, weight int32, term corev1.PodAffinityTerm) {
	a.PreferredDuringSchedulingIgnoredDuringExecution = append(
		[]corev1.WeightedPodAffinityTerm{{Weight: weight, PodAffinityTerm: term}}, a.PreferredDuringSchedulingIgnoredDuringExecution...)
}
