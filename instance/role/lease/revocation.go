package lease

import "time"

// MayTakeOver reports whether this instance may acquire a lease that has not expired. The caller knows that the holder
// of this version can commit nothing more. A promise still binds.
func (s State) MayTakeOver(now time.Duration, version string) bool {
	_, promised := s.Promised(now)
	return s.known && version != "" && s.record.Version == version && !s.record.Kept && promised == 0
}

// WithBlocked records whether the server's commits get no acknowledgements. Its replicas may then have revoked it, and
// its reads may be stale. So the holder renews at once, asks its peers if that is slow, and self-fences early if neither
// confirms the lease.
func (s State) WithBlocked(now time.Duration, blocked bool) State {
	if blocked && !s.blocked {
		s.blockedAt = now
	}
	s.blocked = blocked
	return s
}

// Blocked returns what WithBlocked last recorded.
func (s State) Blocked() bool { return s.blocked }

// doubtful reports whether commits are blocked and nothing has confirmed the lease since.
func (s State) doubtful() bool { return s.blocked && s.Confirmed() < s.blockedAt }

// fenceAt returns when the server must become read-only, unless the lease is confirmed first.
func (s State) fenceAt() time.Duration {
	if s.alone {
		return Never
	}
	at := s.Confirmed() + s.times.Fence
	if s.doubtful() {
		at = min(at, s.blockedAt+s.times.RenewRetry+s.times.VouchCall+s.times.VouchRetry)
	}
	return at
}

// Accepts reports whether a round confirms the lease. While commits are blocked, that needs peers that have read the
// Cluster: one that has not may have confirmed a revocation before it restarted.
func (s State) Accepts(v Verdict) bool { return v.Unanimous && (!s.blocked || !v.Uninformed) }
