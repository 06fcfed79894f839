package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

func TestHangingConnectionsDoNotLengthenTheGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const outage = 3250 * time.Millisecond
		ledger, begin := framework.NewLedger(), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		hedge(ctx, ledger, func(ctx context.Context, _ int64) error {
			if time.Since(begin) < outage {
				<-ctx.Done()
			}
			return ctx.Err()
		}, func() {})
		if gap := ledger.Gap(begin, time.Now()); gap < outage || gap > outage+hedgeEvery {
			t.Errorf("an outage of %s was measured as %s", outage, gap)
		}
	})
}
