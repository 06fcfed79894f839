package role

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// timeoutMargin is how late a server may be in ending a wait that has timed out.
const timeoutMargin = 15 * time.Second

// TimeoutWatch derives the shortest semi-sync timeout that a commit may be waiting under. A commit keeps the timeout
// with which its wait began, so a raised timeout is in force only once the commits that waited then have finished.
// When one of them times out, all later commits return without an acknowledgement too. The zero value is ready for use.
type TimeoutWatch struct {
	// shortest is the timeout in force, and raised the server's setting if that is longer. Both are in milliseconds.
	shortest, raised int64
	// between is the longest setting between those two.
	between int64
	// until is the value of SemiSync.Done at which the commits from before the raise have finished. drained is true if
	// the last state showed that they had.
	until   uint64
	drained bool
	// expires is when every wait under the shortest timeout has ended; 0 if that is not known yet.
	expires time.Duration
}

// Observe returns the watch after the server was read as s. It needs the states in the order of the reads, including one
// between any two changes of the timeout.
func (w TimeoutWatch) Observe(s protocol.SemiSync) TimeoutWatch {
	switch {
	case w.shortest == 0 || s.TimeoutMillis <= w.shortest || !s.SourceEnabled:
		return TimeoutWatch{shortest: s.TimeoutMillis}
	case s.TimeoutMillis != w.raised:
		w.between, w.expires = max(w.between, w.raised), 0
		w.raised, w.until = s.TimeoutMillis, s.Done+uint64(max(s.Waiting, 0)) // #nosec G115 -- not negative
	case w.drained:
		// The counters are not read at one instant, so only this later state is sure to show if a commit timed out.
		return TimeoutWatch{shortest: s.TimeoutMillis}
	}
	w.drained = s.Waiting == 0 || s.Done >= w.until
	return w
}

// At returns the watch if the last observed state was read at now, a monotonic time. A commit that still waits long after
// the raise began its wait under a longer timeout.
func (w TimeoutWatch) At(now time.Duration) TimeoutWatch {
	switch {
	case w.raised == 0:
	case w.expires == 0:
		w.expires = now + time.Duration(max(w.shortest, w.between))*time.Millisecond + timeoutMargin
	case now >= w.expires:
		w.drained = true
	}
	return w
}

// InForce returns m with the timeout that is in force in place of the server's setting. m may be nil.
func (w TimeoutWatch) InForce(m *protocol.MySQL) *protocol.MySQL {
	if m == nil || w.shortest == 0 || m.SemiSync.TimeoutMillis <= w.shortest {
		return m
	}
	out := *m
	out.SemiSync.TimeoutMillis = w.shortest
	return &out
}
