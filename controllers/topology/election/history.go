package election

import (
	"cmp"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// purgedCount returns how many transactions precede a running instance's oldest binary log. A fresh clone has the most.
// As the primary, it could not serve a change data capture client or an external replica that resumes before that.
func purgedCount(i *snapshot.Instance) uint64 { return i.Report.MySQL.Purged.Count() }

// CompareHistory is negative if the binary logs of a go back further than those of b. Both must be running.
func CompareHistory(a, b *snapshot.Instance) int { return cmp.Compare(purgedCount(a), purgedCount(b)) }

// BestCaughtUp is BestReplica for a filter that passes only replicas that have caught up. Under load these differ by a few
// transactions, depending on when they reported, so that difference yields to a longer binary log history.
func BestCaughtUp(view *plan.View, caughtUp func(*snapshot.Instance) bool) string {
	best := view.Instance(BestReplica(view, caughtUp))
	if best == nil {
		return ""
	}
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if mayTarget(view, i, caughtUp) && CompareHistory(i, best) < 0 && betterTarget(view, i, 0, best, 0) {
			best = i
		}
	}
	return best.Name
}
