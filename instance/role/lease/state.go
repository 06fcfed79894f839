package lease

import (
	"math"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Never is an infinite wait.
const Never = time.Duration(math.MaxInt64)

// Record holds the fields of the Lease that decisions depend on.
type Record struct {
	// Version changes with each write of the object.
	Version string
	// Holder is the holder's identity (see api.LeaseHolder), or "" after a release.
	Holder string
	// TTL is the Lease's own duration. A value below Times.TTL is ignored.
	TTL time.Duration
	// Kept is true if the holder does not renew the lease, which then never expires. It passes only to the same
	// instance's next Pod, which has the same volume.
	Kept bool
}

// State is one instance manager's view of the lease and of its own actions on it.
type State struct {
	times Times
	me    string

	known  bool
	record Record
	since  time.Duration // when record's version was first seen

	holding     bool          // acquired by this process, and neither released nor lost
	acquired    time.Duration // end of the acquisition
	renewed     time.Duration // start of the last renewal, or acquisition, that succeeded
	tried       time.Duration // start of the last renewal
	failing     bool          // the last renewal failed
	vouched     time.Duration // start of the last unanimous round
	asked       time.Duration // start of the last round
	roundFailed bool          // the last round was not unanimous

	lost     Loss          // why this process lost the lease; cleared when self-fencing starts
	fencing  bool          // self-fencing has started and the server may still be writable
	fencedOf time.Duration // the value of Confirmed at the last self-fencing for a missed deadline
	killBy   time.Duration // when a server that is being fenced is killed
	fenced   bool          // the last self-fencing was for a missed deadline, and nothing was confirmed since
	fencedAt time.Duration // when that self-fencing started

	alone bool // no successor can exist

	skipped   bool          // a round that skips a peer began after the last renewal
	skippedAt time.Duration // start of the last such round

	grants grants

	promised   string // the holder whose lease this instance last confirmed
	promisedAt time.Duration
}

// Loss is why a lease was lost.
type Loss string

// The causes of a loss.
const (
	// LostToAnother means that the Lease names another holder.
	LostToAnother Loss = "another instance holds the primary lease"
	// LostGeneration means that a peer knows of a later generation with another primary.
	LostGeneration Loss = "another instance is the primary in a later generation"
)

// MissedDeadline is the reason for self-fencing when the lease was neither renewed nor confirmed in time.
const MissedDeadline = "the primary lease could not be renewed"

// New returns the initial state of the manager whose Pod has the identity me.
func New(me string, times Times) State { return State{times: times, me: me, fencedOf: -1} }

// Observe records the Lease as read at now. The caller must not pass an older version than the state has.
func (s State) Observe(now time.Duration, r Record) State {
	if s.known && r.Version == s.record.Version {
		return s
	}
	if s.known && r.Holder == "" && s.record.Holder != "" && s.record.Holder == s.promised {
		s.promised = ""
	}
	s.known, s.record, s.since = true, r, now
	if r.Holder != s.me {
		if s.holding {
			s.holding, s.lost = false, LostToAnother
		}
		s.fenced = false
	}
	return s
}

// Acquired records that the call begun at started has just acquired the lease. The caller must have checked MayAcquire
// against the version that the call was conditional on. A late success is then harmless: that version's holder had lost
// the lease, and could only have regained it by writing a new version.
func (s State) Acquired(started, now time.Duration) State {
	if !s.holding {
		s.acquired = now
	}
	s.holding, s.lost = true, ""
	s.renewed, s.vouched, s.failing, s.roundFailed = started, started, false, false
	s.tried, s.asked = started, started
	s.skipped = s.skipped && started < s.skippedAt
	s.fenced = false
	return s
}

// Renewed records that the renewal begun at started succeeded.
func (s State) Renewed(started time.Duration) State {
	if !s.holding {
		return s
	}
	s.renewed, s.tried = max(s.renewed, started), max(s.tried, started)
	s.failing, s.fenced = false, false
	s.skipped = s.skipped && started < s.skippedAt
	return s
}

// NotRenewed records that the renewal begun at started failed or has an unknown outcome.
func (s State) NotRenewed(started time.Duration) State {
	s.tried, s.failing = max(s.tried, started), true
	return s
}

// Releasing records that the lease is about to be released. The server must be known to take no writes. The lease is
// not held from here on, even if the call fails.
func (s State) Releasing() State {
	s.holding, s.lost, s.fencing = false, "", false
	return s.Wrote(0, protocol.GrantTerms{})
}

// Released records that the lease was released.
func (s State) Released() State {
	s.fenced = false
	return s.Releasing()
}

// Record returns the Lease as last seen, or false if it was never read.
func (s State) Record() (Record, bool) { return s.record, s.known }

// Mine reports whether the Lease names this Pod.
func (s State) Mine() bool { return s.known && s.record.Holder == s.me }

// Kept reports whether the Lease names this Pod and is held without renewals.
func (s State) Kept() bool { return s.Mine() && s.record.Kept }

// Holding reports whether this process acquired the lease, and has neither released it nor seen it lost.
func (s State) Holding() bool { return s.holding }

// AcquiredAt returns when the acquisition finished, or false if the lease is not held.
func (s State) AcquiredAt() (time.Duration, bool) { return s.acquired, s.holding }

// RenewedAt returns the start of the last successful renewal, or false if the lease is not held.
func (s State) RenewedAt() (time.Duration, bool) { return s.renewed, s.holding }

// Confirmed returns the start of the last successful renewal or unanimous round. All deadlines count from it.
func (s State) Confirmed() time.Duration { return max(s.renewed, s.vouched) }

// Vouched reports whether only peer confirmation keeps the lease valid.
func (s State) Vouched(now time.Duration) bool {
	return s.InForce(now) && now >= s.renewed+s.times.Fence
}

// InForce reports whether this process holds the lease and its server may be writable.
func (s State) InForce(now time.Duration) bool { return s.Remaining(now) > 0 }

// Remaining returns how long the lease stays valid without another confirmation, or 0 if it is not valid.
func (s State) Remaining(now time.Duration) time.Duration {
	if !s.holding || s.fencing || s.fencedOf == s.Confirmed() {
		return 0
	}
	if s.alone {
		return s.times.Fence
	}
	return max(0, s.Confirmed()+s.times.Fence-now)
}

// Fenced returns how long the server has been self-fenced for a missed deadline. It returns false if the server is not,
// or if the lease has passed to another instance.
func (s State) Fenced(now time.Duration) (time.Duration, bool) { return now - s.fencedAt, s.fenced }

// UntilExpiry returns how much longer another instance's lease must stay unchanged to expire. It returns 0 if the lease
// has expired, and Never if no other holder is known.
func (s State) UntilExpiry(now time.Duration) time.Duration {
	if !s.known || s.record.Holder == "" || s.record.Holder == s.me {
		return Never
	}
	if s.record.Kept {
		if api.HolderInstance(s.record.Holder) != api.HolderInstance(s.me) {
			return Never
		}
		return 0
	}
	return max(0, s.since+max(s.times.TTL, s.record.TTL)-now)
}

// UntilAcquirable returns how long this instance must wait before it may acquire the lease. It returns Never if the
// Lease has not been read.
func (s State) UntilAcquirable(now time.Duration) time.Duration {
	_, promised := s.Promised(now)
	switch {
	case !s.known:
		return Never
	case s.record.Holder == "" || s.record.Holder == s.me:
		return promised
	}
	return max(promised, s.UntilExpiry(now))
}

// MayAcquire reports whether this instance may acquire the lease now.
func (s State) MayAcquire(now time.Duration) bool { return s.UntilAcquirable(now) == 0 }

// fenceAt returns when the server must become read-only, unless the lease is confirmed first.
func (s State) fenceAt() time.Duration {
	if s.alone {
		return Never
	}
	return s.Confirmed() + s.times.Fence
}
