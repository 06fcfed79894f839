package lease

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// OnlyInstance reports whether a status shows that no successor of this instance can exist. An instance that is added
// later is not elected until the holder has reported it as a peer (status.primaryKnows), and the holder's next Pod needs
// its volume lock. So the answer stays true, however old the status is, until the holder reports a peer.
func OnlyInstance(s *api.ClusterStatus, instance string) bool {
	return s.CurrentPrimary == instance && s.PrimaryTransition == nil &&
		slices.Equal(s.InstanceNames, []string{instance}) && slices.Contains(s.PrimaryKnows, instance)
}

// WithAlone records whether the holder is the OnlyInstance and has found no other peer. Such a holder has no deadline.
// The caller must record false, and pass KillBy to the watchdog, before it reports a peer. The deadlines then count from
// the last confirmation again, so they may have passed.
func (s State) WithAlone(alone bool) State {
	s.alone = alone
	return s
}

// Alone reports whether this process holds the lease and no successor can exist.
func (s State) Alone() bool { return s.holding && s.alone }

// Overdue reports whether the server should already have been killed. Its peers must not be reported then, because one
// of them could be elected at once.
func (s State) Overdue(now time.Duration) bool {
	by, armed := s.KillBy()
	return armed && now >= by
}
