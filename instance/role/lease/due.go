package lease

import "time"

// Due lists the actions that are due.
type Due struct {
	// Renew and Vouch are calls to start. At most one of each runs at a time, and neither waits for the other.
	Renew, Vouch bool
	// Fence starts self-fencing, for the reason Why. Kill kills the server.
	Fence, Kill bool
	Why         string
	// Missed reports that the fence is due because the renewal deadline has passed, not because the lease was lost.
	Missed bool
	// Next is when the next action becomes due if nothing else happens, or Never.
	Next time.Duration
}

// Due returns the actions that are due and the time of the next check. An action stays due until the caller records its
// outcome with Renewed, NotRenewed, Agreed, Doubted, Displaced, FenceBegun or Harmless.
func (s State) Due(now time.Duration) Due {
	d := Due{Next: Never}
	at := func(moment time.Duration, due *bool) {
		if now >= moment {
			*due = true
		} else {
			d.Next = min(d.Next, moment)
		}
	}
	if s.fencing {
		at(s.killBy, &d.Kill)
	}
	if s.lost != "" {
		d.Fence, d.Why = true, string(s.lost)
	}
	if !s.holding {
		return d
	}
	at(s.RenewalAt(), &d.Renew)
	if s.fencedOf == s.Confirmed() {
		return d
	}
	at(s.fenceAt(), &d.Fence)
	if d.Fence {
		d.Why, d.Missed = MissedDeadline, true
		return d
	}
	at(s.VouchAt(), &d.Vouch)
	return d
}

// RenewalAt returns when the next renewal is due: Times.Renew after the last success or when the grants need one,
// and no sooner than Times.RenewRetry after the start of a failure. A call that timed out is therefore retried at once.
func (s State) RenewalAt() time.Duration {
	at := min(s.renewed+s.times.Renew, s.grants.renewalAt())
	if s.failing {
		at = max(at, s.tried+s.times.RenewRetry)
	}
	return at
}

// VouchAt returns when the peers are next asked to confirm the lease.
func (s State) VouchAt() time.Duration {
	at := s.renewed + s.times.VouchFrom
	if s.vouched > s.renewed {
		at = max(at, s.vouched+s.times.VouchEvery)
	}
	if s.roundFailed {
		at = max(at, s.asked+s.times.VouchRetry)
	}
	return at
}

// FenceBegun records that self-fencing has started.
func (s State) FenceBegun(now time.Duration) State {
	s.fencing, s.killBy = true, s.Confirmed()+s.times.Kill
	if s.lost != "" {
		// A paused server cannot be made read-only, and must not serve again.
		s.killBy = min(s.killBy, now+s.times.LostKill, s.PauseAt())
		s.lost, s.fenced = "", false
		return s
	}
	s.fencedOf = s.Confirmed()
	s.fenced, s.fencedAt = true, now
	return s
}

// Harmless records that, since self-fencing started, the server was killed or seen to be read-only or gone.
func (s State) Harmless() State {
	s.fencing = false
	return s
}

// KillBy returns when the watchdog must kill the server if the manager stalls. It returns false while the server cannot
// be writable, and Never while it is Alone.
func (s State) KillBy() (time.Duration, bool) {
	switch {
	case s.fencing:
		return s.killBy, true
	case s.Alone() && s.fencedOf != s.Confirmed():
		return Never, true
	case s.lost != "", s.holding && s.fencedOf != s.Confirmed():
		return s.Confirmed() + s.times.Kill, true
	}
	return 0, false
}
