package lease

import (
	"errors"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Times holds the lease's intervals and deadlines.
type Times struct {
	// TTL is how long other instances must see the lease unchanged before it expires.
	TTL time.Duration
	// Renew runs from the start of a successful renewal to the next renewal, and RenewRetry from the start of a failed
	// one. Call is the timeout of one call.
	Renew, RenewRetry, Call time.Duration
	// Fence is how long after the last confirmation the holder makes its server read-only. Kill is when it kills a
	// server that is still not read-only.
	Fence, Kill time.Duration
	// LostKill is how long a server may take to become read-only once another holder was seen.
	LostKill time.Duration
	// VouchFrom is how long after its last renewal the holder asks its peers to confirm the lease. VouchEvery runs from
	// the start of a unanimous round to the next round, and VouchRetry from the start of any other. VouchCall is the
	// timeout of a round.
	VouchFrom, VouchEvery, VouchRetry, VouchCall time.Duration
	// Promise is how long a peer that confirmed the lease does not acquire it.
	Promise time.Duration
	// ServePercent is the share of a grant's period for which the server serves.
	ServePercent int
	// Word is how long after a confirmation the holder must be assumed to rely on it. It covers the promise, plus the
	// time that the operator needs to query every instance for its GTID sets.
	Word time.Duration
}

// DefaultTimes returns the production values.
func DefaultTimes() Times {
	return Times{
		TTL:   api.PrimaryLeaseTTL,
		Renew: 5 * time.Second, RenewRetry: time.Second, Call: 3 * time.Second,
		Fence: 10 * time.Second, Kill: 13 * time.Second, LostKill: 3 * time.Second,
		VouchFrom: 8 * time.Second, VouchEvery: 5 * time.Second, VouchRetry: 500 * time.Millisecond, VouchCall: 1500 * time.Millisecond,
		Promise: api.PrimaryLeaseTTL, Word: api.PrimaryLeaseTTL + time.Second, ServePercent: 75,
	}
}

// Killed returns how long after SIGKILL a server counts as dead, even if the kernel has not reaped it. Self-fencing
// relies on the same margin.
func (t Times) Killed() time.Duration { return t.TTL - t.Kill }

// Check returns an error for each violated relation that safety or stability depends on.
func (t Times) Check() error {
	var errs []error
	for _, r := range []struct {
		holds bool
		what  string
	}{
		{0 < t.Renew && t.Renew < t.Fence, "a renewal is due before the fence"},
		{t.Call < t.Renew, "a call ends before the next is due"},
		{2*t.Renew <= t.Fence, "one lost renewal is no reason to fence"},
		{t.Fence < t.Kill && t.Kill < t.TTL, "a server is fenced, then killed, then the lease expires"},
		{t.Kill < t.Promise, "a promise outlasts what it was given for"},
		{t.Promise < t.Word, "no holder counts as stopped before the promise has ended"},
		{t.Renew < t.VouchFrom && t.VouchFrom+t.VouchCall < t.Fence, "a round of questions fits before the fence"},
		{t.VouchEvery+t.VouchCall < t.Fence, "the next round fits before the fence"},
		{25 < t.ServePercent && t.ServePercent < 100, "a server renews, then is paused, then its grant ends"},
		{t.RenewRetry > 0 && t.VouchRetry > 0 && t.LostKill > 0, "a pause is longer than nothing"},
	} {
		if !r.holds {
			errs = append(errs, errors.New("invalid lease timing, this rule is violated: "+r.what))
		}
	}
	return errors.Join(errs...)
}
