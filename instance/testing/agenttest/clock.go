package agenttest

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Clock is the time of the test's synctest bubble, plus the time for which the node was suspended.
type Clock struct {
	start time.Time
	slept atomic.Int64
}

// NewClock returns a Clock that started an hour ago.
func NewClock() *Clock { return &Clock{start: time.Now().Add(-time.Hour)} }

// Now implements clock.Clock.
func (c *Clock) Now() time.Duration {
	return time.Since(c.start) + time.Duration(c.slept.Load())
}

// Suspend simulates a suspended node: the clock advances, but no timer does.
func (c *Clock) Suspend(d time.Duration) { c.slept.Add(int64(d)) }

// Background runs the functions until the test ends.
func Background(t *testing.T, runs ...func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var group sync.WaitGroup
	for _, run := range runs {
		group.Go(func() {
			if err := run(ctx); err != nil {
				t.Errorf("a part has ended: %v", err)
			}
		})
	}
	t.Cleanup(func() {
		cancel()
		group.Wait()
	})
}
