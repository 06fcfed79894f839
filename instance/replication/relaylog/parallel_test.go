package relaylog_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
)

// The parallel applier is optimistic: it runs dependent transactions at once, and repeats those that fail. The manager
// takes any applier error as final, so only a real one may show.
func TestTheParallelApplierReportsOnlyRealErrors(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	primary.Exec(t, "CREATE TABLE d.u (id INT PRIMARY KEY, k INT UNIQUE)", "CREATE TABLE d.heap (n INT)",
		"CREATE TABLE d.child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES d.u (id))", "INSERT INTO d.heap VALUES (0)")
	replica.catchUp(t, primary)
	check(t, primary.SQL.SetSemiSync(t.Context(), false, true, 1))
	replica.admin(t, stopApplier)
	var dependent []string
	for n := range 200 {
		dependent = append(dependent, fmt.Sprintf("INSERT INTO d.u VALUES (%d, 0)", n), fmt.Sprintf("INSERT INTO d.child VALUES (%d)", n),
			"UPDATE d.heap SET n = n + 1", "DELETE FROM d.child", "DELETE FROM d.u")
	}
	primary.Exec(t, dependent...)
	all := primary.read(t).Executed
	check(t, replica.guard.StartReplicaSQL(t.Context()))
	replica.admin(t, stopApplier) // in the middle of the backlog
	check(t, replica.guard.StartReplicaSQL(t.Context()))
	for m := replica.read(t); !m.Executed.Equal(all); m = replica.read(t) {
		if f := m.Replication.Fault(); f != nil || !m.Replication.SQLRunning {
			t.Fatalf("the applier reports %+v: %+v", f, m.Replication)
		}
	}
	retries := replica.Query(t, "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'SLAVE_RETRIED_TRANSACTIONS'")
	if n := replica.Query(t, "SELECT n FROM d.heap"); n != "200" || retries == "0" {
		t.Fatalf("%s of 200 updates after %s retries", n, retries)
	}

	// The workers behind a failed one fail too, with another error.
	replica.admin(t, stopApplier, "INSERT INTO d.t (id) VALUES (1)")
	primary.insert(t, 30)
	eventually(t, "the replica has received everything", func() bool { return replica.read(t).Held().Equal(primary.read(t).Executed) })
	check(t, replica.guard.StartReplicaSQL(t.Context()))
	eventually(t, "the applier has stopped", func() bool { return !replica.read(t).Replication.SQLRunning })
	if m := replica.read(t); m.Replication.SQLErrno != int(errno.DuplicateEntry) || !m.Executed.Equal(all) || replica.rows(t) != "1" {
		t.Errorf("executed %s of %s, with %s rows: %+v", m.Executed, all, replica.rows(t), m.Replication)
	}
}

func TestAnApplierPositionInAPurgedFileLosesNothing(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	position := filepath.Join(replica.Layout.Data, "relay-log.info")
	old, err := os.ReadFile(position)
	check(t, err)
	primary.insert(t, 16)
	replica.catchUp(t, primary)
	primary.insert(t, 16)
	replica.catchUp(t, primary)
	replica.admin(t, stopApplier)
	primary.insert(t, 2)
	primary.kill()
	replica.kill()
	check(t, os.WriteFile(position, old, 0o600)) // as after a power loss
	replica.start(t)
	replica.applyAll(t)
	if rows, lost := replica.rows(t), replica.read(t).RelayLogLost; rows != "34" || lost {
		t.Errorf("has %s of 34 rows (lost: %t)", rows, lost)
	}
}

// failAcrossFiles makes the applier fail in a transaction that is larger than a relay log file. The server's position
// then moves into the next file. It returns once the cause of the failure is gone.
func failAcrossFiles(t *testing.T, primary, replica *instance) {
	t.Helper()
	replica.admin(t, "INSERT INTO d.t VALUES (1, 'local')")
	reader, err := replica.DB(t).Conn(t.Context())
	check(t, err)
	defer reader.Close()
	_, err = reader.ExecContext(t.Context(), "LOCK TABLES d.t READ")
	check(t, err)
	primary.Exec(t, "INSERT INTO d.t VALUES (1, REPEAT('x', 100000))", "INSERT INTO d.t VALUES (2, 'y')")
	eventually(t, "both inserts are queued", func() bool {
		return replica.Query(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Waiting for table metadata lock'") == "2"
	})
	_, err = reader.ExecContext(t.Context(), "UNLOCK TABLES")
	check(t, err)
	eventually(t, "the applier has stopped", func() bool { return !replica.read(t).Replication.SQLRunning })
	replica.admin(t, "DELETE FROM d.t")
}

func TestARestartedApplierDoesNotSkipTheTransactionThatFailed(t *testing.T) {
	mysqltest.Extended(t)
	for name, fail := range map[string]func(t *testing.T, primary, replica *instance){
		"without a pause": failAcrossFiles,
		"before a pause": func(t *testing.T, primary, replica *instance) {
			t.Helper()
			failAcrossFiles(t, primary, replica)
			if pause, err := mysql.PauseApplier(t.Context(), replica.SQL); err == nil {
				t.Errorf("a failed applier is paused, and resumed with: %v", pause.End(t.Context()))
			}
		},
		"during a pause": func(t *testing.T, primary, replica *instance) {
			t.Helper()
			pause, err := mysql.PauseApplier(t.Context(), replica.SQL)
			check(t, err)
			replica.admin(t, "START SLAVE SQL_THREAD") // as verify does, up to a position
			failAcrossFiles(t, primary, replica)
			if pause.End(t.Context()) == nil {
				t.Error("a failed applier is resumed")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newPair(t, "")
			replica.catchUp(t, primary)
			fail(t, primary, replica)
			check(t, replica.guard.StartReplicaSQL(t.Context()))
			replica.catchUp(t, primary)
			const rows = "SELECT GROUP_CONCAT(id, LEFT(fill, 3) ORDER BY id) FROM d.t"
			if got := replica.Query(t, rows); got != "1xxx,2y" {
				t.Errorf("the replica has %s, and the primary %s", got, primary.Query(t, rows))
			}
		})
	}
}
