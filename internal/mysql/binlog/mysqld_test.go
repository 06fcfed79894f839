package binlog_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

var update = flag.Bool("update", false, "rewrite testdata from the server's files")

// workload has every kind of transaction. Tags need MySQL 8.3.
func workload(tags bool) []string {
	statements := []string{
		"INSERT INTO d.t (v) VALUES ('plain')",
		"BEGIN", "INSERT INTO d.t (v) VALUES ('a'), ('b')", "UPDATE d.t SET v = 'c' WHERE v = 'a'", "COMMIT",
		"XA START 'x'", "INSERT INTO d.t (v) VALUES ('xa')", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'",
		"SET binlog_transaction_compression = ON", "INSERT INTO d.t (v) VALUES (REPEAT('z', 100000))", "SET binlog_transaction_compression = OFF",
		"CREATE TABLE d.u (id INT PRIMARY KEY)", "DROP TABLE d.u",
		"SET original_commit_timestamp = 1500000000000001", "INSERT INTO d.t (v) VALUES ('replicated')",
	}
	if tags {
		statements = append(statements, "SET gtid_next = 'AUTOMATIC:blue'", "INSERT INTO d.t (v) VALUES ('tagged')",
			"SET original_commit_timestamp = 1500000000000001", "INSERT INTO d.t (v) VALUES (REPEAT('tagged', 50))", "SET gtid_next = 'AUTOMATIC'")
	}
	return statements
}

func TestTransactionOffsetsMatchServer(t *testing.T) {
	mysqltest.OnlyMySQL(t, "transaction_length") // Its files are in testdata, and package archiver reads a running one.
	s := mysqltest.Start(t, "binlog", mysqltest.Options{})
	version := s.Query(t, "SELECT VERSION()")
	tags := !strings.HasPrefix(version, "8.0.")
	conn, err := s.DB(t).Conn(t.Context())
	check(t, err)
	defer conn.Close()
	run := func(statements ...string) {
		t.Helper()
		for _, q := range statements {
			if _, err := conn.ExecContext(t.Context(), q); err != nil {
				t.Fatalf("%s: %v", q, err)
			}
		}
	}
	run("SET GLOBAL read_only = OFF", "CREATE DATABASE d", "CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, v LONGTEXT)")
	executed := func() gtid.Set { return parse(t, s.Query(t, "SELECT @@gtid_executed")) }

	for _, checksum := range []string{"NONE", "CRC32"} {
		run("SET GLOBAL binlog_checksum = " + checksum)
		index, err := os.ReadFile(filepath.Join(s.Layout.Binlog, "binlog.index"))
		check(t, err)
		paths := strings.Fields(string(index))
		path, before, started := paths[len(paths)-1], executed().Minus(parse(t, s.Query(t, "SELECT @@gtid_purged"))), time.Now()
		want := executed()
		run(workload(tags)...)
		if *update {
			file, err := os.ReadFile(path)
			check(t, err)
			check(t, os.WriteFile(filepath.Join("testdata", strings.ToLower(checksum)+".binlog"), file, 0o644))
		}
		run("INSERT INTO d.t (v) VALUES (REPEAT('large', 200000))")
		want = executed().Minus(want)

		active, err := os.ReadFile(path)
		check(t, err)
		preamble, found, err := readAll(active)
		check(t, err)
		if !preamble.Previous.Contains(before) || !preamble.Previous.Intersect(want).IsEmpty() {
			t.Errorf("%s: previous is %s, want %s", checksum, preamble.Previous, before)
		}
		starts := map[int64]string{}
		rows, err := conn.QueryContext(t.Context(), "SHOW BINLOG EVENTS IN '"+filepath.Base(path)+"'")
		check(t, err)
		for rows.Next() {
			var pos int64
			var kind, info, other string
			check(t, rows.Scan(&other, &pos, &kind, &other, &other, &info))
			if strings.HasPrefix(kind, "Gtid") {
				starts[pos] = info
			}
		}
		check(t, rows.Err())
		var all gtid.Set
		replicated := 0
		for _, x := range found {
			if all = all.Union(x.GTID); !strings.Contains(starts[x.offset], "'"+x.GTID.String()+"'") {
				t.Errorf("%s: found %s at %d, where the server has %q", checksum, x.GTID, x.offset, starts[x.offset])
			}
			if x.Commit.Equal(time.UnixMicro(1500000000000001)) {
				replicated++
			} else if x.Commit.Before(started.Add(-time.Millisecond)) || x.Commit.After(time.Now()) {
				t.Errorf("%s: %s was committed at %s, the test began at %s", checksum, x.GTID, x.Commit, started)
			}
		}
		if !all.Equal(want) || len(found) != len(starts) || replicated != map[bool]int{false: 1, true: 2}[tags] {
			t.Errorf("%s: found %s, %d of them replicated; want %s", checksum, all, replicated, want)
		}

		run("FLUSH BINARY LOGS")
		closed, err := os.ReadFile(path)
		check(t, err)
		after, again, err := readAll(closed)
		if err != nil || len(again) != len(found) || !bytes.Equal(after.Description, preamble.Description) {
			t.Errorf("%s: the closed file reads differently: %d transactions, %v", checksum, len(again), err)
		}
		if checksummed, err := binlog.Checksummed(preamble.Description); err != nil || checksummed != (checksum == "CRC32") {
			t.Errorf("%s: checksummed is %v (%v)", checksum, checksummed, err)
		}
	}
	t.Log("MySQL", version)
}
