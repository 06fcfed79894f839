package main

import (
	"context"
	"fmt"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
)

// durableKind is plain MariaDB with a Cluster's guarantees. The server cannot flush its relay log on a timer, as the
// instance manager does every 100 ms. 1,000 events take that long at 700 of sysbench's commits a second.
func durableKind(f framework.Flavor) kind {
	return kind{name: "durable", options: func(n int) []string {
		return append(defaultsKind(f).options(n), "--sync-binlog=1", "--binlog-format=ROW", "--log-slave-updates",
			"--rpl-semi-sync-master-wait-point=AFTER_SYNC", "--gtid-strict-mode", "--sync-relay-log=1000")
	}}
}

// durableSides are the same servers with their default applier, and with as many workers as the Cluster has. Replicas
// that fall behind postpone their work until after the run, which leaves the shared cores to the primary.
func (l *loadBench) durableSides() []rateSide {
	if l.durable == nil {
		return nil
	}
	return []rateSide{
		{l.durable, report.PlainDurable, func(ctx context.Context) error { return l.setDurableWorkers(ctx, 0) }},
		{l.durable, report.PlainParallel, l.matchWorkers},
	}
}

func (l *loadBench) matchWorkers(ctx context.Context) error {
	db, err := l.ours.open(l.ours.service)
	if err != nil {
		return err
	}
	defer db.Close()
	workers, err := query[int](ctx, db, "SELECT @@GLOBAL.slave_parallel_threads")
	if err != nil {
		return err
	}
	return l.setDurableWorkers(ctx, workers)
}

func (l *loadBench) setDurableWorkers(ctx context.Context, workers int) error {
	p := l.durableAdmin
	for _, name := range p.names[1:] {
		if err := p.exec(ctx, name, "STOP REPLICA", fmt.Sprintf("SET GLOBAL slave_parallel_threads = %d", workers), "START REPLICA"); err != nil {
			return err
		}
	}
	return nil
}
