package rewind

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/disktest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(2 * time.Minute); !holds(); <-tick.C {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// node is a real server.
type node struct {
	*mysqltest.Server

	volume Volume
	// disk is set if a crash is a power loss.
	disk *disktest.Disk
}

// session is the statements of one connection. The last one commits.
type session []string

func newNode(t *testing.T, name string, pki *mysqltest.PKI, onDisk bool) *node {
	t.Helper()
	mysqltest.OnlyMySQL(t, "need for this package")
	base := t.TempDir()
	n := &node{Server: mysqltest.New(t, name, mysqltest.Options{PKI: pki})}
	// A Cluster cannot enable MyISAM, but can have such tables from an adopted volume, and can enable MEMORY.
	write(t, n.Cnf, append(read(t, n.Cnf), "\n[mysqld]\ndisabled_storage_engines = ''\n"...))
	n.FromTemplate(t)
	n.volume = Volume{DataDir: n.Layout.Data, LogDir: n.Layout.Binlog}
	if onDisk {
		content, mount := filepath.Join(base, "content"), filepath.Join(base, "mount")
		check(t, os.Mkdir(content, 0o750))
		check(t, os.Mkdir(mount, 0o750))
		for _, dir := range []*string{&n.volume.DataDir, &n.volume.LogDir} {
			name := filepath.Base(*dir)
			check(t, os.Rename(*dir, filepath.Join(content, name)))
			check(t, os.Symlink(filepath.Join(mount, name), *dir))
			*dir = filepath.Join(mount, name)
		}
		n.disk = disktest.New(t, content, mount).Copy(t)
		t.Cleanup(n.kill) // before the disk is unmounted
	}
	n.start(t)
	return n
}

func (n *node) start(t *testing.T) {
	t.Helper()
	n.Supervisor.Release()
	n.Supervisor.Start()
	eventually(t, n.Name+" runs", func() bool {
		st := n.Supervisor.State()
		if st.Restarts > 0 {
			t.Fatalf("%s does not start: %+v", n.Name, st)
		}
		return st.Server == protocol.ServerRunning
	})
}

func (n *node) kill() {
	n.Supervisor.Hold(0)
	_, _ = n.Supervisor.Await(context.Background(), func(st mysqld.State) bool { return st.Pid == 0 })
}

func (n *node) crash(t *testing.T) {
	t.Helper()
	if n.disk == nil {
		n.kill()
		return
	}
	n.disk.CutPower(t)
	n.kill()
	n.disk.Remount(t)
}

func (n *node) read(t *testing.T) *protocol.MySQL {
	t.Helper()
	m, err := n.SQL.Read(t.Context())
	check(t, err)
	return m
}

func (n *node) logged(t *testing.T) int {
	t.Helper()
	name, err := n.volume.lastLog()
	check(t, err)
	all, _ := transactions(t, filepath.Join(n.volume.LogDir, name))
	return len(all)
}

func (s session) run(ctx context.Context, conn *sql.Conn) error {
	defer conn.Close()
	for _, q := range s {
		if _, err := conn.ExecContext(ctx, q); err != nil {
			return fmt.Errorf("%s: %w", q, err)
		}
	}
	return nil
}

func (n *node) connect(t *testing.T) *sql.Conn {
	t.Helper()
	db := n.DB(t)
	db.SetMaxIdleConns(0)
	conn, err := db.Conn(t.Context())
	check(t, err)
	return conn
}

func (n *node) commit(t *testing.T, sessions ...session) {
	t.Helper()
	for _, s := range sessions {
		check(t, s.run(t.Context(), n.connect(t)))
	}
}

// block leaves the commit of each session in the binary log, waiting for an acknowledgement that nothing sends.
func (n *node) block(t *testing.T, sessions ...session) {
	t.Helper()
	check(t, n.SQL.SetSemiSync(t.Context(), true, false, 1))
	for _, s := range sessions {
		before, conn, ended := n.logged(t), n.connect(t), make(chan error, 1)
		go func() { ended <- s.run(t.Context(), conn) }()
		eventually(t, fmt.Sprint(s, " is in the binary log"), func() bool {
			if len(ended) > 0 {
				t.Fatalf("%s did not wait: %v", s, <-ended)
			}
			return n.logged(t) > before
		})
	}
}

// data describes the tables and their rows, the accounts, and the prepared XA transactions.
func (n *node) data(t *testing.T) string {
	t.Helper()
	db := n.DB(t)
	defer db.Close()
	lines := func(q string) (all []string) {
		found, err := db.QueryContext(t.Context(), q)
		check(t, err)
		defer found.Close()
		columns, err := found.Columns()
		check(t, err)
		for found.Next() {
			values, into := make([]string, len(columns)), make([]any, len(columns))
			for i := range values {
				into[i] = &values[i]
			}
			check(t, found.Scan(into...))
			all = append(all, strings.Join(values, " "))
		}
		check(t, found.Err())
		return slices.Sorted(slices.Values(all))
	}
	tables := lines("SELECT CONCAT('d.', table_name) FROM information_schema.tables WHERE table_schema = 'd' AND table_type = 'BASE TABLE'")
	return strings.Join(slices.Concat(
		lines("CHECKSUM TABLE "+strings.Join(tables, ", ")),
		lines("SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'd'"),
		lines("SELECT table_name, index_name FROM information_schema.statistics WHERE table_schema = 'd'"),
		lines("SELECT user FROM mysql.user"), lines("XA RECOVER"),
	), "\n")
}

func (n *node) createTables(t *testing.T, names ...string) {
	t.Helper()
	check(t, n.SQL.OpenWrites(t.Context()))
	n.Exec(t, "CREATE DATABASE d")
	for _, name := range names {
		n.Exec(t, "CREATE TABLE d."+name+" (id INT PRIMARY KEY, v TEXT)", "INSERT INTO d."+name+" VALUES (1, 'a'), (2, 'b')")
	}
}

// program runs one of the server's programs, and returns its output.
func (n *node) program(t *testing.T, c mysqld.Command) string {
	t.Helper()
	var (
		mu  sync.Mutex
		out strings.Builder
	)
	c.Output = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(&out, line)
	}
	p, err := n.Reaper.Start(c)
	check(t, err)
	exit, err := p.Wait(t.Context())
	check(t, err)
	mu.Lock()
	defer mu.Unlock()
	if exit.Code != 0 {
		t.Fatalf("%v: %s: %s", c.Args, exit, &out)
	}
	return out.String()
}

// rewind crashes the server while the sessions wait, rewinds it with cut, and checks that nothing of them is left.
func (n *node) rewind(t *testing.T, cut func(keep gtid.Set), waiting ...session) {
	t.Helper()
	before, data := n.read(t), n.data(t)
	n.block(t, waiting...)
	n.crash(t)
	cut(before.Executed)
	done, err := n.volume.Last()
	check(t, err)
	printed := n.program(t, mysqltest.Command(n.Root, "usr/bin/mysqlbinlog", "--verify-binlog-checksum", done.File))
	if got := strings.Count(printed, "GTID_NEXT= '") - strings.Count(printed, "GTID_NEXT= 'AUTOMATIC'"); got != len(waiting) {
		t.Errorf("mysqlbinlog shows %d of %d transactions:\n%s", got, len(waiting), printed)
	}
	n.start(t)
	after := n.read(t)
	if !after.Executed.Equal(before.Executed) || after.ServerUUID == before.ServerUUID {
		t.Errorf("%s has executed %s; %s had %s", after.ServerUUID, after.Executed, before.ServerUUID, before.Executed)
	}
	if got := n.data(t); got != data {
		t.Errorf("the data is\n%s\nand was\n%s", got, data)
	}
}

func (n *node) cut(t *testing.T) func(gtid.Set) {
	t.Helper()
	return func(keep gtid.Set) {
		if done, err := n.volume.Cut(t.Context(), keep, 2); done == nil {
			t.Fatalf("nothing was cut: %v", err)
		}
	}
}

func TestCrashRecoveryRollsBackWhatWasCut(t *testing.T) {
	t.Parallel()
	n := newNode(t, "primary", nil, false)
	n.createTables(t, "t", "dropped")
	n.rewind(t, n.cut(t), session{"INSERT INTO d.t VALUES (3, 'c')"}, session{"DROP TABLE d.dropped"})
}

// follow makes the server a replica, and returns once it has the same data as its source.
func (n *node) follow(t *testing.T, source *node) {
	t.Helper()
	check(t, n.Follow(t.Context(), source.Source(n.PKI.Issue(t, api.SubjectReplication))))
	want := source.Query(t, "SELECT @@gtid_executed")
	eventually(t, n.Name+" has caught up", func() bool {
		if fault := n.read(t).Replication.Fault(); fault != nil {
			t.Fatalf("replication stopped: %+v", fault)
		}
		return n.Query(t, "SELECT GTID_SUBSET('"+want+"', @@gtid_executed)") == "1"
	})
	if got, want := n.data(t), source.data(t); got != want || !n.read(t).Executed.Equal(source.read(t).Executed) {
		t.Fatalf("the replica has\n%s\nand its source\n%s", got, want)
	}
	check(t, n.SQL.ResetReplicaAll(t.Context()))
}

func prepare(xid string, id int) session {
	return session{"XA START '" + xid + "'", fmt.Sprintf("INSERT INTO d.x VALUES (%d, 'xa')", id), "XA END '" + xid + "'", "XA PREPARE '" + xid + "'"}
}

func onePhase(xid string, id int) session {
	return append(prepare(xid, id)[:3], "XA COMMIT '"+xid+"' ONE PHASE")
}

func compressed(s session) session {
	return append(session{"SET binlog_transaction_compression = ON"}, s...)
}

// After each crash the clients repeat their statements on the new primary, and the rewound server replicates them.
func TestARewoundPrimaryRejoins(t *testing.T) {
	mysqltest.Extended(t)
	for name, onDisk := range map[string]bool{"kill": false, "power loss": true} {
		t.Run(name, func(t *testing.T) {
			pki := mysqltest.NewPKI(t)
			primary, replica := newNode(t, "one", pki, onDisk), newNode(t, "two", pki, onDisk)
			primary.createTables(t, "t", "x", "beat", "dropped", "copied", "indexed", "renamed", "truncated")
			changes := []session{
				{"INSERT INTO d.t VALUES (3, 'c')"},
				{flavor.NumberStamp(1), "INSERT INTO d.beat VALUES (3, 'heartbeat')"},
				{flavor.NumberStamp(2), "COMMIT"},
				{"BEGIN", "UPDATE d.t SET v = 'u' WHERE id = 1", "DELETE FROM d.t WHERE id = 2", "COMMIT"},
				compressed(session{"INSERT INTO d.t VALUES (4, REPEAT('z', 50000))"}),
				{"SET binlog_format = STATEMENT", "INSERT INTO d.t VALUES (5, 'statement')"},
			}
			if mysqltest.Flavor(t).Version.AtLeast(8, 3, 0) {
				changes = append(changes, session{"SET gtid_next = 'AUTOMATIC:blue'", "INSERT INTO d.t VALUES (6, 'tagged')"})
			}
			for _, c := range []struct{ before, waiting []session }{
				{waiting: changes},
				{waiting: []session{
					{"CREATE TABLE d.created (id INT PRIMARY KEY)"},
					{"DROP TABLE d.dropped"},
					{"ALTER TABLE d.copied ADD COLUMN c INT, ALGORITHM = COPY"},
					{"ALTER TABLE d.indexed ADD INDEX i (v(5))"},
					{"RENAME TABLE d.renamed TO d.moved"},
					{"TRUNCATE TABLE d.truncated"},
					{"CREATE TABLE d.selected (id INT PRIMARY KEY) SELECT id FROM d.t"},
					{"CREATE VIEW d.v AS SELECT id FROM d.t"},
					{"CREATE USER u"}, // Last, because it blocks logins.
				}},
				{
					before:  []session{prepare("committed", 3), prepare("aborted", 4)},
					waiting: []session{prepare("new", 5), {"XA COMMIT 'committed'"}, {"XA ROLLBACK 'aborted'"}, onePhase("one", 6), compressed(prepare("small", 7))},
				},
			} {
				primary.commit(t, c.before...)
				replica.follow(t, primary)
				primary.rewind(t, primary.cutInSteps(t), c.waiting...)
				primary, replica = replica, primary
				check(t, primary.SQL.OpenWrites(t.Context()))
				primary.commit(t, c.waiting...)
			}
			replica.follow(t, primary)
		})
	}
}

// cutInSteps validates the configuration, as the manager may before its decision. It then crashes after ever more steps
// of a rewind, and starts over each time.
func (n *node) cutInSteps(t *testing.T) func(gtid.Set) {
	t.Helper()
	return func(keep gtid.Set) {
		validate := n.Command()
		validate.Args = append(validate.Args, mysqltest.Dialect(t).Programs.Validate...)
		n.program(t, validate)
		r, err := n.volume.plan(t.Context(), keep)
		check(t, err)
		commit, finish := n.volume.commitSteps(r), n.volume.finishSteps(r)
		for i := range commit {
			check(t, n.volume.Finish())
			check(t, run(commit[:i+1]))
		}
		n.crash(t)
		for i := range len(finish) - 2 { // up to the renaming of the record
			check(t, run(finish[:i+1]))
		}
		n.crash(t)
		check(t, n.volume.Finish())
		n.crash(t)
	}
}

// The rules never cut a completed commit. If one is cut anyway, its data must not stay without its GTID.
func TestACompletedCommitThatIsCutShowsAsDivergence(t *testing.T) {
	mysqltest.Extended(t)
	for name, onDisk := range map[string]bool{"kill": false, "power loss": true} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, "primary", nil, onDisk)
			n.createTables(t, "t", "x")
			for _, c := range []struct {
				commit  session
				flushed bool
			}{
				{session{"INSERT INTO d.t VALUES (3, 'c')"}, true},
				{session{"ALTER TABLE d.t ADD COLUMN c INT"}, true},
				{onePhase("one", 3), true},
				{prepare("two", 4), true},
				{session{"XA COMMIT 'two'"}, true},
				// InnoDB does not flush the commit itself, since the binary log has it.
				{session{"UPDATE d.t SET v = 'u' WHERE id = 1"}, false},
			} {
				check(t, n.SQL.OpenWrites(t.Context()))
				keep, data := n.read(t).Executed, n.data(t)
				n.commit(t, c.commit)
				if c.flushed {
					n.Exec(t, "FLUSH LOCAL ENGINE LOGS")
				}
				n.crash(t)
				n.cut(t)(keep)
				n.start(t)
				errant, stays := n.read(t).Executed.Minus(keep), n.data(t) != data
				t.Logf("%s, flushed %t: the data stays: %t, errant: %q", c.commit, c.flushed, stays, errant)
				if stays != (errant.Count() == 1) || c.flushed && !stays {
					t.Fail()
				}
			}
		})
	}
}

func TestWhatCrashRecoveryCannotUndoIsRefused(t *testing.T) {
	mysqltest.Extended(t)
	n := newNode(t, "primary", nil, false)
	n.createTables(t, "t", "x")
	n.commit(t, compressed(onePhase("used", 3)))
	for _, s := range []session{
		{"FLUSH PRIVILEGES"},
		{"ANALYZE TABLE d.t"},
		{"CREATE DATABASE e"},
		{"DROP DATABASE e"},
		compressed(prepare("used", 4)),
		{"CREATE TABLE d.m (id INT) ENGINE = MyISAM"},
		{"INSERT INTO d.m VALUES (1)"},
		compressed(session{"INSERT INTO d.m VALUES (2)"}),
		{"SET binlog_format = STATEMENT", "INSERT INTO d.m VALUES (3)"},
		{"BEGIN", "INSERT INTO d.m VALUES (4)", "INSERT INTO d.t VALUES (3, 'c')", "COMMIT"},
		{"DROP TABLE d.t"},
		{"DROP TABLE d.m"},
	} {
		keep := n.read(t).Executed
		n.commit(t, s)
		if r, err := n.volume.plan(t.Context(), keep); reasonOf(err) != NotAtomic {
			t.Errorf("%s: got %+v, %v", s, r, err)
		}
	}
}
