package framework

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// The writer's intervals: between writes, before a retry, and between writes once it has run for a while. Most
// disruptions are over by then, and several fast writers would use up a small machine.
const (
	writeEvery = 10 * time.Millisecond
	retryAfter = 10 * time.Millisecond
	eager      = 10 * time.Second
	calmEvery  = 50 * time.Millisecond
)

// Writer is an application that inserts one row at a time through the rw Service until it is stopped. It reconnects
// when necessary.
type Writer struct {
	Ledger *Ledger
	table  string
	retry  time.Duration
	cancel context.CancelFunc
	done   sync.WaitGroup
	// writing is read-locked while a write is in flight.
	writing sync.RWMutex

	mu    sync.Mutex
	turns []string
}

// StartWriter recreates the table and starts writing. It returns after the first acknowledged write.
func (d *Database) StartWriter(ctx context.Context, table string) (*Writer, error) {
	return d.StartWriterOn(ctx, table, d.cluster.Name+"-rw")
}

// StartWriterOn is StartWriter for an application that keeps trying to write to every host, whether or not it exists
// yet. The first host must be writable.
func (d *Database) StartWriterOn(ctx context.Context, table string, hosts ...string) (*Writer, error) {
	if err := d.recreate(ctx, hosts[0], table); err != nil {
		return nil, err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	w := &Writer{Ledger: NewLedger(), table: table, retry: retryAfter, cancel: cancel}
	if len(hosts) > 1 {
		w.retry = calmEvery // some host always refuses
	}
	for _, host := range hosts {
		db, err := d.Open(host)
		if err != nil {
			w.Stop()
			return nil, err
		}
		db.SetMaxOpenConns(1)
		w.done.Go(func() {
			defer db.Close()
			w.write(running, host, db)
		})
	}
	if err := errors.Join(w.AwaitAcknowledged(ctx, time.Now(), time.Minute), w.startAwkward(running, d, hosts[0])); err != nil {
		w.Stop()
		return nil, err
	}
	return w, nil
}

func (d *Database) recreate(ctx context.Context, host, table string) error {
	db, err := d.Open(host)
	if err != nil {
		return err
	}
	defer db.Close()
	for _, statement := range []string{
		"DROP TABLE IF EXISTS " + table,
		"CREATE TABLE IF NOT EXISTS " + table + " (id BIGINT PRIMARY KEY, written TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6))",
	} {
		// The nodes learn of a Service's endpoints a moment after the API server. A statement without a response may
		// have run.
		err := Await(ctx, "the table "+table, time.Minute, func(ctx context.Context) (bool, string, error) {
			_, err := db.ExecContext(ctx, statement)
			return err == nil, fmt.Sprint(err), nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) write(ctx context.Context, host string, db *sql.DB) {
	insert, begin := "INSERT INTO "+w.table+" (id) VALUES (?)", time.Now()
	for ctx.Err() == nil {
		key, wait := w.Ledger.Next(), writeEvery
		if time.Since(begin) > eager {
			wait = calmEvery
		}
		w.writing.RLock()
		_, err := db.ExecContext(ctx, insert, key)
		w.writing.RUnlock()
		if err != nil {
			w.Ledger.Failed(key, err)
			wait = w.retry
		} else {
			w.acknowledged(key, host)
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

func (w *Writer) acknowledged(key int64, host string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Ledger.Acknowledged(key, time.Now())
	if n := len(w.turns); n == 0 || w.turns[n-1] != host {
		w.turns = append(w.turns, host)
	}
}

// Turns lists the hosts that acknowledged writes, in order, with one entry for each change. Two hosts that are writable
// at once alternate in it.
func (w *Writer) Turns() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.turns)
}

// BetweenWrites calls do while no write is in flight.
func (w *Writer) BetweenWrites(do func()) {
	w.writing.Lock()
	defer w.writing.Unlock()
	do()
}

// AwaitAcknowledged waits until a write was acknowledged after t.
func (w *Writer) AwaitAcknowledged(ctx context.Context, t time.Time, limit time.Duration) error {
	return Await(ctx, "an acknowledged write", limit, func(context.Context) (bool, string, error) {
		n, err := w.Ledger.Errors()
		return w.Ledger.Acked(t), fmt.Sprintf("%d acknowledged, %d errors, the last: %v", w.Ledger.Count(), n, err), nil
	})
}

// Stop stops writing and waits for the last response.
func (w *Writer) Stop() {
	w.cancel()
	w.done.Wait()
}

// Keys are the ids of a table's rows as one server sees them, in ascending order.
func Keys(ctx context.Context, db *sql.DB, table string) ([]int64, error) {
	rows, err := db.QueryContext(ctx, "SELECT id FROM "+table+" ORDER BY id")
	if err != nil {
		return nil, fmt.Errorf("reading the table %s: %w", table, err)
	}
	defer func() { _ = rows.Close() }()
	var keys []int64
	for rows.Next() {
		var k int64
		if err := rows.Scan(&k); err != nil {
			return nil, fmt.Errorf("reading the table %s: %w", table, err)
		}
		keys = append(keys, k)
	}
	return keys, rows.Err()
}

// Keys returns the IDs of this writer's rows on one server.
func (w *Writer) Keys(ctx context.Context, db *sql.DB) ([]int64, error) {
	return Keys(ctx, db, w.table)
}

// Verdict compares a stopped writer's ledger with the database, read through a Service or from an instance. A
// replica may need a moment to apply the last writes.
func (w *Writer) Verdict(ctx context.Context, d *Database, host string, limit time.Duration) (missing, invented []int64, err error) {
	db, err := d.Open(host)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = db.Close() }()
	read := false
	waitErr := Await(ctx, "all acknowledged writes on "+host, limit, func(ctx context.Context) (bool, string, error) {
		keys, err := w.Keys(ctx, db)
		if err != nil {
			return false, "", err
		}
		read = true
		missing, invented = w.Ledger.Missing(keys), w.Ledger.Invented(keys)
		return len(missing) == 0, fmt.Sprintf("%d of %d acknowledged writes are missing", len(missing), w.Ledger.Count()), nil
	})
	if waitErr != nil && !read {
		return nil, nil, waitErr
	}
	return missing, invented, nil
}
