package clock

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// This file bounds the wait for a process whose only sign of progress is its I/O, as in InnoDB's recovery.

// A working process moves more than minBytes and minRate bytes per second. A hung server's timers and logs do not.
const (
	minBytes = 1 << 20
	minRate  = 256 << 10
)

// WithIdleLimit returns a context that ends after the first period of spec.maxStartDelay, given as limit, in which a
// process did not work. If its I/O cannot be read, that is the first period.
func WithIdleLimit(ctx context.Context, limit time.Duration, pid func() int) (context.Context, context.CancelFunc) {
	return watch(ctx, limit, func() float64 { return transferred(pid()) })
}

func watch(ctx context.Context, limit time.Duration, bytes func() float64) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for before := 0.0; Sleep(ctx, limit); {
			now := bytes()
			if now-before < max(minBytes, minRate*limit.Seconds()) {
				cancel(fmt.Errorf("timed out after %s (spec.maxStartDelay) without progress", limit))
			}
			before = now
		}
	}()
	return ctx, func() { cancel(nil) }
}

// transferred returns the bytes that a process has read and written, or 0. Asynchronous I/O counts only as disk I/O, and
// some kernels count only system calls.
func transferred(pid int) float64 {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}
	counters, _ := process.IO() // zero after an error
	return float64(max(counters.ReadBytes+counters.WriteBytes, counters.RChar+counters.WChar))
}
