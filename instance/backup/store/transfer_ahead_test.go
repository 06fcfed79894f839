package store

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAheadKeepsTheOrderAndItsWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const window, count = 4, 12
		var begun atomic.Int64
		var got []int
		started := time.Now()
		for n, err := range FetchAhead(t.Context(), window, Numbers(0, count), func(_ context.Context, n int) (int, error) {
			begun.Add(1)
			time.Sleep(time.Second - time.Duration(n%window)) // Later ones finish first.
			return n, nil
		}) {
			if synctest.Wait(); err != nil || int(begun.Load()) != min(n+window, count) {
				t.Errorf("at %d, %d have begun: %v", n, begun.Load(), err)
			}
			got = append(got, n)
		}
		if took := time.Since(started); len(got) != count || !slices.IsSorted(got) || took > count/window*time.Second {
			t.Errorf("got %v in %s", got, took)
		}
	})
}

func TestAheadEndsWithTheFirstErrorAndStopsTheRest(t *testing.T) {
	failure := errors.New("failure")
	for name, canceled := range map[string]bool{"a failed request": false, "a canceled context": true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			var results []error
			for _, err := range FetchAhead(ctx, 3, Numbers(0, 100), func(ctx context.Context, n int) (int, error) {
				if n == 1 && !canceled {
					return 0, failure
				}
				if n > 0 {
					<-ctx.Done()
				}
				return n, nil
			}) {
				if results = append(results, err); canceled {
					cancel(failure)
				}
			}
			if len(results) > 5 || results[0] != nil || !errors.Is(results[len(results)-1], failure) {
				t.Errorf("%s: got %v", name, results)
			}
		})
	}
}
