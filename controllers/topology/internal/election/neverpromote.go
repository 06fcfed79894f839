package election

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
)

// neverPromoted is why a replica in failoverPolicy.neverPromote is ineligible.
const neverPromoted = "is listed in failoverPolicy.neverPromote"

// listed reports whether failoverPolicy.neverPromote bars an instance. A listed primary keeps its role until a
// switchover.
func listed(view *plan.View, i *snapshot.Instance) bool {
	return view.Cluster.Spec.NeverPromotes(i.Name) && i.Name != view.Status.CurrentPrimary
}

// disregarded reports whether a winner may lack what an instance holds, because it is excluded. Required
// durability allows that only if every commit has waited for an acknowledgement. Otherwise clients may have seen those
// transactions succeed, even if no lapse is recorded yet.
func disregarded(view *plan.View, name string) bool {
	return view.Status.Excluded(name) && (!view.SemiSync() || !durabilityRequired(view) || health.AckDoubt(view) == "")
}

// confirmedOnExcluded returns what the excluded replicas hold if clients may have seen it succeed without any
// acknowledgement. A winner that lacks these transactions loses them.
func confirmedOnExcluded(view *plan.View) gtid.Set {
	var held gtid.Set
	if health.AckDoubt(view) == "" {
		return held
	}
	for _, entry := range view.Status.NeverPromote {
		if i := view.Instance(entry.Instance); entry.State == api.NonAckerExcluded && i.Running() && i.Joined() {
			held = held.Union(view.Comparable(i).Minus(view.Errant(i.Name)))
		}
	}
	return held
}
