package kube

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// OtherInstances returns the sorted names of all instances in the Cluster's status except this one.
func OtherInstances(c *api.Cluster, instance string) []string {
	names := slices.Clone(c.Status.InstanceNames)
	names = append(names, c.Status.CurrentPrimary)
	if t := c.Status.PrimaryTransition; t != nil {
		names = append(names, t.From, t.To)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return slices.DeleteFunc(names, func(n string) bool { return n == "" || n == instance })
}
