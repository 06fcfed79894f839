package store

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHangingTokenServiceDelaysOneRequestAndFailsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		c := newCredentialCache(func(ctx context.Context) (int, time.Time, error) {
			if calls++; calls == 2 {
				<-ctx.Done()
			}
			return calls, time.Now().Add(time.Hour), ctx.Err()
		})
		want := func(value int, delay time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			start := time.Now()
			if got, err := c.get(ctx); got != value || err != nil || time.Since(start) != delay {
				t.Errorf("token %d after %v, want %d after %v: %v", got, time.Since(start), value, delay, err)
			}
		}
		want(1, 0)
		<-time.After(time.Hour - renewBefore)
		go want(1, time.Second)
		synctest.Wait()
		want(1, 0)
		<-time.After(renewInterval)
		want(1, 0)
		<-time.After(time.Second)
		want(3, 0)
	})
}
