package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/e2e/chaos/judge"
	"cnmsql.co/operator/e2e/framework"
)

// The clients' pauses and timeouts.
const (
	writeEvery = 20 * time.Millisecond
	retryAfter = 25 * time.Millisecond
	slowEvery  = 100 * time.Millisecond
	// probeTimeout is short, so that a hung server is retried continuously.
	probeTimeout = 2 * time.Second
	// connections is how many clients write through the Service; probes how many to each instance.
	connections = 4
	probes      = 2
)

// Tables of the two kinds of clients.
const (
	serviceTable = "through_service"
	directTable  = "direct"
)

// clients write continuously: applications through the rw Service, and probes to every instance directly. Both record
// their acknowledged writes; probes also record which instance acknowledged.
type clients struct {
	service, direct *framework.Ledger
	// ledgers has the ledger of every table.
	ledgers  map[string]*framework.Ledger
	sidecars []*sidecar
	// apps are the five kinds of applications, if the run has them.
	apps      []*app
	registers registers
	gate      gate
	// slow makes the ledger's writers leave CPU time to the applications.
	slow atomic.Bool

	mu     sync.Mutex
	writes []judge.Write

	pools  []*sql.DB
	cancel context.CancelFunc
	all    sync.WaitGroup
}

// startClients creates the tables and starts writing. Clients use the Pod IPs from the history and the Service's IP, so
// that DNS faults do not affect them. A probe connects from its instance's node, so that it also reaches a partitioned
// instance.
func startClients(ctx context.Context, db *framework.Database, service string, instances []string, where func(instance string) (node string), sidecars []*sidecar) (*clients, error) {
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	c := &clients{service: framework.NewLedger(), direct: framework.NewLedger(), sidecars: sidecars, cancel: cancel}
	c.ledgers = map[string]*framework.Ledger{serviceTable: c.service, directTable: c.direct}
	pool, err := db.Open(service)
	if err != nil {
		cancel()
		return nil, err
	}
	defer func() { _ = pool.Close() }()
	for _, table := range []string{serviceTable, directTable} {
		err := framework.Await(ctx, "the table "+table, time.Minute, func(ctx context.Context) (bool, string, error) {
			_, err := pool.ExecContext(ctx, ledgerSchema(table))
			return err == nil, "", err
		})
		if err != nil {
			cancel()
			return nil, err
		}
	}
	patient, quick := *db, *db
	quick.Patience, quick.From = probeTimeout, where
	for range connections {
		err = c.start(running, &patient, service, func(key int64) string {
			return fmt.Sprintf("INSERT INTO %s (id, server) VALUES (%d, @@hostname)", serviceTable, key)
		}, c.service, nil)
		if err != nil {
			break
		}
	}
	for _, instance := range instances {
		for range probes {
			if err == nil {
				err = c.start(running, &quick, instance, func(key int64) string {
					// Another instance may have that address by now. Then nothing is written.
					return fmt.Sprintf("INSERT INTO %s (id, server) SELECT %d, @@hostname FROM DUAL WHERE @@hostname = '%s'", directTable, key, instance)
				}, c.direct, func(sent, acked time.Time) { c.wrote(judge.Write{Instance: instance, Sent: sent, Acked: acked}) })
			}
		}
	}
	if err == nil && len(sidecars) > 0 {
		err = c.startProxied(running, db, service, pool)
	}
	if err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

func ledgerSchema(table string) string {
	return "CREATE TABLE IF NOT EXISTS " + table +
		" (id BIGINT PRIMARY KEY, server VARCHAR(64) NOT NULL, written TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6))"
}

// start begins one connection's writing. db.From tells the gate which node it is on.
func (c *clients) start(ctx context.Context, db *framework.Database, host string, insert func(key int64) string, l *framework.Ledger, told func(sent, acked time.Time)) error {
	pool, err := db.Open(host)
	if err != nil {
		return err
	}
	pool.SetMaxOpenConns(1)
	c.pools = append(c.pools, pool)
	c.all.Go(func() {
		for ctx.Err() == nil {
			w, wait := writer{}, writeEvery
			if db.From != nil {
				w.node = db.From(host)
			}
			c.gate.pass(w, func() {
				key, sent := l.Next(), time.Now()
				if err := write(ctx, pool, insert(key)); err != nil {
					l.Failed(key, err)
					wait = retryAfter
					if errors.Is(err, framework.ErrProxyDown) {
						wait = time.Second // each attempt searches all processes
					}
					return
				}
				acked := time.Now()
				l.Acknowledged(key, acked)
				if told != nil {
					told(sent, acked)
				}
			})
			if c.slow.Load() {
				wait = max(wait, slowEvery)
			}
			pause(ctx, wait)
		}
	})
	return nil
}

// executor is a pool, or one of its connections.
type executor interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// write succeeds if the server reports one inserted row.
func write(ctx context.Context, pool executor, insert string) error {
	result, err := pool.ExecContext(ctx, insert)
	if err != nil {
		return err
	}
	n, err := result.RowsAffected()
	if err == nil && n != 1 {
		err = fmt.Errorf("%d rows were stored", n)
	}
	return err
}

func (c *clients) wrote(w judge.Write) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.writes = append(c.writes, w)
}

// written are copies of the probes' acknowledged writes.
func (c *clients) written() []judge.Write {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]judge.Write(nil), c.writes...)
}

// stop ends the writing and waits for the last answers.
func (c *clients) stop() {
	c.cancel()
	c.all.Wait()
	for _, pool := range c.pools {
		_ = pool.Close()
	}
	c.pools = nil
}
