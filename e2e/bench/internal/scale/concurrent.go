package scale

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// background runs work until stop is called, also after ctx has ended. stop returns the work's error.
func background(ctx context.Context, work func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() { done <- work(ctx) }()
	return sync.OnceValue(func() error { cancel(); return <-done })
}

// inParallel calls do for 0 to count-1 with some workers. A worker stops at its first error.
func inParallel(workers, count int, do func(n int) error) error { //nolint:unparam // the callers are equal by chance
	var next atomic.Int64
	var all sync.WaitGroup
	errs := make([]error, workers)
	for w := range workers {
		all.Go(func() {
			for errs[w] == nil {
				n := int(next.Add(1)) - 1
				if n >= count {
					return
				}
				errs[w] = do(n)
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
}

// every calls do once a period, until it fails or ctx ends.
func every(ctx context.Context, period time.Duration, do func() error) error {
	for tick := time.Tick(period); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
		}
		if err := do(); err != nil {
			return err
		}
	}
}

// pass lets a measurement's time pass.
func pass(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
