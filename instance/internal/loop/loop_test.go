package loop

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

	"cnmsql.co/operator/instance/internal/testing/agenttest"
	"cnmsql.co/operator/instance/pace"
)

// start runs a Loop whose every decision is this step.
func start(t *testing.T, step Step) *Loop {
	l := New(func(context.Context) iter.Seq2[Step, error] {
		return func(yield func(Step, error) bool) {
			for yield(step, nil) {
				continue
			}
		}
	}, agenttest.NewClock(), logr.Discard())
	agenttest.Background(t, l.Run)
	synctest.Wait()
	return l
}

func TestRetryPausesDoubleUpToTheLimit(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		first time.Duration
	}{
		"a failed step":    {errors.New("failed"), pace.FirstRepeat},
		"a stale decision": {fmt.Errorf("%w: changed", ErrStale), time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tries := make(chan time.Time, 100)
				start(t, Step{Run: func(context.Context) error { tries <- time.Now(); return c.err }})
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

func TestAPassIsBoundedAndLockBlocksTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var done atomic.Int64
		l := start(t, Step{Run: func(context.Context) error { return nil }, Done: func() { done.Add(1) }})
		if err := l.Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.Wake()
		synctest.Wait()
		if n := done.Load(); n != pace.MaxSteps {
			t.Fatalf("%d steps, want one pass of %d", n, pace.MaxSteps)
		}
		l.Unlock()
		synctest.Wait()
		if n := done.Load(); n != 2*pace.MaxSteps {
			t.Fatalf("%d steps after Unlock, want two passes of %d", n, pace.MaxSteps)
		}
	})
}
