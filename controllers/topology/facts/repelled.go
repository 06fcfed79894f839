package facts

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// relaxesAntiAffinity reports whether the stable revision requires an anti-affinity, and the spec requires none. The
// scheduler also obeys the rules of running Pods, so that helps a pending Pod only once those are recreated. While any rule
// remains, the pending Pod could take the node of a recreated one, and keep it from its local volume.
func relaxesAntiAffinity(c *api.Cluster, instance string) bool {
	if c.Status.Rollout == nil {
		return false
	}
	stable, known := c.WithInputs(c.Status.Rollout.Stable)
	return known && requiresAntiAffinity(*stable, instance) && !requiresAntiAffinity(*c, instance)
}

func requiresAntiAffinity(c api.Cluster, instance string) bool {
	c.Status.Rollout = nil
	a := objects.Pod(&c, instance, objects.Options{}).Spec.Affinity
	return a != nil && a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
}
