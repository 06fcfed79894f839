package facts

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestABlockedOrFailedRefreshLeavesThePreviousValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b background[int]
		calls, answers := 0, make(chan error, 1)
		expect := func(when string, value, wantCalls int, wait time.Duration) {
			t.Helper()
			began := time.Now()
			got := b.get(t.Context(), time.Minute, func(context.Context) (int, error) {
				calls++
				return calls, <-answers
			})
			synctest.Wait()
			if took := time.Since(began); got != value || calls != wantCalls || took != wait {
				t.Errorf("%s: value %d after %d queries and %s", when, got, calls, took)
			}
		}
		answers <- nil
		expect("first", 1, 1, 0)
		expect("cached", 1, 1, 0)
		b.forget()
		expect("blocked", 1, 2, refreshWait)
		expect("still blocked", 1, 2, 0)
		answers <- errors.New("lost connection")
		synctest.Wait()
		answers <- nil
		expect("retried after a failure", 3, 3, 0)
	})
}
