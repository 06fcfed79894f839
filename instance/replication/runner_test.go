package replication

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol/pace"
)

// startRunner starts a runner that gets this task at every decision.
func startRunner(t *testing.T, step task) *runner {
	r := newRunner(func(context.Context) iter.Seq2[task, error] {
		return func(yield func(task, error) bool) {
			for yield(step, nil) {
				continue
			}
		}
	}, agenttest.NewClock(), logr.Discard())
	agenttest.Background(t, r.Run)
	synctest.Wait()
	return r
}

func TestRetryPausesDoubleUpToTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		first time.Duration
	}{
		"a failed step":    {errors.New("failed"), pace.FirstRepeat},
		"a stale decision": {fmt.Errorf("%w: changed", errStale), time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tries := make(chan time.Time, 100)
				startRunner(t, task{Run: func(context.Context) error { tries <- time.Now(); return c.err }})
				last, want := <-tries, c.first
				for range 20 {
					at := <-tries
					if got := at.Sub(last); got != want {
						t.Fatalf("paused %s, want %s", got, want)
					}
					last, want = at, min(2*want, pace.LastRepeat)
				}
			})
		})
	}
}

func TestPassIsBoundedAndLockBlocksTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Int64
		r := startRunner(t, task{Run: func(context.Context) error { return nil }, Done: func() { done.Add(1) }})
		if err := r.Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.Wake()
		synctest.Wait()
		if n := done.Load(); n != pace.MaxSteps {
			t.Fatalf("%d steps, want one pass of %d", n, pace.MaxSteps)
		}
		r.Unlock()
		synctest.Wait()
		if n := done.Load(); n != 2*pace.MaxSteps {
			t.Fatalf("%d steps after Unlock, want two passes of %d", n, pace.MaxSteps)
		}
	})
}
