package tablerestore

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// server is a writable server and a session of its root.
type server struct {
	*mysqltest.Server
	db   *sql.DB
	root *dump.Writer
}

func startServer(t *testing.T, name string, o mysqltest.Options) server {
	t.Helper()
	s := server{Server: mysqltest.Start(t, name, o)}
	statements := []string{flavor.OpenForWrites, flavor.AdmitClients}
	if !mysqltest.IsMySQL(t) {
		statements = []string{"SET GLOBAL read_only = OFF", "SET GLOBAL max_user_connections = 0"}
	}
	for _, q := range append(statements, "SET GLOBAL innodb_flush_log_at_trx_commit = 0, sync_binlog = 0") {
		check(t, s.SQL.Execute(t.Context(), q))
	}
	s.db = s.DB(t)
	s.root = s.session(t)
	return s
}

func (s server) session(t *testing.T) *dump.Writer {
	t.Helper()
	w, err := dump.OpenWriter(t.Context(), s.db)
	check(t, err)
	t.Cleanup(w.Close)
	check(t, w.Exec(t.Context(), "SET SESSION foreign_key_checks = 1, lock_wait_timeout = 60, innodb_lock_wait_timeout = 60"))
	return w
}

func (s server) do(t *testing.T, statements ...string) {
	t.Helper()
	for _, q := range statements {
		if err := s.root.Exec(t.Context(), q); err != nil {
			t.Fatalf("%.200s: %v", q, err)
		}
	}
}

// get returns a result with spaces between columns and commas between rows.
func (s server) get(t *testing.T, query string) string {
	t.Helper()
	rows, err := s.root.Rows(t.Context(), query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	lines := make([]string, len(rows))
	for i, r := range rows {
		lines[i] = strings.Join(r, " ")
	}
	return strings.Join(lines, ", ")
}

const ofUser = " NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'heartbeat', 'cnmsql_local', 'test')"

// reset drops all databases, and runs statements.
func (s server) reset(t *testing.T, statements ...string) {
	t.Helper()
	rows, err := s.root.Rows(t.Context(), "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME"+ofUser)
	check(t, err)
	s.do(t, "SET SESSION foreign_key_checks = 0")
	for _, r := range rows {
		s.do(t, "DROP DATABASE "+flavor.Identifier(r[0]))
	}
	s.do(t, "SET SESSION foreign_key_checks = 1")
	s.do(t, statements...)
}

// state describes every database, table, row, trigger and program. Of the ledger it has only leftovers.
func (s server) state(t *testing.T) string {
	t.Helper()
	all := []string{
		s.get(t, "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME <> 'cnmsql_restore' AND SCHEMA_NAME"+ofUser+" ORDER BY 1"),
		s.get(t, "SELECT TRIGGER_SCHEMA, EVENT_OBJECT_TABLE, ACTION_ORDER, TRIGGER_NAME, DEFINER, ACTION_STATEMENT FROM information_schema.TRIGGERS"+
			" WHERE TRIGGER_SCHEMA"+ofUser+" ORDER BY 1, 2, 3, 4"),
		s.get(t, "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, DEFINER FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA"+ofUser+" ORDER BY 1, 2"),
	}
	rows, err := s.root.Rows(t.Context(), "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_NAME <> 'ledger' AND TABLE_SCHEMA"+
		ofUser+" ORDER BY 1, 2")
	check(t, err)
	for _, r := range rows {
		name := schema.Name{Schema: r[0], Name: r[1]}.String()
		all = append(all, name, s.get(t, "SHOW CREATE TABLE "+name), s.get(t, "SELECT * FROM "+name+" ORDER BY 1"))
	}
	return strings.Join(all, "\n")
}

// world has the recovered data in one server, and the Cluster's primary in another.
type world struct {
	backup, live server
	// recoveries counts how often the backup was asked for.
	recoveries int
}

func newWorld(t *testing.T) *world {
	t.Helper()
	mysqltest.Extended(t)
	return &world{backup: startServer(t, "backup", mysqltest.Options{}), live: startServer(t, "live", mysqltest.Options{})}
}

// job completes a selection, and gives it the account that the operator would.
func (w *world) job(t *testing.T, job protocol.RestoreJob) protocol.RestoreJob {
	t.Helper()
	ca, err := os.ReadFile(w.live.PKI.CA)
	check(t, err)
	job.ID, job.Name, job.UID = "0123456789abcdef", "shop/undo", "uid-1"
	job.Cluster = protocol.ClusterLogin{Instances: []string{w.live.Address()}, User: "cnmsql-restore-" + job.ID, Password: "Aa1-secret", CA: string(ca)}
	applier := declared.New(declared.Options{
		Server: w.live.SQL, ControlUser: mysqltest.Accounts.Control.User, Primary: func() (int64, bool) { return 1, true }, Log: mysqltest.Log(t, "accounts"),
	})
	var result protocol.DeclarationResult
	for _, a := range grants.RestoreAccounts(&job) {
		result, err = applier.Apply(t.Context(), protocol.Declaration{
			Generation: 1, Owner: protocol.Owner{Kind: protocol.OwnerCluster, Name: "shop"}, Accounts: []protocol.DeclaredAccount{a},
		})
		check(t, err)
		if result.Accounts[0].Outcome == protocol.ItemApplied {
			return job
		}
	}
	t.Fatalf("no account was applied: %+v", result)
	return job
}

func (w *world) restorer(t *testing.T, job protocol.RestoreJob) *restorer {
	t.Helper()
	return &restorer{
		job: job, progress: func(protocol.Progress) {}, log: mysqltest.Log(t, "restore"),
		patience: patience{primary: time.Minute, lock: time.Minute, replica: time.Minute, lockPause: time.Millisecond},
		obtain: func(context.Context) (*origin, error) {
			w.recoveries++
			return &origin{db: w.backup.db, dialect: mysqltest.Dialect(t), point: protocol.RestoreResult{BackupID: "b1"}, stop: func() {}}, nil
		},
	}
}

func (w *world) restore(t *testing.T, job protocol.RestoreJob) protocol.RestoreResult {
	t.Helper()
	result, err := w.restorer(t, w.job(t, job)).run(t.Context())
	check(t, err)
	return result
}

// disconnect kills the restore's sessions.
func (s server) disconnect(t *testing.T) {
	t.Helper()
	rows, err := s.root.Rows(t.Context(), "SHOW PROCESSLIST")
	check(t, err)
	for _, r := range rows {
		if strings.HasPrefix(r[1], "cnmsql-restore-") {
			_ = s.root.Exec(t.Context(), fmt.Sprint("KILL CONNECTION ", r[0])) // it may have ended
		}
	}
}

func tables(names ...string) (list []protocol.TableName) {
	for _, name := range names {
		list = append(list, protocol.TableName{Database: "app", Name: name})
	}
	return list
}

// shop has a parent, a child with triggers and named constraints, and a grandchild with generated ones.
var shop = []string{
	"CREATE DATABASE app CHARACTER SET latin1", "USE app",
	"CREATE TABLE customers (id int PRIMARY KEY)", "INSERT INTO customers VALUES (1), (2)",
	"CREATE TABLE orders (id int PRIMARY KEY, customer int, total int CHECK (total > 0), KEY (customer)," +
		" CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE)",
	"INSERT INTO orders VALUES (1, 1, 10), (2, 2, 20)",
	"CREATE TRIGGER second BEFORE INSERT ON app.orders FOR EACH ROW SET NEW.total = NEW.total * 10",
	"CREATE TRIGGER app.first BEFORE INSERT ON orders FOR EACH ROW PRECEDES second SET NEW.total = NEW.total + 1",
	"CREATE TABLE items (id int PRIMARY KEY, o int, KEY (o), FOREIGN KEY (o) REFERENCES orders (id), CONSTRAINT small CHECK (id < 100))",
	"INSERT INTO items VALUES (1, 1)",
}
