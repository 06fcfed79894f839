package relaylog_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// prepared returns the XIDs of XA RECOVER.
func (i *instance) prepared(t *testing.T) (xids []string) {
	t.Helper()
	rows, err := sqlconn.NamedRows(t.Context(), i.Control(t), "XA RECOVER")
	check(t, err)
	for _, row := range rows {
		xids = append(xids, row["data"])
	}
	return xids
}

// resume restarts a killed primary in its role.
func (i *instance) resume(t *testing.T, replica *instance) {
	t.Helper()
	i.start(t)
	check(t, i.SQL.OpenWrites(t.Context()))
	check(t, replica.guard.StopReplica(t.Context()))
	replica.catchUp(t, i)
	check(t, i.SQL.SetSemiSync(t.Context(), true, true, 1))
}

// expectEqual waits for the replica, and compares the table and the prepared transactions.
func expectEqual(t *testing.T, primary, replica *instance) {
	t.Helper()
	replica.catchUp(t, primary)
	if left := append(primary.prepared(t), replica.prepared(t)...); len(left) > 0 {
		t.Fatalf("still prepared: %v on the primary, %v on the replica", primary.prepared(t), replica.prepared(t))
	}
	const digest = "SELECT CONCAT(COUNT(*), ' rows, sum ', COALESCE(SUM(CRC32(CONCAT(id, ':', COALESCE(CRC32(fill), '')))), 0)) FROM d.t"
	if want, got := primary.Query(t, digest), replica.Query(t, digest); got != want {
		t.Fatalf("the replica has %s, and the primary %s", got, want)
	}
}

// script runs statements in one session until the first error.
func script(ctx context.Context, db *sql.DB, statements ...string) error {
	session, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer sqlconn.Discard(session)
	for _, statement := range statements {
		if _, err := session.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

func TestACrashFinishesTheXAStatementThatWasLogged(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	primary.insert(t, 8)
	primary.Exec(t, "INSERT INTO d.t VALUES (100, REPEAT('a', 15000000))")
	for n, c := range []struct {
		name, blocked string
		before        []string
		// staysPrepared is true if the transaction manager must still commit.
		staysPrepared bool
	}{
		{name: "prepare", blocked: "XA PREPARE 'x'", staysPrepared: true},
		{name: "commit", before: []string{"XA PREPARE 'x'"}, blocked: "XA COMMIT 'x'"},
		{name: "rollback", before: []string{"XA PREPARE 'x'"}, blocked: "XA ROLLBACK 'x'"},
	} {
		session, err := primary.DB(t).Conn(t.Context())
		check(t, err)
		for _, statement := range append([]string{
			"XA START 'x'", "INSERT INTO d.t (fill) SELECT fill FROM d.t WHERE id < 9", "SAVEPOINT s",
			fmt.Sprintf("UPDATE d.t SET fill = REPEAT('%d', 15000000) WHERE id = 100", n), fmt.Sprint("DELETE FROM d.t WHERE id = ", n+1), "XA END 'x'",
		}, c.before...) {
			_, err := session.ExecContext(t.Context(), statement)
			check(t, err)
		}
		replica.catchUp(t, primary)
		check(t, replica.guard.StopReplica(t.Context()))
		var client sync.WaitGroup
		client.Go(func() { _, _ = session.ExecContext(t.Context(), c.blocked) })
		eventually(t, c.name+" waits for its acknowledgement", func() bool { return primary.read(t).SemiSync.Waiting > 0 })
		primary.kill()
		client.Wait()
		// A second crash comes before anything is logged.
		primary.start(t)
		primary.kill()
		primary.resume(t, replica)
		if got := primary.prepared(t); len(got) == 1 != c.staysPrepared {
			t.Fatalf("after a crash in %s, XA RECOVER lists %v", c.blocked, got)
		}
		if c.staysPrepared {
			primary.Exec(t, "XA COMMIT 'x'")
		}
		expectEqual(t, primary, replica)
	}
}

// transactionManager runs XA transactions in eight sessions, and remembers what it has decided.
type transactionManager struct {
	last      atomic.Int64
	committed sync.Map
}

// run commits two of three transactions, until the server fails or ctx ends.
func (m *transactionManager) run(ctx context.Context, db *sql.DB) {
	var sessions sync.WaitGroup
	for range 8 {
		sessions.Go(func() {
			session, err := db.Conn(ctx)
			if err != nil {
				return
			}
			defer sqlconn.Discard(session)
			exec := func(format string, id int64) bool {
				_, err := session.ExecContext(context.WithoutCancel(ctx), fmt.Sprintf(format, id))
				return err == nil
			}
			for ok := true; ok && ctx.Err() == nil; {
				id, decision := m.last.Add(1), "XA ROLLBACK '%d'"
				ok = exec("XA START '%d'", id) && exec("INSERT INTO d.t (id) VALUES (%d)", id) && exec("XA END '%d'", id) && exec("XA PREPARE '%d'", id)
				if ok && id%3 != 0 {
					decision = "XA COMMIT '%d'"
					m.committed.Store(fmt.Sprint(id), true)
				}
				ok = ok && exec(decision, id)
			}
		})
	}
	sessions.Wait()
}

// resolve ends what a server lists as prepared.
func (m *transactionManager) resolve(t *testing.T, i *instance) {
	t.Helper()
	for _, xid := range i.prepared(t) {
		verb := "ROLLBACK"
		if _, decided := m.committed.Load(xid); decided {
			verb = "COMMIT"
		}
		check(t, script(t.Context(), i.DB(t), fmt.Sprintf("XA %s '%s'", verb, xid)))
	}
}

func TestXAUnderLoadSurvivesCrashes(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	rounds := 6
	if !mysqltest.IsMySQL(t) {
		rounds = 40
		// A parallel applier records the position of a step while earlier ones still run.
		replica.options = []string{"--slave-parallel-threads=16"}
	}
	var manager transactionManager
	for round := range rounds {
		ctx, stop := context.WithCancel(t.Context())
		var load sync.WaitGroup
		db, enough := primary.DB(t), manager.last.Load()+100
		load.Go(func() { manager.run(ctx, db) })
		eventually(t, "the load runs", func() bool { return manager.last.Load() > enough })
		if round%4 == 0 {
			primary.kill()
			load.Wait()
			primary.resume(t, replica)
		} else {
			replica.kill()
			stop()
			replica.start(t)
			check(t, replica.SQL.SetSemiSync(t.Context(), false, true, 0))
			check(t, primary.SQL.SetSemiSync(t.Context(), false, false, 0))
			load.Wait()
			replica.applyAll(t)
			replica.catchUp(t, primary)
			check(t, primary.SQL.SetSemiSync(t.Context(), true, true, 1))
		}
		stop()
		manager.resolve(t, primary)
		expectEqual(t, primary, replica)
	}
	var want []string
	manager.committed.Range(func(xid, _ any) bool { want = append(want, xid.(string)); return true })
	got := primary.Query(t, "SELECT CONCAT(COUNT(*), ' ', SUM(id IN ("+strings.Join(want, ",")+"))) FROM d.t")
	if got != fmt.Sprint(len(want), len(want)) {
		t.Errorf("rows, and those of committed transactions: got %s, want %d of both", got, len(want))
	}
}
