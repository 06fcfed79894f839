package samedata

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/instance/testing/samedata/judge"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/rehearsal"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// server is reused by all cases.
type server struct {
	socket, rootPassword string
	admin, application   *sql.DB
	// ownDatabases and ownAccounts belong to no case.
	ownDatabases, ownAccounts []string
}

// world has the servers of a run.
type world struct {
	// scratch is the private server that a seed or an import fills, and live the primary that a Restore writes to.
	source, scratch, live *server
	sourceRoot            string
	from57                bool
	// hosted has only the privileges on the source that a hosted service grants.
	hosted  *sql.DB
	primary *mysqltest.Server
	// announced is the warning that users get about the target's series.
	announced string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{sourceRoot: cmp.Or(*sourceRoot, mysqltest.Root(t))}
	w.source = startSource(t, w.sourceRoot)
	w.from57 = w.source.isMySQL57(t)
	w.hosted = mysqltest.Connect(t, w.source.socket, "cnmsql_migrate", "")

	writable := []string{flavor.OpenForWrites, flavor.AdmitClients}
	if !mysqltest.IsMySQL(t) {
		writable = []string{"SET GLOBAL read_only = OFF", "SET GLOBAL max_user_connections = 0"}
	}
	s := mysqltest.New(t, "scratch", mysqltest.Options{})
	s.FromTemplate(t)
	running, err := scratch.Host{Dialect: mysqltest.Dialect(t), Reaper: s.Reaper, Command: s.Command(), RunDir: s.Dir}.Start(t.Context())
	check(t, err)
	t.Cleanup(running.Kill)
	w.scratch = newServer(t, running.DB, mysqltest.Accounts.Root)
	w.announced = rehearsal.ChangedAnswersOf(w.source.version(t), w.scratch.version(t))

	w.primary = mysqltest.Start(t, "live", mysqltest.Options{})
	w.live = newServer(t, w.primary.Control(t), mysqltest.Accounts.Root, append(writable, "SET GLOBAL innodb_flush_log_at_trx_commit = 0, sync_binlog = 0")...)
	return w
}

func startSource(t *testing.T, root string) *server {
	t.Helper()
	socket := mysqltest.StartPlain(t, root, "--event-scheduler=OFF", "--performance-schema=OFF", "--log-bin-trust-function-creators=ON",
		"--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0", "--innodb-flush-method=nosync", "--innodb-doublewrite=OFF")
	s := newServer(t, mysqltest.Connect(t, socket, "root", ""), "", "CREATE USER cnmsql_migrate@localhost",
		"GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cnmsql_migrate@localhost")
	if s.isMySQL57(t) {
		s.do(t, "GRANT CREATE TEMPORARY TABLES ON *.* TO cnmsql_migrate@localhost")
	}
	return s
}

func (s *server) isMySQL57(t *testing.T) bool {
	t.Helper()
	return strings.HasPrefix(s.version(t), "5.7.")
}

func (s *server) version(t *testing.T) string {
	t.Helper()
	return s.rows(t, "SELECT VERSION()")[0][0]
}

func newServer(t *testing.T, admin *sql.DB, rootPassword string, setup ...string) *server {
	t.Helper()
	s := &server{admin: admin, rootPassword: rootPassword}
	s.socket = s.rows(t, "SELECT @@socket")[0][0]
	s.application = mysqltest.Connect(t, s.socket, generate.User, generate.Password)
	s.admin.SetMaxIdleConns(0)
	s.application.SetMaxIdleConns(0)
	zones, err := timezone.Statements(s.rows(t, timezone.ListLoaded))
	check(t, err)
	s.do(t, append(setup, zones...)...)
	s.ownDatabases, s.ownAccounts = s.databases(t), s.accounts(t)
	return s
}

// session does not depend on the server's settings.
func (s *server) session(t *testing.T) *sql.Conn {
	t.Helper()
	conn, err := s.admin.Conn(t.Context())
	check(t, err)
	execute(t, conn, "SET NAMES utf8mb4, sql_mode = '', foreign_key_checks = 0")
	return conn
}

func execute(t *testing.T, conn *sql.Conn, statements ...string) {
	t.Helper()
	for _, statement := range statements {
		if _, err := conn.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%.300s: %v", statement, err)
		}
	}
}

func (s *server) do(t *testing.T, statements ...string) {
	t.Helper()
	conn := s.session(t)
	defer conn.Close()
	execute(t, conn, statements...)
}

func (s *server) rows(t *testing.T, query string) [][]string {
	t.Helper()
	conn := s.session(t)
	defer conn.Close()
	rows, err := sqlconn.Rows(t.Context(), conn, query)
	check(t, err)
	return rows
}

func (s *server) databases(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(slices.Concat(s.rows(t, "SHOW DATABASES")...), func(name string) bool { return slices.Contains(s.ownDatabases, name) })
}

// accounts returns quoted names. A role of MariaDB has no host.
func (s *server) accounts(t *testing.T) (names []string) {
	t.Helper()
	for _, r := range s.rows(t, "SELECT User, Host FROM mysql.user") {
		name := flavor.Identifier(r[0])
		if r[1] != "" {
			name += "@" + flavor.Identifier(r[1])
		}
		if !slices.Contains(s.ownAccounts, name) {
			names = append(names, name)
		}
	}
	return names
}

// reset removes the last case.
func (s *server) reset(t *testing.T, settings generate.Settings) {
	t.Helper()
	statements := []string{settings.Set("GLOBAL")}
	for _, name := range s.databases(t) {
		statements = append(statements, "DROP DATABASE "+flavor.Identifier(name))
	}
	for _, name := range s.accounts(t) {
		statements = append(statements, "DROP USER IF EXISTS "+name)
		if !strings.Contains(name, "`@`") {
			statements = append(statements, "DROP ROLE "+name)
		}
	}
	s.do(t, statements...)
}

// build runs the statements of some kinds, and returns the case without those that the server rejected.
func (s *server) build(t *testing.T, c generate.Case, kinds ...generate.Kind) generate.Case {
	t.Helper()
	conn := s.session(t)
	defer conn.Close()
	execute(t, conn, c.Session()...)
	c.Statements = slices.DeleteFunc(slices.Clone(c.Statements), func(statement generate.Statement) bool {
		if !slices.Contains(kinds, statement.Kind) {
			return false
		}
		if statement.Session != "" {
			execute(t, conn, "SET "+statement.Session)
			defer execute(t, conn, c.Session()...)
		}
		_, err := conn.ExecContext(t.Context(), statement.SQL())
		_, rejected := errors.AsType[*driver.MySQLError](err)
		if err != nil && !rejected {
			t.Fatalf("%s: %v", statement.SQL(), err)
		}
		return rejected
	})
	return c
}

func (s *server) workload(t *testing.T, c generate.Case) judge.Workload {
	t.Helper()
	return judge.Workload{Databases: s.databases(t), Accounts: s.accounts(t), Session: c.Session(), Probes: c.SQL(generate.Probe)}
}

func (s *server) observe(t *testing.T, w judge.Workload) (judge.Observation, error) {
	t.Helper()
	// A server parses definitions again when it opens a table, and a sequence loses its cached values.
	s.do(t, "FLUSH LOCAL TABLES")
	dump := func(args ...string) (string, error) { return s.dump(t, args) }
	return judge.Observe(t.Context(), judge.Server{Admin: s.admin, Application: s.application, Dump: dump}, w)
}

// dump uses the target's program for both sides. Its complaints about single objects are part of the result.
func (s *server) dump(t *testing.T, args []string) (string, error) {
	t.Helper()
	out, err := os.CreateTemp(t.TempDir(), "dump")
	check(t, err)
	defer out.Close()
	options := []string{"--no-defaults", "--socket=" + s.socket, "--user=root", "--skip-ssl"}
	if mysqltest.IsMySQL(t) {
		options = append(options[:3], "--set-gtid-purged=OFF", "--column-statistics=0")
	}
	var complaints strings.Builder
	c := mysqltest.Command(mysqltest.Root(t), "usr/bin/mysqldump", append(options, args...)...)
	c.Env, c.Stdout, c.Output = []string{"MYSQL_PWD=" + s.rootPassword}, out, func(line string) { complaints.WriteString(line + "\n") }
	p, err := mysqltest.Reaper().Start(c)
	check(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	exit, err := p.Wait(ctx)
	if err != nil {
		return "", fmt.Errorf("waiting for the dump program: %w", errors.Join(err, p.Kill()))
	}
	text, err := os.ReadFile(out.Name())
	check(t, err)
	if !strings.Contains(string(text), "CREATE DATABASE") {
		return "", fmt.Errorf("the dump program exited with %v: %s", exit, &complaints)
	}
	return string(text) + complaints.String(), nil
}
