package mycnf_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// realServer is the mysqld of an unpacked root file system, run through that file system's own loader.
type realServer struct {
	root, dir string
	in        mycnf.Input
}

// newRealServer skips the test if no server is available. The input's paths are in a temporary directory.
func newRealServer(t *testing.T, changes ...func(*mycnf.Input)) *realServer {
	t.Helper()
	root := os.Getenv("CNMSQL_MYSQL_ROOT")
	if root == "" {
		t.Skip("CNMSQL_MYSQL_ROOT does not name an unpacked MySQL root file system")
	}
	mysqltest.OnlyMySQL(t, "MySQL's options and relay log recovery")
	dir, err := os.MkdirTemp("", "mycnf") // t.TempDir is too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s := &realServer{root: root, dir: dir}
	version, err := s.command("mysqld", "--no-defaults", "--version").Output()
	if err != nil {
		t.Fatal(err)
	}
	s.in = healthy(t, string(version), func(in *mycnf.Input) {
		in.DataDir, in.BinlogDir, in.TmpDir = dir+"/data", dir+"/log", dir+"/tmp"
		in.SocketPath, in.PidFile = dir+"/sock", dir+"/pid"
		in.TLS = mycnf.TLS{}
	})
	for _, change := range changes {
		change(&s.in)
	}
	for _, d := range []string{s.in.DataDir, s.in.BinlogDir, s.in.TmpDir} {
		if err := os.MkdirAll(d, 0o750); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *realServer) command(program string, args ...string) *exec.Cmd {
	dir := "usr/bin"
	if program == "mysqld" {
		dir = "usr/sbin"
	}
	libraries := filepath.Join(s.root, "usr/lib/x86_64-linux-gnu")
	args = append([]string{"--library-path", libraries, filepath.Join(s.root, dir, program)}, args...)
	return exec.Command(filepath.Join(s.root, "usr/lib64/ld-linux-x86-64.so.2"), args...)
}

// mysqld returns the server's command, with the rendered file and the options that its nonstandard location needs.
func (s *realServer) mysqld(t *testing.T, args ...string) (*exec.Cmd, *bytes.Buffer) {
	t.Helper()
	file := s.dir + "/my.cnf"
	if err := os.WriteFile(file, []byte(render(t, s.in)), 0o600); err != nil {
		t.Fatal(err)
	}
	share := s.root + "/usr/share/mysql"
	place := []string{
		"--defaults-file=" + file, "--user=root", "--basedir=" + s.root + "/usr", "--lc-messages-dir=" + share, "--character-sets-dir=" + share + "/charsets",
		"--plugin-dir=" + s.root + "/usr/lib/mysql/plugin", "--bind-address=127.0.0.1",
	}
	cmd := s.command("mysqld", append(place, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	return cmd, &stderr
}

func TestARealServerFindsTheFileValid(t *testing.T) {
	for name, changes := range map[string][]func(*mycnf.Input){"plain": nil, "semi-sync": {semiSync}, "everything": {everything}} {
		s := newRealServer(t, changes...)
		cmd, stderr := s.mysqld(t, "--validate-config")
		err := cmd.Run()
		if complaints := regexp.MustCompile(`(?m)^.*(\[ERROR\]|deprecated|unknown).*$`).FindAllString(stderr.String(), -1); err != nil || len(complaints) > 0 {
			t.Errorf("%s: %v\n%s", name, err, stderr)
		}
	}
}

func TestARealServerReadsValuesAsTheyWereGiven(t *testing.T) {
	values := []string{
		"", "a#b", "a;b", "a b", " a ", "a'b", `a"b`, `a\b`, `\`, `\\`, `"`, `'`, `\"`, `"#"`, `'#'`, `\#`, `a\nb`, `a\sb`, "é", "[client]", "!include /etc/x", "%p@/:?", "=", "a=b",
		"--x", "# x", `"a" 'b' # "c"`, strings.Repeat("x", 3900), `\'\"\`, "$(x) `x` ${x}",
	}
	want := ""
	s := newRealServer(t, func(in *mycnf.Input) {
		in.Parameters = map[string]string{}
		for i, value := range values {
			in.Parameters[fmt.Sprintf("x_%03d", i)] = value
			want += fmt.Sprintf("--x_%03d=%s ", i, value)
		}
	})
	cmd, _ := s.mysqld(t)
	// loader, its two arguments, program and --defaults-file: --print-defaults has to follow that one directly.
	cmd.Args = append(cmd.Args[:5:5], "--print-defaults")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(out), want) {
		t.Errorf("want %s\nin   %s", want, out)
	}
}

// TestRefusedOptionsOfARealServer lists the server's options that a user may not set. Review the golden file to find
// any that is refused by accident.
func TestRefusedOptionsOfARealServer(t *testing.T) {
	_, table, found := strings.Cut(help(t), "---- ---")
	if !found {
		t.Fatal("no table of options in the help text")
	}
	var got strings.Builder
	for row := range strings.SplitSeq(table, "\n") {
		name, _, _ := strings.Cut(row, " ")
		value := "50"
		switch name {
		case "tls-version":
			value = "TLSv1.3"
		case "disabled-storage-engines":
			value = "MyISAM,ARCHIVE,CSV"
		case "default-time-zone":
			value = "+02:00"
		case "max-allowed-packet", "replica-max-allowed-packet", "slave-max-allowed-packet":
			value = "1G"
		case "default-storage-engine", "default-tmp-storage-engine":
			value = "InnoDB"
		case "protocol-compression-algorithms":
			value = "uncompressed"
		}
		if regexp.MustCompile(`^[a-z][a-z0-9-]+$`).MatchString(name) && len(mycnf.Target{SemiSync: true}.Check(map[string]string{name: value})) > 0 {
			got.WriteString(name + "\n")
		}
	}
	expectGolden(t, "testdata/refused-9.7.txt", got.String())
}

// The warnings about misspelled parameters rely on this list.
func TestARealServerHasTheOptionsThatAreListed(t *testing.T) {
	var got strings.Builder
	for _, m := range regexp.MustCompile(`(?m)^  (?:-., )?--([a-z][a-z0-9-]+)`).FindAllStringSubmatch(help(t), -1) {
		got.WriteString(m[1] + "\n")
	}
	expectGolden(t, "options-9.7.txt", got.String())
}

// help returns a real server's help text. The data that it is compared with is from 9.7.
func help(t *testing.T) string {
	t.Helper()
	s := newRealServer(t, semiSync)
	if !strings.HasPrefix(s.in.Server.Version.String(), "9.7.") {
		t.Skipf("the golden file is for 9.7, this is %s", s.in.Server.Version)
	}
	cmd, _ := s.mysqld(t, "--verbose", "--help")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return string(out)
}

func TestSectionsReadByRealServerAreChecked(t *testing.T) {
	_, line, _ := strings.Cut(help(t), "The following groups are read: ")
	line, _, _ = strings.Cut(line, "\n")
	sections := strings.Fields(line)
	if !slices.Contains(sections, "mysqld") {
		t.Errorf("the server names no sections: %q", sections)
	}
	for _, section := range sections {
		if len((mycnf.Target{}).CheckFile("a.cnf", "["+section+"]\nserver_id = 7")) == 0 {
			t.Errorf("[%s] is taken for another program's", section)
		}
	}
}

func TestSizeParsingMatchesRealServer(t *testing.T) {
	t.Parallel()
	s := newRealServer(t)
	for _, text := range []string{"65536", "64k", "64Ki", "1KK", "10Gi", "10GB", "2T", "10 GB", "1.5G", "80%", "lots"} {
		cmd, _ := s.mysqld(t, "--max-heap-table-size="+text, "--verbose", "--help")
		out, err := cmd.Output()
		parameters := map[string]string{"max_heap_table_size": text}
		if refused := len((mycnf.Target{}).Check(parameters)) > 0; refused != (err != nil) {
			t.Errorf("%s: the server says %v, and we refuse it: %t", text, err, refused)
		}
		_, want := mycnf.Size(parameters, "max_heap_table_size")
		want = max(want, 16384) // the server's minimum
		if read := regexp.MustCompile(`(?m)^max-heap-table-size +(\d+)$`).FindStringSubmatch(string(out)); read == nil || read[1] != fmt.Sprint(want) {
			t.Errorf("%s: the server reads %q, we %d", text, read, want)
		}
	}
}

func TestARealServerStartsReadOnlyWhateverWasPersisted(t *testing.T) {
	t.Parallel()
	s := newRealServer(t, everything, func(in *mycnf.Input) {
		in.MemoryLimitBytes, in.Port = 0, 13799
		delete(in.Parameters, "init_connect")
	})
	s.initialise(t)
	const question = `SELECT CONCAT_WS(' ', @@offline_mode, @@super_read_only, @@read_only, @@skip_replica_start, @@relay_log_recovery, @@gtid_mode, @@server_id, @@report_host, @@replica_net_timeout,
		@@rpl_semi_sync_source_enabled, @@rpl_semi_sync_replica_enabled, @@rpl_semi_sync_source_timeout, @@rpl_semi_sync_source_wait_point, @@sync_relay_log, @@binlog_format,
		@@innodb_io_capacity, @@max_connections, (SELECT COUNT(*) FROM information_schema.plugins
			WHERE plugin_name IN ('clone', 'rpl_semi_sync_source', 'rpl_semi_sync_replica') AND plugin_status = 'ACTIVE'))`
	const want = "1 1 1 1 0 ON 2 c1-2.db.svc 10 0 0 3600000 AFTER_SYNC 1 MIXED 1000 500 3"
	for _, start := range []string{"first", "second"} {
		server := s.start(t)
		if got := s.query(t, question); got != want {
			t.Errorf("%s start:\n got %s\nwant %s", start, got, want)
		}
		s.query(t, "SET PERSIST offline_mode = OFF; SET PERSIST super_read_only = OFF; SET PERSIST read_only = OFF")
		s.onlyInnoDB(t)
		s.query(t, "SET PERSIST rpl_semi_sync_source_enabled = ON") // from here on a commit would wait for ever
		server.stop(t)
	}
	if persisted, err := os.ReadFile(s.in.DataDir + "/mysqld-auto.cnf"); err != nil || !bytes.Contains(persisted, []byte("super_read_only")) {
		t.Errorf("nothing was persisted, so the second start shows nothing: %v", err)
	}
}

// onlyInnoDB checks that clients can create only InnoDB tables.
func (s *realServer) onlyInnoDB(t *testing.T) {
	t.Helper()
	s.query(t, "CREATE DATABASE IF NOT EXISTS engines")
	others := strings.Fields(s.query(t, "SELECT engine FROM information_schema.engines WHERE support = 'YES' AND engine <> 'PERFORMANCE_SCHEMA'"))
	if !slices.Contains(others, "MyISAM") {
		t.Errorf("the server has no MyISAM, so nothing is shown: %v", others)
	}
	for _, engine := range others {
		var refused *driver.MySQLError
		if _, err := s.ask(t.Context(), "SET sql_mode = NO_ENGINE_SUBSTITUTION; CREATE TABLE engines.t (i INT NOT NULL) ENGINE="+engine); !errors.As(err, &refused) || refused.Number != 3161 {
			t.Errorf("%s: %v, want it to be disabled", engine, err)
		}
		// Dumps are loaded with such an sql_mode.
		s.query(t, "SET sql_mode = ''; DROP TABLE IF EXISTS engines.t; CREATE TABLE engines.t (i INT NOT NULL) ENGINE="+engine)
		if got := s.query(t, "SELECT engine FROM information_schema.tables WHERE table_schema = 'engines'"); got != "InnoDB" {
			t.Errorf("%s: without NO_ENGINE_SUBSTITUTION the table is of the engine %q", engine, got)
		}
		s.query(t, "DROP TABLE engines.t")
	}
}

// running is a server that a test has started. It is killed at the end of the test at the latest.
type running struct {
	cmd    *exec.Cmd
	stderr *bytes.Buffer
	exited chan error
}

// small keeps a server's memory and its start small.
var small = []string{
	"--loose-innodb-redo-log-capacity=32M", "--innodb-buffer-pool-size=64M", "--performance-schema-max-table-instances=400",
	"--performance-schema-max-thread-instances=300", "--performance-schema-events-waits-history-long-size=10",
	"--performance-schema-events-statements-history-long-size=10", "--performance-schema-events-stages-history-long-size=10",
	"--performance-schema-events-transactions-history-long-size=10", "--performance-schema-digests-size=100",
	"--performance-schema-accounts-size=10", "--performance-schema-users-size=10", "--performance-schema-hosts-size=10", "--innodb-log-buffer-size=1M",
}

// start returns when the server responds. The options override the file.
func (s *realServer) start(t *testing.T, options ...string) *running {
	t.Helper()
	cmd, stderr := s.mysqld(t, slices.Concat(small, options)...)
	return s.run(t, cmd, stderr)
}

// run starts a command that is or contains the server, and returns when the server answers.
func (s *realServer) run(t *testing.T, cmd *exec.Cmd, stderr *bytes.Buffer) *running {
	t.Helper()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	r := &running{cmd, stderr, make(chan error, 1)}
	go func() {
		r.exited <- cmd.Wait()
		close(r.exited)
	}()
	t.Cleanup(r.kill)
	answers := func() bool { _, err := s.ask(t.Context(), "SELECT 1"); return err == nil }
	for deadline := time.After(3 * time.Minute); !answers(); {
		select {
		case err := <-r.exited:
			t.Fatalf("the server ended: %v\n%s", err, stderr)
		case <-deadline:
			r.kill()
			t.Fatalf("the server does not answer\n%s", stderr)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return r
}

func (r *running) kill() {
	_ = r.cmd.Process.Kill()
	for range r.exited { // until it is closed
	}
}

func (r *running) stop(t *testing.T) {
	t.Helper()
	if err := r.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	select {
	case err := <-r.exited:
		if err != nil {
			t.Errorf("the server ended: %v\n%s", err, r.stderr)
		}
	case <-time.After(60 * time.Second):
		t.Error("the server does not stop")
		r.kill()
	}
	if !strings.Contains(r.stderr.String(), "ready for connections") {
		t.Errorf("the error log does not go to standard error:\n%s", r.stderr)
	}
}

// initialise creates an empty data directory.
func (s *realServer) initialise(t *testing.T) {
	t.Helper()
	cmd, stderr := s.mysqld(t, "--initialize-insecure", "--loose-innodb-redo-log-capacity=32M", "--skip-log-bin", "--performance-schema=OFF",
		"--innodb-flush-method=nosync", "--innodb-doublewrite=OFF", "--innodb-flush-log-at-trx-commit=0")
	// The server loads no plugins while it initializes, so it does not know their options.
	loose := strings.ReplaceAll(render(t, s.in), "\nrpl_semi_sync_", "\nloose_rpl_semi_sync_")
	if err := os.WriteFile(s.dir+"/my.cnf", []byte(loose), 0o600); err != nil {
		t.Fatal(err)
	}
	if cmd.Run() != nil {
		t.Fatalf("initialising: %s", stderr)
	}
}

// connect returns connections as root. No statement may take longer than minutes.
func (s *realServer) connect() (*sql.DB, error) {
	c := driver.NewConfig()
	c.Net, c.Addr, c.User, c.MultiStatements, c.Logger = "unix", s.in.SocketPath, "root", true, &driver.NopLogger{}
	c.ReadTimeout = 3 * time.Minute // an unacknowledged commit would wait forever
	connector, err := driver.NewConnector(c)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", s.in.SocketPath, err)
	}
	return sql.OpenDB(connector), nil
}

// query runs statements and returns their result, one line per row.
func (s *realServer) query(t *testing.T, statements string) string {
	t.Helper()
	lines, err := s.ask(t.Context(), statements)
	if err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
	return strings.Join(lines, "\n")
}

func (s *realServer) ask(ctx context.Context, statements string) (lines []string, err error) {
	db, err := s.connect()
	if err != nil {
		return nil, err
	}
	defer db.Close()
	rows, err := db.QueryContext(ctx, statements)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		columns, err := rows.Columns()
		if err != nil {
			return nil, err
		}
		values, places := make([]sql.NullString, len(columns)), make([]any, len(columns))
		for i := range values {
			places[i] = &values[i]
		}
		for rows.Next() {
			if err := rows.Scan(places...); err != nil {
				return nil, err
			}
			var texts []string
			for _, v := range values {
				texts = append(texts, v.String)
			}
			lines = append(lines, strings.Join(texts, "\t"))
		}
	}
	return lines, rows.Err()
}
