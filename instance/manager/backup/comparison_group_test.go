package backup

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheWaitForTheLockCountsTowardsTheBlockLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, blocked := time.Now(), time.Duration(0)
		slowLock := func(context.Context) (func(), error) {
			<-time.After(time.Second)
			return func() { blocked = time.Since(start) }, nil
		}
		err := whileLocked(t.Context(), blockLimit, slowLock, func(ctx context.Context) error { <-ctx.Done(); return nil })
		if err != nil || blocked != blockLimit {
			t.Errorf("commits were blocked for %s: %v", blocked, err)
		}
	})
}
