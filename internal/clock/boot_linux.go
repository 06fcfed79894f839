package clock

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Boot is CLOCK_BOOTTIME. It advances while the node is suspended and ignores changes to the wall clock.
type Boot struct{}

// Now returns the time since the node booted.
func (Boot) Now() time.Duration {
	var t unix.Timespec
	// The call cannot block. unix.ClockGettime would wake the Go runtime's monitor thread in case it does.
	if _, _, err := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&t)), 0); err != 0 {
		// The call fails only for an unknown clock, and every supported kernel has this one.
		panic("reading CLOCK_BOOTTIME: " + err.Error())
	}
	return time.Duration(t.Nano())
}
