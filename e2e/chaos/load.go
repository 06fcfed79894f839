package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/e2e/internal/sysbench"
)

// The size of sysbench's load. The tables fit a small server's buffer pool.
const (
	loadThreads = 8
	loadTables  = 2
	loadRows    = 10000
)

// load is sysbench beside the ledger's clients. Without -sysbench it has no tables and never runs.
type load struct {
	client  sysbench.Client
	running *sysbench.Background
	totals  sysbench.Totals
}

func (r *runner) prepareLoad(ctx context.Context) (err error) {
	if !r.sysbench {
		return nil
	}
	if r.load.client, err = r.e.Sysbench(ctx, r.db, clusterName+"-rw", loadTables, loadRows); err != nil {
		return err
	}
	return r.load.client.Prepare(ctx)
}

// resumeLoad returns once sysbench commits, so that every round's first fault meets the load.
func (r *runner) resumeLoad(ctx context.Context) error {
	if !r.sysbench {
		return nil
	}
	l := sysbench.Load{Workload: sysbench.WriteOnly, Threads: loadThreads, Rate: r.rate}
	r.load.running = r.load.client.Start(ctx, l, r.clients.service.Acked)
	_, err := r.load.running.AwaitRate(ctx, 1, time.Minute)
	return err
}

// pause stops sysbench, and returns its counts since resumeLoad.
func (l *load) pause() sysbench.Totals {
	if l.running == nil {
		return sysbench.Totals{}
	}
	t := l.running.Stop()
	l.running = nil
	l.totals.Commits += t.Commits
	l.totals.Restarts += t.Restarts
	return t
}

func describeLoad(t sysbench.Totals) string {
	return fmt.Sprintf("sysbench committed %d transactions and was restarted %d times", t.Commits, t.Restarts)
}

// identicalLoad compares sysbench's tables on several servers. sysbench updates rows, so it must be paused.
func (r *runner) identicalLoad(ctx context.Context, servers []server) (err error) {
	for _, table := range r.load.client.TableNames() {
		err = errors.Join(err, awaitEqual(ctx, servers, table, checksumQuery(table, sysbench.Columns)))
	}
	return err
}
