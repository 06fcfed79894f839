package kube

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// OtherInstances is every other instance that the Cluster speaks of.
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
