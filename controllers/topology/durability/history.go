package durability

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// PrimaryHistory is everything that the failed primary is known to have executed: its set at promotion, its last
// recorded set, the handoff on its lease, and the Cluster's set at its last demotion or promotion.
func PrimaryHistory(view *plan.View) (known gtid.Set, problem string) {
	promoted, err := view.Snapshot.Timeline.Parse(view.Status.PromotionGTIDExecuted)
	if err != nil {
		return known, "status.promotionGTIDExecuted cannot be read: " + err.Error()
	}
	if view.Status.CurrentPrimaryServerUUID == "" {
		return known, "status.currentPrimaryServerUUID is not set, so the primary's own transactions cannot be identified"
	}
	last, err := view.Snapshot.Timeline.Parse(view.Status.GTIDExecutedByInstance[view.Status.CurrentPrimary])
	if err != nil {
		return known, fmt.Sprintf("status.gtidExecutedByInstance[%s] cannot be read: %s", view.Status.CurrentPrimary, err)
	}
	if lapsed(view) {
		// This set is more recent, and may have commits that no replica has.
		seen, err := view.Snapshot.Timeline.Parse(view.Status.SemiSync.Lapse.Executed)
		if err != nil {
			return known, "status.semiSync.lapse.executed cannot be read: " + err.Error()
		}
		last = last.Union(seen)
	}
	if l := reportedLapse(view); l != nil {
		last = last.Union(view.ParseOrEmpty(l.Executed))
	}
	if s := shutdown(view); s != nil {
		// A set that cannot be read holds the election back, like one that is not recorded yet.
		last = last.Union(view.ParseOrEmpty(s.Executed))
	}
	if handoff := view.Snapshot.Lease.Handoff; handoff != nil {
		// Only its own commits count: an earlier primary's handoff stays on the Lease.
		last = last.Union(view.Snapshot.Timeline.BySource(*handoff, view.Status.CurrentPrimaryServerUUID))
	}
	floor, err := view.Floor()
	if err != nil {
		return known, "status.replica.finalGTIDSet or promotedGTIDSet cannot be read: " + err.Error()
	}
	return promoted.Union(last).Union(floor), ""
}
