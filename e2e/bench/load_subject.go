package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// subject is a primary and its replicas under sysbench.
type subject struct {
	side   report.Side
	flavor framework.Flavor
	db     *framework.Database
	// open connects to the Service or an instance.
	open      func(host string) (*sql.DB, error)
	service   string
	instances []string
	primary   func(context.Context) (string, error)
	client    sysbench.Client
	// marker is the last number that was written to the table marker.
	marker int
}

// createMarker waits for the replicas, and creates the table that measures their lag.
func (s *subject) createMarker(ctx context.Context) error {
	db, err := s.open(s.service)
	if err != nil {
		return err
	}
	defer db.Close()
	err = framework.Await(ctx, "two semi-sync replicas behind "+s.service, time.Minute, func(ctx context.Context) (bool, string, error) {
		n, err := s.semiSyncStatus(ctx, db, "clients")
		return n == instances-1, fmt.Sprintf("%d replicas", n), err
	})
	if err != nil {
		return err
	}
	for _, statement := range []string{"CREATE TABLE IF NOT EXISTS marker (id INT PRIMARY KEY, n BIGINT NOT NULL)", "REPLACE INTO marker VALUES (1, 0)"} {
		err := framework.Await(ctx, "the table marker", time.Minute, func(ctx context.Context) (bool, string, error) {
			_, err := db.ExecContext(ctx, statement)
			return true, "", err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// prepare creates the tables, and warms the servers up.
func (s *subject) prepare(ctx context.Context) error {
	if err := s.createMarker(ctx); err != nil {
		return err
	}
	if err := s.client.Prepare(ctx); err != nil {
		return err
	}
	if _, err := s.client.Run(ctx, sysbench.Load{Workload: sysbench.WriteOnly, Threads: loadThreads}, 2); err != nil {
		return err
	}
	return s.drain(ctx)
}

func (s *subject) replicas(ctx context.Context) ([]string, error) {
	primary, err := s.primary(ctx)
	return slices.DeleteFunc(slices.Clone(s.instances), func(name string) bool { return name == primary }), err
}

// commitRate runs a workload at full speed, and then waits until the replicas have applied it.
func (s *subject) commitRate(ctx context.Context, workload report.Measure, seconds int) (report.Run, error) {
	return s.underLoad(ctx, func() (report.Run, error) {
		result, err := s.client.Run(ctx, sysbench.Load{Workload: string(workload), Threads: loadThreads}, seconds)
		return report.Run{Rate: result.Rate, P95: result.P95}, err
	})
}

// underLoad takes a measurement between two drains. It fails unless every commit waited for a replica.
func (s *subject) underLoad(ctx context.Context, measure func() (report.Run, error)) (report.Run, error) {
	if err := s.drain(ctx); err != nil {
		return report.Run{}, err
	}
	ackedBefore, unackedBefore, err := s.acknowledgements(ctx)
	if err != nil {
		return report.Run{}, err
	}
	r, err := withSteal(measure)
	ended := time.Now()
	// Also after a failure: the backlog would take CPU from the other side's run.
	if err := errors.Join(err, s.drain(ctx)); err != nil {
		return r, err
	}
	r.Drain = time.Since(ended)
	acked, unacked, err := s.acknowledgements(ctx)
	if err == nil && (acked <= ackedBefore || unacked != unackedBefore) {
		err = fmt.Errorf("semi-sync was not in effect: %d commits were acknowledged and %d were not", acked-ackedBefore, unacked-unackedBefore)
	}
	return r, err
}

func (s *subject) acknowledgements(ctx context.Context) (acked, unacked int, err error) {
	db, err := s.open(s.service)
	if err != nil {
		return 0, 0, err
	}
	defer db.Close()
	if acked, err = s.semiSyncStatus(ctx, db, "yes_tx"); err != nil {
		return 0, 0, err
	}
	unacked, err = s.semiSyncStatus(ctx, db, "no_tx")
	return acked, unacked, err
}

func (s *subject) semiSyncStatus(ctx context.Context, db *sql.DB, suffix string) (value int, err error) {
	name := "Rpl_semi_sync_" + s.flavor.Source + "_" + suffix
	if err := db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE '"+name+"'").Scan(new(string), &value); err != nil {
		return 0, fmt.Errorf("reading %s: %w", name, err)
	}
	return value, nil
}

// settingsQuery reads the variables that explain a difference between the sides. Each flavor has some of them.
const settingsQuery = `SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_buffer_pool_size', 'sync_binlog', 'sync_relay_log',
'binlog_format', 'log_slave_updates', 'innodb_flush_log_at_trx_commit', 'innodb_flush_method', 'innodb_io_capacity',
'innodb_redo_log_capacity', 'innodb_log_file_size', 'replica_parallel_workers', 'slave_parallel_threads',
'rpl_semi_sync_source_wait_point', 'rpl_semi_sync_master_wait_point', 'performance_schema')`

// variables runs a SHOW VARIABLES statement on a replica, and returns name=value for each row.
func (s *subject) variables(ctx context.Context, statement string) ([]string, error) {
	replicas, err := s.replicas(ctx)
	if err != nil {
		return nil, err
	}
	db, err := s.open(replicas[0])
	if err != nil {
		return nil, err
	}
	defer db.Close()
	rows, err := db.QueryContext(ctx, statement)
	if err != nil {
		return nil, fmt.Errorf("reading the settings of %s: %w", replicas[0], err)
	}
	defer rows.Close()
	var settings []string
	for rows.Next() {
		var name, value string
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		settings = append(settings, name+"="+value)
	}
	return settings, rows.Err()
}
