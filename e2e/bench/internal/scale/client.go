package scale

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Each session starts at most one transaction a period. On large data, their reads ask for a little more than a cloud
// disk gives, so the disk sets the commit rate.
const (
	clientSessions = 4
	clientPeriod   = 50 * time.Millisecond
	rowsPerRead    = 40
)

// commit is an acknowledged transaction, with its ID in the table ledger.
type commit struct {
	id           int64
	began, ended time.Time
}

// application is the client that writes during a case.
type application struct {
	halt   func() error
	lastID atomic.Int64

	mu      sync.Mutex
	commits []commit // ordered by their end
	failure error
}

func (a *application) start(ctx context.Context, db *sql.DB, batches int) {
	db.SetMaxIdleConns(clientSessions)
	a.halt = background(ctx, func(ctx context.Context) error {
		return inParallel(clientSessions, clientSessions, func(n int) error {
			if err := pass(ctx, time.Duration(n)*clientPeriod/clientSessions); err != nil {
				return err
			}
			return every(ctx, clientPeriod, func() error {
				_ = a.write(ctx, db, batches) // an application tries again
				return nil
			})
		})
	})
}

func (a *application) running() bool { return a.halt != nil }

func (a *application) stop() {
	if a.running() {
		_, a.halt = a.halt(), nil
	}
}

// write runs one transaction, and records its outcome.
func (a *application) write(ctx context.Context, db *sql.DB, batches int) error {
	id, began := a.lastID.Add(1), time.Now()
	err := transact(ctx, db, id, batches)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failure = err; err == nil {
		a.commits = append(a.commits, commit{id, began, time.Now()})
	}
	return err
}

// transact reads random orders, updates one, and adds id to the ledger.
func transact(ctx context.Context, db *sql.DB, id int64, batches int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	table := rand.N(orderTables)
	order := func(int) string { return fmt.Sprint(rand.N(batches * batchRows)) }
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	for _, statement := range []string{
		fmt.Sprintf("SELECT SUM(amount) FROM orders_%d WHERE id IN (%s)", table, list(rowsPerRead, order)),
		fmt.Sprintf("UPDATE orders_%d SET amount = amount + 1 WHERE id = %s", table, order(0)),
		fmt.Sprintf("INSERT INTO ledger VALUES (%d)", id),
	} {
		if _, err := tx.ExecContext(ctx, statement); err != nil {
			return errors.Join(err, tx.Rollback())
		}
	}
	return tx.Commit()
}

func (a *application) acknowledged() []commit {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clip(a.commits)
}

// committedSince returns an error unless the latest commit began after a time.
func (a *application) committedSince(t time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.commits); n > 0 && a.commits[n-1].began.After(t) {
		return nil
	}
	return cmp.Or(a.failure, errors.New("the client is waiting"))
}

// addCommits adds the client's figures for a span of time. The percentiles include the transactions that a slow one kept
// from starting; otherwise a long stall would count only once for each session.
func (f figures) addCommits(commits []commit, from, to time.Time) {
	var waits []time.Duration
	var gap time.Duration
	count, last := 0.0, from
	for _, c := range commits {
		if c.ended.Before(from) || c.ended.After(to) {
			continue
		}
		count, gap, last = count+1, max(gap, c.ended.Sub(last)), c.ended
		for wait := c.ended.Sub(c.began); wait > 0; wait -= clientPeriod {
			waits = append(waits, wait)
		}
	}
	f[figureRate], f[figureGap] = count/to.Sub(from).Seconds(), max(gap, to.Sub(last)).Seconds()
	if slices.Sort(waits); len(waits) > 0 {
		f["p50 ms"], f[figureP99] = 1000*waits[len(waits)/2].Seconds(), 1000*waits[len(waits)*99/100].Seconds()
	}
}
