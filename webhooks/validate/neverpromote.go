package validate

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// neverPromote checks that failoverPolicy.neverPromote names instances of this Cluster, and leaves a failover candidate
// and enough semi-sync ackers.
func neverPromote(c *api.Cluster) field.ErrorList {
	f, path := c.Spec.FailoverPolicy, spec.Child("failoverPolicy", "neverPromote")
	if len(f.NeverPromote) == 0 {
		return nil
	}
	if c.UsesGroup() {
		return field.ErrorList{field.Forbidden(path, "a group elects its own primary from all members: remove it")}
	}
	var errs field.ErrorList
	others := c.Spec.Instances
	for n, name := range f.NeverPromote {
		switch ordinal, ok := c.InstanceOrdinal(name); {
		case !ok:
			errs = append(errs, field.Invalid(path.Index(n), name, "is not an instance name of this Cluster: use a name such as "+c.InstanceName(3)))
		case slices.Contains(f.NeverPromote[:n], name):
			errs = append(errs, field.Duplicate(path.Index(n), name))
		case slices.Contains(f.PreferredPrimary, name):
			errs = append(errs, field.Invalid(path.Index(n), name, "is also in failoverPolicy.preferredPrimary: remove it from one of them"))
		case ordinal == 1 && c.Status.CurrentPrimary == "":
			errs = append(errs, field.Invalid(path.Index(n), name, "is the first primary of a new Cluster: list another instance"))
		case stays(c, name):
			others--
		}
	}
	const remedy = "remove an entry, or raise spec.instances"
	switch {
	case others == c.Spec.Instances:
	case others < 2:
		errs = append(errs, field.Invalid(path, f.NeverPromote, "leaves no replica that can take over from the primary: "+remedy))
	case c.SemiSyncEnabled() && others-1 < c.Spec.MinSyncReplicas:
		errs = append(errs, field.Invalid(path, f.NeverPromote,
			fmt.Sprintf("leaves %d replicas to acknowledge commits, fewer than minSyncReplicas: %s", others-1, remedy)))
	}
	return errs
}

// stays reports whether a name is one of the spec.instances instances that the Cluster will have.
func stays(c *api.Cluster, name string) bool {
	ordinal, ok := c.InstanceOrdinal(name)
	if s := &c.Status; len(s.InstanceNames) > 0 && ordinal <= s.LatestGeneratedNode && !slices.Contains(s.InstanceNames, name) {
		return false // It was removed, and its name is not reused.
	}
	return ok && ordinal <= c.Spec.Instances || slices.Contains(c.Status.InstanceNames, name) && len(c.Status.InstanceNames) <= int(c.Spec.Instances)
}

// noSpareAcker warns if commits need every replica that failoverPolicy.neverPromote leaves.
func noSpareAcker(c *api.Cluster) string {
	ackers, needed := c.Spec.Instances-1, int32(1)
	for _, name := range c.Spec.FailoverPolicy.NeverPromote {
		if stays(c, name) {
			ackers--
		}
	}
	if !c.SemiSyncEnabled() || c.MayGoAlone() || ackers == c.Spec.Instances-1 {
		return ""
	}
	if c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired {
		needed = max(c.SyncReplicas(), 1)
	}
	const remedy = " is down or restarting, and after a failover until the old primary is back. Raise instances, or remove an entry"
	switch {
	case ackers > needed:
		return ""
	case ackers == 1:
		return "spec.failoverPolicy.neverPromote: leaves a single replica to acknowledge commits, so writes block while it" + remedy
	}
	return fmt.Sprintf("spec.failoverPolicy.neverPromote: leaves %d replicas that must all acknowledge each commit, so writes block while one%s", ackers, remedy)
}

// absentNeverPromote warns about an entry that names no instance, which is usually a typing error.
func absentNeverPromote(c *api.Cluster) string {
	for _, name := range c.Spec.FailoverPolicy.NeverPromote {
		ordinal, _ := c.InstanceOrdinal(name)
		planned := ordinal > c.Status.LatestGeneratedNode && ordinal-c.Status.LatestGeneratedNode <= c.Spec.Instances-int32(len(c.Status.InstanceNames)) // #nosec G115 -- a count of instances
		if !planned && !slices.Contains(c.Status.InstanceNames, name) {
			return fmt.Sprintf("spec.failoverPolicy.neverPromote: there is no instance %s, so the entry has no effect. Correct the name, or remove it", name)
		}
	}
	return ""
}
