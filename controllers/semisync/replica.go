package semisync

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// suspended reports whether the primary's source side is off because the Cluster follows a source, or has just been
// promoted and is not writable yet.
func (f Facts) suspended() bool {
	s := &f.Cluster.Status
	if s.FollowsSource() {
		return true
	}
	r, primary := s.Replica, f.Reports[s.CurrentPrimary]
	return r != nil && r.State == api.ReplicaPromoted && r.PromotedGeneration == s.CurrentPrimaryGeneration && !s.AcksBegan() &&
		(s.SemiSync == nil || s.SemiSync.Lapse == nil) && primary != nil && !primary.MySQL.Writable()
}

// whileSuspended promises no acknowledgements and records no lapse, because no client commits. It announces the count
// with which the primary becomes writable after a promotion.
func (f Facts) whileSuspended() Decision {
	c, ackers := f.Cluster, f.ackers()
	want, announced := f.configured(), c.Status.AcksRaise()
	if f.prefersAvailability() {
		available := count(ackers)
		if f.Unasked {
			available = max(available, announced.To)
		}
		want = min(want, max(available, 1))
	}
	status := &api.SemiSyncStatus{Configured: c.MinSyncReplicas(), Ackers: ackers}
	if want > 1 || c.MayGoAlone() && len(ackers) > 0 {
		status.Raise = new(f.announcement(want))
	}
	return Decision{Primary: c.Status.CurrentPrimary, Status: status, Condition: readOnlyCondition(api.ReasonFollowing)}
}

// stoppedWrites reports whether a demotion has made the primary read-only. The count stays until the demotion is
// complete, because an election still relies on it.
func (f Facts) stoppedWrites() bool {
	s := &f.Cluster.Status
	primary := f.Reports[s.CurrentPrimary]
	return s.ReadOnly() && primary != nil && !primary.MySQL.Writable()
}

func readOnlyCondition(reason string) metav1.Condition {
	return newCondition(metav1.ConditionTrue, reason, "a replica cluster has no commits to acknowledge; semi-sync starts when it is promoted")
}
