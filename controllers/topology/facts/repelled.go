package facts

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// relaxesAntiAffinity reports whether the open rollout removes a required anti-affinity. The scheduler also obeys the rules
// of running Pods, so the removal helps a pending Pod only once those are recreated.
func relaxesAntiAffinity(c *api.Cluster, instance string) bool {
	if !c.Status.Rollout.Open() {
		return false
	}
	stable, known := c.WithInputs(c.Status.Rollout.Stable)
	if !known {
		return false
	}
	kept := requiredAntiAffinity(*c, instance)
	return slices.ContainsFunc(requiredAntiAffinity(*stable, instance), func(old corev1.PodAffinityTerm) bool {
		return !slices.ContainsFunc(kept, func(t corev1.PodAffinityTerm) bool { return equality.Semantic.DeepEqual(old, t) })
	})
}

func requiredAntiAffinity(c api.Cluster, instance string) []corev1.PodAffinityTerm {
	c.Status.Rollout = nil
	if a := objects.Pod(&c, instance, objects.Options{}).Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		return a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	}
	return nil
}
