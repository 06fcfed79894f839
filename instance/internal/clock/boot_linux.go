package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Boot is CLOCK_BOOTTIME. It advances while the node is suspended and ignores changes to the wall clock.
type Boot struct{}

// Now returns the time since the node booted.
func (Boot) Now() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		// The call fails only for an unknown clock, and every supported kernel has this one.
		panic("reading CLOCK_BOOTTIME: " + err.Error())
	}
	return time.Duration(t.Nano())
}
