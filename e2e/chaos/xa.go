package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// The load of -xa.
const (
	xaTable    = "two_phase"
	xaSessions = 8
	// xaScanEvery is how often the transaction manager looks for transactions whose session has failed.
	xaScanEvery = 500 * time.Millisecond
)

// transactionManager is the client of -xa. It commits two of three transactions that it could prepare, and rolls back all
// others. A transaction's XID is the key of its row.
type transactionManager struct {
	pool *sql.DB
	// stop ends the sessions and waits for them. It is nil while there are none.
	stop func()

	mu   sync.Mutex
	last int64
	// active has the transactions that a session works on, and committed those that must have their row.
	active, committed map[int64]bool
	// resolved counts the transactions that were ended after an error.
	resolved int
}

// prepareXA creates the table, and lets the application list prepared transactions.
func (r *runner) prepareXA(ctx context.Context) error {
	if !r.xa {
		return nil
	}
	if r.flavor.Name == api.FlavorMySQL {
		if _, err := r.e.Kubectl(ctx, "cnmsql", "mysql", clusterName, "-n", namespace, "--", "-e", "GRANT XA_RECOVER_ADMIN ON *.* TO app"); err != nil {
			return err
		}
	}
	pool, err := r.db.Service("rw")
	if err != nil {
		return err
	}
	pool.SetMaxIdleConns(xaSessions)
	r.manager = &transactionManager{pool: pool, active: map[int64]bool{}, committed: map[int64]bool{}}
	_, err = r.db.Run(ctx, ledgerSchema(xaTable))
	return err
}

// resume returns once a transaction was committed, so that every round's first fault meets the load.
func (m *transactionManager) resume(ctx context.Context, g *gate) error {
	if m == nil {
		return nil
	}
	running, cancel := context.WithCancel(ctx)
	var sessions sync.WaitGroup
	m.stop = func() { cancel(); sessions.Wait() }
	before := len(m.keys())
	for range xaSessions {
		sessions.Go(func() {
			for wait := writeEvery; pause(running, wait); {
				g.pass(writer{}, func() {
					if wait = writeEvery; m.transact(ctx) != nil {
						wait = slowEvery
					}
				})
			}
		})
	}
	sessions.Go(func() {
		for pause(running, xaScanEvery) {
			g.pass(writer{}, func() { _ = m.resolve(ctx) })
		}
	})
	return framework.Await(ctx, "an XA commit", calmWithin, func(context.Context) (bool, string, error) {
		return len(m.keys()) > before, "none", nil
	})
}

// pause ends the sessions. It may be called again.
func (m *transactionManager) pause() {
	if m != nil && m.stop != nil {
		m.stop()
		m.stop = nil
	}
}

// transact runs one transaction. After an error it disconnects, and leaves the transaction to resolve.
func (m *transactionManager) transact(ctx context.Context) error {
	session, err := m.pool.Conn(ctx)
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.last++
	key := m.last
	m.active[key] = true
	m.mu.Unlock()
	run := func(format string) {
		if err == nil {
			_, err = session.ExecContext(ctx, fmt.Sprintf(format, key))
		}
	}
	run("XA START '%d'")
	run("INSERT INTO " + xaTable + " (id, server) VALUES (%d, @@hostname)")
	run("XA END '%d'")
	run("XA PREPARE '%d'")
	m.mu.Lock()
	if err == nil && key%3 != 0 {
		m.committed[key] = true
	}
	decision := m.decision(key)
	m.mu.Unlock()
	run(decision + " '%d'")
	if err != nil {
		sqlconn.Discard(session)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.active, key)
	_ = session.Close()
	return err
}

// decision returns the statement that ends a transaction. The caller holds mu.
func (m *transactionManager) decision(key int64) string {
	if m.committed[key] {
		return "XA COMMIT"
	}
	return "XA ROLLBACK"
}

// resolve ends the prepared transactions that no session works on.
func (m *transactionManager) resolve(ctx context.Context) error {
	keys, err := preparedKeys(ctx, m.pool)
	for _, key := range keys {
		m.mu.Lock()
		active, decision := m.active[key], m.decision(key)
		m.mu.Unlock()
		if active {
			continue
		}
		if _, err := m.pool.ExecContext(ctx, fmt.Sprintf("%s '%d'", decision, key)); err == nil {
			m.mu.Lock()
			m.resolved++
			m.mu.Unlock()
		}
	}
	return err
}

// keys returns the rows that must exist, in ascending order.
func (m *transactionManager) keys() []int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(maps.Keys(m.committed))
}

func preparedKeys(ctx context.Context, db *sql.DB) ([]int64, error) {
	rows, err := sqlconn.NamedRows(ctx, db, "XA RECOVER")
	var keys []int64
	for _, row := range rows {
		key, malformed := strconv.ParseInt(row["data"], 10, 64)
		keys, err = append(keys, key), errors.Join(err, malformed)
	}
	return keys, err
}

// check requires that a server has nothing prepared, and exactly the committed rows. The sessions must be paused.
func (m *transactionManager) check(ctx context.Context, s server) error {
	db, err := s.db.Open(s.host)
	if err != nil {
		return err
	}
	defer db.Close()
	want := m.keys()
	return framework.Await(ctx, "the XA transactions on "+s.host, storedWithin, func(ctx context.Context) (bool, string, error) {
		unresolved := m.resolve(ctx)
		prepared, unlisted := preparedKeys(ctx, db)
		got, err := framework.Keys(ctx, db, xaTable)
		return len(prepared) == 0 && slices.Equal(got, want),
			fmt.Sprintf("%d rows instead of %d, and %v prepared", len(got), len(want), prepared), errors.Join(unresolved, unlisted, err)
	})
}

// checkXA checks every server.
func (r *runner) checkXA(ctx context.Context, servers []server) (err error) {
	if !r.xa {
		return nil
	}
	for _, s := range servers {
		err = errors.Join(err, r.manager.check(ctx, s))
	}
	return err
}

func (m *transactionManager) String() string {
	return fmt.Sprintf("%d XA transactions were committed, and %d were ended after an error", len(m.keys()), m.resolved)
}
