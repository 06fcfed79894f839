package election

import (
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Rank is an instance's position in failoverPolicy.preferredPrimary. Unlisted instances rank last, and the requested
// or recalled primary ranks first.
func Rank(view *plan.View, name string) int {
	if name == view.RequestedPrimary() || recalled(view, name) {
		return -1
	}
	list := Preferred(view)
	if n := slices.Index(list, name); n >= 0 {
		return n
	}
	return len(list)
}

// Preferred is failoverPolicy.preferredPrimary.
func Preferred(view *plan.View) []string {
	if view.Cluster.Spec.FailoverPolicy == nil {
		return nil
	}
	return view.Cluster.Spec.FailoverPolicy.PreferredPrimary
}

// tooFarBehind returns a reason if the loss exceeds maxTransactionsBehind, and "" otherwise.
func tooFarBehind(view *plan.View, missing uint64) string {
	f := view.Cluster.Spec.FailoverPolicy
	if f == nil || f.MaxTransactionsBehind == nil || missing <= uint64(max(*f.MaxTransactionsBehind, 0)) { // #nosec G115 -- not negative
		return ""
	}
	return fmt.Sprintf("is missing %d of the primary's last known transactions, more than maxTransactionsBehind (%d)", missing, *f.MaxTransactionsBehind)
}

// tooLate returns a reason if an instance that is missing transactions lagged by more than maxReplicationLag when the
// primary failed, and "" otherwise.
func tooLate(view *plan.View, i *snapshot.Instance) string {
	f := view.Cluster.Spec.FailoverPolicy
	if f == nil || f.MaxReplicationLag == nil {
		return ""
	}
	bound := f.MaxReplicationLag.Duration
	lag, known := health.LagAtFailure(view, i)
	if !known {
		return fmt.Sprintf("is missing transactions, and has no heartbeat to check its lag against maxReplicationLag (%s)", bound)
	}
	if lag <= bound {
		return ""
	}
	return fmt.Sprintf("is missing transactions and was %s behind the primary at the failure, more than maxReplicationLag (%s)", lag.Round(time.Second), bound)
}

// neverPromoted is why a replica in failoverPolicy.neverPromote is ineligible.
const neverPromoted = "is listed in failoverPolicy.neverPromote"

// listed reports whether failoverPolicy.neverPromote bars an instance. A listed primary keeps its role until a
// switchover.
func listed(view *plan.View, i *snapshot.Instance) bool {
	return view.Cluster.Spec.NeverPromotes(i.Name) && i.Name != view.Status.CurrentPrimary
}
