package main

import (
	"context"
	"database/sql"
	"sync"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// While no write is acknowledged, one more is tried on a new connection every hedgeEvery. It may take hedgeWithin.
const (
	hedgeEvery  = 100 * time.Millisecond
	hedgeWithin = 2 * time.Second
)

// openHedge keeps the writer's timeouts out of the figure. A connection to a lost node hangs until its read timeout,
// and a new one until its connect timeout. With overlapping attempts, a gap ends at most hedgeEvery after the Service
// routes to a writable server.
func (a *application) openHedge(ctx context.Context, connect func(host string) (*sql.DB, error), host string, t *timeline) error {
	db, err := connect(host)
	if err != nil {
		return err
	}
	db.SetMaxIdleConns(0)
	a.pools = append(a.pools, db)
	a.done.Go(func() {
		hedge(ctx, a.ledger, func(ctx context.Context, key int64) error {
			_, err := db.ExecContext(ctx, a.insert(), key)
			return err
		}, func() { t.add("→ "+host, "acknowledged on a new connection") })
	})
	return nil
}

// hedge runs the attempts until ctx ends, and waits for them. It calls acknowledged after each success.
func hedge(ctx context.Context, ledger *framework.Ledger, write func(ctx context.Context, key int64) error, acknowledged func()) {
	var attempts sync.WaitGroup
	defer attempts.Wait()
	tick := time.NewTicker(hedgeEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if ledger.Acked(time.Now().Add(-hedgeEvery)) {
			continue
		}
		attempts.Go(func() {
			bounded, cancel := context.WithTimeout(ctx, hedgeWithin)
			defer cancel()
			key := ledger.Next()
			if err := write(bounded, key); err != nil {
				ledger.Failed(key, err)
				return
			}
			ledger.Acknowledged(key, time.Now())
			acknowledged()
		})
	}
}
