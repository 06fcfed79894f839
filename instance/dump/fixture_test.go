package dump

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// hostedGrant is all that a hosted service must grant.
const hostedGrant = "GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migrate@localhost"

// server is a test's session with all privileges.
type server struct {
	db *sql.DB
	*session.Conn
}

// origin is a source server.
type origin struct {
	server
	// hosted connects with hostedGrant.
	hosted *sql.DB
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func serverOf(t testing.TB, db *sql.DB) server {
	t.Helper()
	s, err := session.Open(t.Context(), db, slices.Concat(session.CommonVariables, []string{"sql_mode = " + session.LoadMode, "cte_max_recursion_depth = 1000000", "max_recursive_iterations = 1000000"}))
	check(t, err)
	t.Cleanup(s.Close)
	return server{db, s}
}

func (s server) do(t testing.TB, statements ...string) {
	t.Helper()
	for _, q := range statements {
		if err := s.Exec(t.Context(), q); err != nil {
			t.Fatalf("%.300s: %v", q, err)
		}
	}
}

func (s server) query(t testing.TB, query string) [][]string {
	t.Helper()
	rows, err := s.Rows(t.Context(), query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return rows
}

func (s server) get(t testing.TB, query string) string {
	t.Helper()
	return s.query(t, query)[0][0]
}

func originOf(t testing.TB, root *sql.DB, socket string) origin {
	t.Helper()
	o := origin{serverOf(t, root), mysqltest.Connect(t, socket, "migrate", "secret")}
	o.do(t, "CREATE USER migrate@localhost IDENTIFIED BY 'secret'", hostedGrant, "SET GLOBAL log_bin_trust_function_creators = 1")
	return o
}

// startSource starts a writable server of the tested series.
func startSource(t testing.TB) origin {
	t.Helper()
	if !mysqltest.IsMySQL(t) { // an instance's root cannot grant all privileges
		socket := mysqltest.StartPlain(t, mysqltest.Root(t))
		return originOf(t, mysqltest.Connect(t, socket, "root", ""), socket)
	}
	s := mysqltest.Start(t, "source", mysqltest.Options{})
	serverOf(t, s.Control(t)).do(t, flavor.OpenForWrites, flavor.AdmitClients)
	return originOf(t, s.DB(t), s.Socket)
}

// startScratch starts the private server that an instance seeds.
func startScratch(t testing.TB, parameters map[string]string) (*mysqltest.Server, *scratch.Server) {
	t.Helper()
	s := mysqltest.New(t, "target", mysqltest.Options{Parameters: parameters})
	s.FromTemplate(t)
	host := scratch.Host{Dialect: mysqltest.Dialect(t), Reaper: s.Reaper, Command: s.Command(), RunDir: s.Dir}
	running, err := host.Start(t.Context())
	check(t, err)
	t.Cleanup(running.Kill)
	return s, running
}

func startTarget(t testing.TB) server {
	t.Helper()
	_, s := startScratch(t, nil)
	return serverOf(t, s.DB)
}

type outcome struct {
	position gtid.Set
	skipped  []schema.Skipped
	progress []int32
}

func copyInto(ctx context.Context, t testing.TB, from origin, to server) (o outcome, err error) {
	t.Helper()
	o.position, err = Copy(ctx, Options{
		Source: from.hosted, Target: to.db, Dialect: mysqltest.Dialect(t), Log: mysqltest.Log(t, "copy"),
		Skipped:  func(s schema.Skipped) { o.skipped = append(o.skipped, s) },
		Progress: func(percent int32) { o.progress = append(o.progress, percent) },
	})
	return o, err
}

// names returns the names of what was skipped.
func (o outcome) names(kind schema.SkippedKind) (names []string) {
	for _, s := range o.skipped {
		if s.Kind == kind {
			names = append(names, s.Name)
		}
	}
	return names
}

func (s server) position(t testing.TB) gtid.Set {
	t.Helper()
	d := session.DialectOf(mysqltest.Dialect(t))
	set, err := d.ParseGTIDs(s.get(t, d.Executed))
	check(t, err)
	return set
}

func checksums(t testing.TB, db *sql.DB) []TableChecksum {
	t.Helper()
	s, err := OpenSnapshot(t.Context(), db, SnapshotOptions{Dialect: mysqltest.Dialect(t), Paused: true})
	check(t, err)
	defer s.Close()
	sums, err := s.Checksums(t.Context(), nil)
	check(t, err)
	return sums
}

// fill inserts rows. The values may use n, which counts from 1.
func fill(table string, rows int, values string) string {
	return fmt.Sprintf("INSERT INTO %s WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < %d) SELECT %s FROM s", table, rows, values)
}

// olderRoots returns the root filesystems of older series.
func olderRoots(t *testing.T) []string {
	t.Helper()
	roots := strings.Fields(os.Getenv("CNMSQL_OLDER_ROOTS"))
	if len(roots) == 0 {
		t.Skip("no older servers: CNMSQL_OLDER_ROOTS is not set")
	}
	return roots
}
