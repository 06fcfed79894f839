package role

import api "cnmsql.co/operator/api/v1alpha1"

// FenceKillsBlocked reports whether a primary that self-fences kills mysqld if client commits are blocked on
// acknowledgements. Releasing them would commit them in InnoDB, and leave the instance diverged once it is replaced.
// After a kill they are only prepared, so a rewind can roll them back. cluster may be nil.
func FenceKillsBlocked(cluster *api.Cluster) bool {
	if !Rewindable(cluster) || cluster.Hibernated() || cluster.DeletionTimestamp != nil {
		return false
	}
	// A failover during a lapse is not lossless, so no rewind would follow.
	s := cluster.Status.SemiSync
	return s == nil || s.Lapse == nil || s.Lapse.Generation != cluster.Status.CurrentPrimaryGeneration
}

// DemoteKillsBlocked is FenceKillsBlocked for the step Demote. It is false if the instance stays the primary, as when the
// operator releases commits. It is also false in a switchover, whose target receives the released commits.
func DemoteKillsBlocked(f Facts, i Intent, cluster *api.Cluster) bool {
	t := i.pending()
	switch {
	case !FenceKillsBlocked(cluster):
		return false
	case i.CurrentPrimary != f.Instance, !f.Lease.held():
		return true
	case t != nil:
		return t.Kind != Switchover
	}
	return i.Fenced || f.Lease.Unwatched || f.StepDownDue && !cluster.RestartsInPlace(f.Instance)
}
