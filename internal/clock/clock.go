// Package clock provides the monotonic clock that lease deadlines use, stopwatches on it, and the waits of background
// loops: wake-up signals, cancellable sleeps and backoffs.
// It also bounds the wait for a process that shows progress only by its I/O.
package clock

import "time"

// Clock is a monotonic clock with an arbitrary origin.
type Clock interface {
	Now() time.Duration
}
