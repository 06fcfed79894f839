package errant

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// transactionsOf reads a binary log to its end, and verifies its checksums.
func transactionsOf(t *testing.T, path string) (all []gtid.Set) {
	t.Helper()
	check(t, withFile(path, func(f *logFile) error {
		for {
			next, err := f.scanner.Next()
			if errors.Is(err, io.EOF) {
				return nil
			}
			check(t, err)
			_, err = f.scanner.WriteTo(io.Discard)
			check(t, err)
			all = append(all, single(next))
		}
	}))
	return all
}

func union(sets []gtid.Set) (all gtid.Set) {
	for _, s := range sets {
		all = all.Union(s)
	}
	return all
}

// recorded returns a directory with a binary log that a MySQL server wrote, and its transactions.
func recorded(t *testing.T) (dir string, all []gtid.Set) {
	t.Helper()
	content, err := os.ReadFile("../../../internal/mysql/binlog/testdata/crc32.binlog")
	check(t, err)
	dir = t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "binlog.000001"), content, 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "binlog.index"), []byte("/elsewhere/binlog.000001\n"), 0o600))
	return dir, transactionsOf(t, filepath.Join(dir, "binlog.000001"))
}

func export(t *testing.T, dir string, want gtid.Set) []byte {
	t.Helper()
	var out bytes.Buffer
	check(t, Logs{Dir: func() string { return dir }}.Export(t.Context(), want, &out))
	return out.Bytes()
}

// newSaver returns the Saver of c1-1, which has a request for transactions of c1-2, whose binary logs are in logs.
func newSaver(t *testing.T, logs, want string) (*Saver, *api.ErrantCopy) {
	t.Helper()
	request := &api.ErrantCopy{Holder: "c1-1", GTIDSet: want, RequestedAt: metav1.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)}
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c1"}}
	c.Status.AutoReinit = &api.AutoReinitStatus{Repairs: []api.Repair{{Instance: "c1-2", Errant: request}}}
	dir := filepath.Join(t.TempDir(), "errant")
	return &Saver{
		Instance: "c1-1", Dir: func() string { return dir }, Cluster: func() *api.Cluster { return c }, Changed: func() {}, Log: logr.Discard(),
		Fetch: func(_ context.Context, _ string, want gtid.Set) (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(export(t, logs, want))), nil
		},
	}, request
}

func TestOnlyTheRequestedTransactionsAreSaved(t *testing.T) {
	logs, all := recorded(t)
	want := []gtid.Set{all[1], all[len(all)-1]}
	s, request := newSaver(t, logs, union(want).String())
	s.serve(t.Context())
	r := s.Report()
	if !r.Answers("c1-2", request) || !r.Done || r.Transactions != 2 || r.Problem != "" {
		t.Fatalf("the report is %+v", r)
	}
	if got := transactionsOf(t, r.File); !slices.EqualFunc(got, want, gtid.Set.Equal) {
		t.Errorf("the file has %v, want %v", got, want)
	}
}

func TestNothingIsSavedIfTheLogsLackTheTransactions(t *testing.T) {
	logs, _ := recorded(t)
	s, _ := newSaver(t, logs, "ffffffff-0000-4000-8000-000000000004:1")
	s.serve(t.Context())
	if files, _ := os.ReadDir(s.Dir()); !s.Report().Done || s.Report().File != "" || len(files) > 0 {
		t.Errorf("the report is %+v, with the files %v", s.Report(), files)
	}
}

func TestARequestToAnotherHolderIsIgnored(t *testing.T) {
	logs, all := recorded(t)
	s, request := newSaver(t, logs, all[0].String())
	request.Holder = "c1-3"
	if s.serve(t.Context()); s.Report() != nil {
		t.Errorf("the report is %+v", s.Report())
	}
}

func TestABrokenConnectionIsRetriedAndLeavesNoFile(t *testing.T) {
	logs, all := recorded(t)
	s, _ := newSaver(t, logs, union(all).String())
	working, whole := s.Fetch, export(t, logs, union(all))
	s.Fetch = func(context.Context, string, gtid.Set) (io.ReadCloser, error) {
		return io.NopCloser(io.MultiReader(bytes.NewReader(whole[:len(whole)-10]), iotest.ErrReader(io.ErrUnexpectedEOF))), nil
	}
	s.serve(t.Context())
	if files, _ := os.ReadDir(s.Dir()); s.Report().Done || s.Report().Problem == "" || len(files) > 0 {
		t.Fatalf("the report is %+v, with the files %v", s.Report(), files)
	}
	s.Fetch = working
	if s.serve(t.Context()); !s.Report().Done || s.Report().Transactions != int64(len(all)) {
		t.Errorf("after the retry, the report is %+v", s.Report())
	}
}

func TestAnIncompleteFileEndsAtAWholeTransaction(t *testing.T) {
	logs, all := recorded(t)
	whole := export(t, logs, union(all))
	for name, tc := range map[string]struct{ input, limit int }{"too large": {len(whole), len(whole) - 1}, "torn": {len(whole) - 1, MaxSize}} {
		path := filepath.Join(t.TempDir(), "saved")
		s, err := save(t.Context(), bytes.NewReader(whole[:tc.input]), union(all), path, int64(tc.limit))
		check(t, err)
		if got := len(transactionsOf(t, path)); got != len(all)-1 || s.transactions != int64(got) || s.problem == "" {
			t.Errorf("%s: %+v, and the file has %d of %d transactions", name, s, got, len(all))
		}
	}
}

func TestOnlyTheNewestFilesAreKept(t *testing.T) {
	logs, all := recorded(t)
	s, request := newSaver(t, logs, all[0].String())
	var want []string
	for range MaxFiles + 2 {
		request.RequestedAt.Time = request.RequestedAt.Add(time.Hour)
		s.serve(t.Context())
		want = append(want, s.Report().File)
	}
	if got, _ := filepath.Glob(filepath.Join(s.Dir(), "*")); !slices.Equal(got, want[2:]) {
		t.Errorf("kept %q, want %q", got, want[2:])
	}
}

func TestMysqlbinlogReadsTheSavedFile(t *testing.T) {
	mysqltest.Extended(t)
	server := mysqltest.Start(t, "errant", mysqltest.Options{})
	_, err := server.Control(t).ExecContext(t.Context(), "SET GLOBAL read_only = OFF")
	check(t, err)
	executed := func() gtid.Set {
		m, err := server.SQL.Read(t.Context())
		check(t, err)
		return byNumber.Resolve(m.Executed)
	}
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (v VARCHAR(20) PRIMARY KEY)", "INSERT INTO d.t VALUES ('replicated')")
	before := executed()
	server.Exec(t, "INSERT INTO d.t VALUES ('first errant')", "FLUSH LOCAL BINARY LOGS", "INSERT INTO d.t VALUES ('second errant')")

	s, _ := newSaver(t, server.Layout.Binlog, executed().Minus(before).String())
	s.serve(t.Context())
	if r := s.Report(); r.Transactions != 2 || r.Problem != "" {
		t.Fatalf("the report is %+v", r)
	}
	var text strings.Builder
	command := mysqltest.Command(server.Root, "usr/bin/mysqlbinlog", "-v", "--verify-binlog-checksum", s.Report().File)
	command.Output = func(line string) { text.WriteString(line + "\n") }
	p, err := server.Reaper.Start(command)
	check(t, err)
	exit, err := p.Wait(t.Context())
	check(t, err)
	if out := text.String(); exit.Code != 0 || !strings.Contains(out, "first errant") || !strings.Contains(out, "second errant") || strings.Contains(out, "'replicated'") {
		t.Errorf("%s:\n%s", exit, out)
	}
}

func TestALocalWriteThatTheApplierOvertookIsSaved(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "positions")
	server := mysqltest.Start(t, "overtaken", mysqltest.Options{})
	session, err := server.Control(t).Conn(t.Context())
	check(t, err)
	defer session.Close()
	var own string
	check(t, session.QueryRowContext(t.Context(), "SELECT @@server_id").Scan(&own))
	for _, statement := range []string{
		"SET sql_log_bin = 1, gtid_seq_no = 58", "CREATE DATABASE as_former_primary",
		"CREATE DATABASE errant", "FLUSH LOCAL BINARY LOGS",
		"SET server_id = 77", "CREATE DATABASE replicated",
		"SET server_id = " + own, "CREATE DATABASE later",
	} {
		_, err := session.ExecContext(t.Context(), statement)
		check(t, err)
	}
	local := "0-" + own + "-"
	for requested, want := range map[string][]string{
		"0-77-59..60":    {local + "59", "0-77-60"},
		"0-77-60..60":    {"0-77-60"},
		local + "59..61": {local + "59", local + "61"},
	} {
		s, _ := newSaver(t, server.Layout.Binlog, requested)
		s.serve(t.Context())
		got := transactionsOf(t, s.Report().File)
		if !slices.EqualFunc(got, want, func(one gtid.Set, id string) bool { return one.Position().String() == id }) {
			t.Errorf("for %s the file has %v, want %v", requested, got, want)
		}
	}
}
