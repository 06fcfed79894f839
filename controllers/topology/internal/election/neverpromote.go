package election

import (
	"time"

	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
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

// reachableExcluded returns the excluded replicas whose data was read.
func reachableExcluded(view *plan.View) []string {
	return view.Names(func(i *snapshot.Instance) bool { return view.Status.Excluded(i.Name) && answers(i) })
}

// excludedExpected is how much longer an election that may lose an acknowledged commit waits for an excluded replica,
// which may show that loss. It never gets the longer wait of a full outage, because it acknowledged nothing.
func excludedExpected(view *plan.View, c *candidate, bound time.Duration) time.Duration {
	if !c.unread || !view.Status.Excluded(c.name) || view.Fenced(c.name) || view.Diverged(c.name) {
		return 0
	}
	return min(view.Instance(c.name).ExpectedBack(snapshot.ReturnTimeout), waitLeft(view, bound)-(bound-snapshot.ReturnTimeout))
}
