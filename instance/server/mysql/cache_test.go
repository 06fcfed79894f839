package mysql

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

const queryWait = 100 * time.Millisecond

func TestBlockedOrFailedQueryLeavesPreviousValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b Cached[int]
		calls, answers := 0, make(chan error, 1)
		expect := func(when string, value, wantCalls int, wait time.Duration) {
			t.Helper()
			began := time.Now()
			got := b.Get(t.Context(), CachePolicy{MaxAge: time.Minute, Wait: queryWait}, func(context.Context) (int, error) {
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
		b.Expire()
		expect("blocked", 1, 2, queryWait)
		expect("still blocked", 1, 2, 0)
		answers <- errors.New("lost connection")
		synctest.Wait()
		answers <- nil
		expect("retried after a failure", 3, 3, 0)
	})
}

func TestMinIntervalLimitsBlockedAndFailedQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Cached[int]
		queries, answers := 0, make(chan error, 1)
		expect := func(when string, interval time.Duration, value, wantQueries int, wait time.Duration) {
			t.Helper()
			began := time.Now()
			got := c.Get(t.Context(), CachePolicy{MinInterval: interval, Wait: queryWait}, func(context.Context) (int, error) {
				queries++
				return queries, <-answers
			})
			synctest.Wait()
			if took := time.Since(began); got != value || queries != wantQueries || took != wait {
				t.Errorf("%s: value %d after %d queries and %s", when, got, queries, took)
			}
		}
		answers <- nil
		expect("first", time.Minute, 1, 1, 0)
		expect("recent", time.Minute, 1, 1, 0)
		expect("blocked", 0, 1, 2, queryWait)
		expect("still blocked", 0, 1, 2, 0)
		answers <- errors.New("lost connection")
		synctest.Wait()
		expect("failed", time.Minute, 1, 2, 0)
		c.Clear()
		answers <- nil
		expect("cleared", time.Minute, 3, 3, 0)
	})
}
