package lease

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// SkippedBy returns the instances whose confirmation this instance does not need. Only the current primary skips any.
func SkippedBy(s *api.ClusterStatus, instance string) []string {
	if s.CurrentPrimary != instance {
		return nil
	}
	return s.SkippedPeers()
}

// Skipping records that a round begins which skips a peer.
func (s State) Skipping(now time.Duration) State {
	s.skipped, s.skippedAt = true, now
	return s
}

// MayReportPeers reports whether the holder may list its peers in a report. The operator then takes a listed peer's lack
// of a promise as proof that the holder has stopped. That is wrong while the holder is Overdue, or may rely on a round
// that skipped a peer, until a renewal supersedes it.
func (s State) MayReportPeers(now time.Duration) bool {
	return s.holding && !s.skipped && !s.Overdue(now)
}
