package election

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Bar is one eligibility check for a promotion without a handoff.
type Bar struct {
	// For the documentation: Verdict is how the reason begins, and Ends is what clears it.
	Verdict, Ends string
	// why returns the reason for an instance, or "" if it passes. The candidate is nil for all but lossChecks.
	why func(*plan.View, *snapshot.Instance, *candidate) string
}

// Bars are checked in order; the first that fails gives the verdict.
func Bars() []Bar {
	return slices.Concat(unreadChecks, errantChecks, roleChecks, noHandoffChecks, lossChecks)
}

// unreadChecks match an instance that was not read. Its transactions are unknown, so it may be a missing semi-sync acker.
var unreadChecks = []Bar{
	{"is unreachable", "the operator reaches its instance manager", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(i.Report == nil, "is unreachable")
	}},
	{"has not checked its data directory yet", "its container has just started; the check follows in a moment", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(i.Report.Provision.Unseen(), "has not checked its data directory yet")
	}},
	{"does not have its data yet", "it is cloned, which requires a primary", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(i.Report.Provision != nil, "does not have its data yet")
	}},
	{"is fenced", "[it is unfenced](../topics/fencing-and-reinit.md)", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(!i.Running() && view.Fenced(i.Name), "is fenced")
	}},
	{"could not be queried: its server is …", "its server runs; it restarts automatically", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(!i.Running(), "could not be queried: its server is "+string(i.Report.Server.State))
	}},
	{"is on the primary's side of a partition", "the other replicas reach it again", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(health.WithIsolatedPrimary(view, i), "is on the primary's side of a partition")
	}},
}

var errantChecks = []Bar{
	{"holds transactions that the primary did not have", "[accept a loss](../topics/failover.md#accept-a-loss) naming this instance, which keeps these transactions, or [re-clone it](../topics/fencing-and-reinit.md)", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		if !view.Diverged(i.Name) {
			return ""
		}
		return "holds transactions that the primary did not have: " + view.Divergence(i.Name).GTIDSet
	}},
	{"would reuse GTIDs that it has lost and that … holds", "the former primary comes back, you [accept a loss](../topics/failover.md#accept-a-loss) naming the instance that holds them, or you delete that instance's Pod and PVC", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return divergence.WouldReuseGTIDs(view, i)
	}},
}

// roleChecks apply to every kind of promotion, whatever the instance holds.
var roleChecks = []Bar{
	{"is fenced", "[it is unfenced](../topics/fencing-and-reinit.md)", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(view.Fenced(i.Name), "is fenced")
	}},
	{neverPromoted, "it is removed from that list", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(listed(view, i), neverPromoted)
	}},
	{"is being re-cloned", "it is [re-cloned](../topics/fencing-and-reinit.md), which requires a primary, or the request is withdrawn", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(view.Discarding(i.Name), "is being re-cloned")
	}},
	{"cannot write", "its volume has free space, or its disk works again", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(i.StorageProblem() != "", "cannot write: "+i.StorageProblem())
	}},
	{"has a missing or terminating Pod", "its Pod is recreated", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(i.Pod == nil || i.Stopping(), "has a missing or terminating Pod")
	}},
}

// noHandoffChecks apply when there is no handoff: after a failure, an accepted loss, or the loss of the status.
var noHandoffChecks = []Bar{
	{"is unreachable", "its server runs and has its data", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(!i.Running() || !i.Joined(), "is unreachable")
	}},
	{"has an applier that stopped with …", "the cause of the error is fixed; the applier is retried every 30 s", func(_ *plan.View, i *snapshot.Instance, _ *candidate) string {
		if r := i.Report.MySQL.Replication; r != nil && r.SQLErrno != 0 {
			return "has an applier that stopped with " + r.Fault().Brief()
		}
		return ""
	}},
	{unknownPeer, "the primary's lease is released, or it has expired and either a peer shows that the primary has stopped, or its Node is deleted", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		if !UnknownPeer(view, i.Name) || health.HolderNodeDeleted(view) || holderStopped(view) {
			return ""
		}
		node := health.HolderNode(view)
		return unknownPeer + when(node != "", " (if the primary's machine is off for good, run kubectl delete node "+node+")")
	}},
	{"cannot reach the API server", "it reaches the API server again", func(view *plan.View, i *snapshot.Instance, _ *candidate) string {
		return when(Partitioned(view, i), "cannot reach the API server")
	}},
	{"lacks …, which the primary created without the binary log", "the former primary comes back, or you [accept the loss of those tables](../topics/verify.md#unlogged-changes)", wouldLoseTables},
}

// lossChecks enforce the limits on what a failover may lose.
var lossChecks = []Bar{
	{"is missing … transactions from before the Cluster was demoted or promoted", "an instance comes back that has them, or you [accept a loss](../topics/failover.md#accept-a-loss)", belowFloor},
	{"is missing … transactions, more than maxTransactionsBehind", "an instance comes back that has them, or `failoverPolicy.maxTransactionsBehind` is raised", func(view *plan.View, _ *snapshot.Instance, c *candidate) string {
		return tooFarBehind(view, c.missing)
	}},
	{"is missing transactions and was … behind the primary, more than maxReplicationLag", "an instance comes back that has them, or `failoverPolicy.maxReplicationLag` is raised", func(view *plan.View, i *snapshot.Instance, c *candidate) string {
		if c.missing == 0 {
			return ""
		}
		return tooLate(view, i)
	}},
}

func when(so bool, why string) string {
	if so {
		return why
	}
	return ""
}

// firstFailure returns the reason of the first check in these lists that fails, or "".
func firstFailure(view *plan.View, i *snapshot.Instance, c *candidate, lists ...[]Bar) string {
	for _, checks := range lists {
		for _, b := range checks {
			if why := b.why(view, i, c); why != "" {
				return why
			}
		}
	}
	return ""
}

// Ineligible returns why an instance is ineligible for every kind of promotion, whatever it holds, or "".
func Ineligible(view *plan.View, i *snapshot.Instance) string {
	return firstFailure(view, i, nil, roleChecks)
}

// IneligibleWithoutHandoff adds the checks for a promotion without a handoff.
func IneligibleWithoutHandoff(view *plan.View, i *snapshot.Instance) string {
	return firstFailure(view, i, nil, roleChecks, noHandoffChecks)
}

// Preference is one criterion for ranking candidates.
type Preference struct {
	// Says is the text that the verdict shows for it.
	Says string
	// before is negative if the first candidate ranks first, and 0 on a tie.
	before func(a, b *candidate) int
}

// Preferences are applied in order; the first that breaks the tie decides.
var Preferences = []Preference{
	{"it holds more transactions", func(a, b *candidate) int {
		switch {
		case a.held.Equal(b.held):
			return 0
		case a.held.Contains(b.held):
			return -1
		}
		return 1
	}},
	{"it did not refuse the promotion", func(a, b *candidate) int { return falseFirst(a.refused, b.refused) }},
	{"enough acknowledging replicas reach it", func(a, b *candidate) int { return falseFirst(a.lacksAckers, b.lacksAckers) }},
	{fmt.Sprintf("it has at most %d s of relay log to apply", int(snapshot.ReturnTimeout.Seconds())), func(a, b *candidate) int {
		if min(a.preference, b.preference) < 0 {
			return 0 // the user requested one of them
		}
		return falseFirst(a.late, b.late)
	}},
	{"it runs the primary's server series", func(a, b *candidate) int {
		if min(a.preference, b.preference) < 0 {
			return 0 // the user requested one of them
		}
		return falseFirst(a.otherSeries, b.otherSeries)
	}},
	{"it is requested, recalled or preferred", func(a, b *candidate) int { return a.preference - b.preference }},
	{"its purged binary logs are archived", func(a, b *candidate) int { return falseFirst(a.unarchived, b.unarchived) }},
	{"it has less to apply", func(a, b *candidate) int { return cmp.Compare(a.backlog, b.backlog) }},
	{"its binary logs go back further", func(a, b *candidate) int { return cmp.Compare(a.purged, b.purged) }},
	{"it has the lower ordinal", func(a, b *candidate) int { return cmp.Compare(a.ordinal, b.ordinal) }},
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// precedes reports whether a candidate ranks before another, and by which criterion.
func (c *candidate) precedes(other *candidate) (before bool, why string) {
	for _, q := range Preferences {
		if n := q.before(c, other); n != 0 {
			return n < 0, q.Says
		}
	}
	return false, ""
}

// NoticeTimeout is how long an instance that reaches the API server may take to see a change of primary.
const NoticeTimeout = 10 * time.Second

// Partitioned reports whether an instance cannot reach the API server, and so cannot be promoted. Some time after a
// change of primary was decided, it has not seen the change, has let the lease that it acquired expire, or has not
// acquired a lease that is free for it.
func Partitioned(view *plan.View, i *snapshot.Instance) bool {
	t := view.Pending()
	if t == nil {
		return false
	}
	d := view.Snapshot.Now.Sub(t.StartedAt.Time)
	switch {
	case d < NoticeTimeout:
		return false
	case !knows(i, t), i.Pod != nil && view.Snapshot.Lease.Expired() && view.Snapshot.Lease.Holder == api.LeaseHolder(i.Name, i.Pod.UID):
		return true
	}
	// A target that refuses leaves the lease free on purpose, and may win the next election.
	free := !i.RefusesPromotion(t) && (t.Kind == api.TransitionFailover || HandedOver(view, t))
	// After confirming the old primary's lease, it must not acquire the lease for a while.
	return t.To == i.Name && free && view.Snapshot.Lease.Free() && min(d, view.Snapshot.Lease.Unchanged) >= NoticeTimeout+api.PrimaryLeaseTTL
}

// knows reports whether an instance has seen this change of primary. One without a report counts.
func knows(i *snapshot.Instance, t *api.PrimaryTransition) bool {
	return i.Report == nil || i.Report.Role.Attempt == t.Attempt
}

// unknownPeer is why an instance that the primary does not know is not promoted.
const unknownPeer = "was created after the last contact with the primary, or was down then; the primary can stay writable on lease confirmations from the peers it knows until it releases its lease"

// UnknownPeer reports whether the primary may not ask an instance to confirm its lease. The instance was down, or did not
// exist, when the primary is last known to have read the Cluster. That no longer matters once the lease is released.
func UnknownPeer(view *plan.View, name string) bool {
	return len(view.Status.PrimaryKnows) > 0 && view.Snapshot.Lease.Holder != "" && !slices.Contains(view.Status.PrimaryKnows, name)
}

// HandedOver reports whether the old primary has stopped writing and published its GTID set.
func HandedOver(view *plan.View, t *api.PrimaryTransition) bool {
	return view.Snapshot.Lease.HandoffAttempt == t.Attempt && view.Snapshot.Lease.Handoff != nil
}
