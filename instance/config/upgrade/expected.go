package upgrade

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Expected reports whether a Cluster means an instance to run the series of a server: the primary already runs it, a
// rollout that has checked it has reached the instance, or updates are manual and the spec names it.
func Expected(c *api.Cluster, instance string, server flavor.Server) bool {
	if c == nil {
		return false
	}
	same := func(other flavor.Server, err error) bool {
		return err == nil && other.Version.ClonesFrom(server.Version)
	}
	r := c.Status.Rollout
	switch {
	case same(flavor.Detect(c.Status.ServerVersion)):
		return true
	case r != nil && slices.Contains(r.Instances, instance) && same(flavor.Detect(r.Version)):
		return true
	case c.UpdateStrategy() != api.UpdateManual:
		return false
	case c.Spec.ImageCatalogRef != nil:
		return same(flavor.ForSeries(server.Dialect().Flavor, c.Spec.ImageCatalogRef.Series))
	}
	return same(flavor.ForImage(c.Spec.ImageName))
}
