package election

import (
	"slices"

	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/instance/role"
)

// fencedWithoutHandoff reports whether fencing may hide acknowledged commits that the candidate lacks. A primary that can
// be rewound kills its server if commits are blocked. It then records no handoff, so a candidate can appear to lack
// nothing. The primary's manager must be reachable, because unfencing is the remedy.
func fencedWithoutHandoff(view *plan.View, e *Result, c *candidate) bool {
	if old := view.Primary(); !role.Rewindable(view.Cluster) || old == nil || old.Report == nil || handedOff(view) {
		return false
	}
	_, unreachable := splitAckers(view, e)
	fenced := view.Fenced(view.Status.CurrentPrimary) || slices.ContainsFunc(unreachable, view.Fenced)
	return fenced && len(unreachable) > 0 && mayLoseAcknowledged(view, e, c)
}

// handedOff reports whether the Lease's handoff is certainly the current primary's. An earlier one stays on the Lease.
func handedOff(view *plan.View) bool {
	handoff, t := view.Snapshot.Lease.Handoff, view.Snapshot.Timeline
	promoted, err := t.Parse(view.Status.PromotionGTIDExecuted)
	return handoff != nil && err == nil && !t.BySource(*handoff, view.Status.CurrentPrimaryServerUUID).Minus(promoted).IsEmpty()
}
