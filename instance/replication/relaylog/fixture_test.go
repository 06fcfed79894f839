package relaylog_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/disktest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(time.Minute); !holds(); <-tick.C {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// instance is a server with the manager's use of a Guard.
type instance struct {
	*mysqltest.Server

	guard   *relaylog.Guard
	disk    *disktest.Disk
	cluster *api.Cluster
	// primary is what the Guard sees as the writable primary; nil for none.
	primary *instance
	// options are added to every start. truncations counts the starts with the Guard's option.
	options     []string
	truncations atomic.Int32
	// boots counts the losses of the page cache.
	boots      int
	background atomic.Bool
}

func newInstance(t *testing.T, name string, o mysqltest.Options, onDisk bool) *instance {
	t.Helper()
	var base string
	if onDisk {
		base = t.TempDir()
	}
	i := &instance{Server: mysqltest.New(t, name, o)}
	i.FromTemplate(t)
	check(t, os.MkdirAll(i.Layout.State, 0o750))
	if onDisk {
		content, mount := filepath.Join(base, "content"), filepath.Join(base, "mount")
		check(t, os.Mkdir(content, 0o750))
		check(t, os.Mkdir(mount, 0o750))
		for _, dir := range []string{i.Layout.State, i.Layout.Data, i.Layout.Binlog} {
			check(t, os.Rename(dir, filepath.Join(content, filepath.Base(dir))))
			check(t, os.Symlink(filepath.Join(mount, filepath.Base(dir)), dir))
		}
		i.disk = disktest.New(t, content, mount).Copy(t)
		t.Cleanup(i.kill) // before the disk is unmounted
	}
	i.cluster = &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "another"}}
	i.start(t)
	return i
}

// start starts the server as a new container does: the Guard remembers nothing.
func (i *instance) start(t *testing.T) {
	t.Helper()
	log := mysqltest.Log(t, i.Name)
	i.guard = relaylog.NewGuard(relaylog.Options{
		Server: i.SQL, StateDir: i.Layout.State, DataDir: i.Layout.Data, LogDir: i.Layout.Binlog, Log: log,
		Cache: fmt.Sprint("boot ", i.boots), PauseRole: func(context.Context) (func(), error) { return func() {}, nil },
		Cluster: func() *api.Cluster { return i.cluster },
		Live:    func(context.Context) (*api.Cluster, error) { return i.cluster, nil },
		Policy: func() (relaylog.Policy, bool) {
			return relaylog.Policy{SemiSync: true, Background: i.background.Load()}, true
		},
		Primary: func(ctx context.Context) *protocol.MySQL {
			if i.primary == nil {
				return nil
			}
			m, _ := i.primary.SQL.Read(ctx)
			return m
		},
	})
	i.Supervisor = mysqld.NewSupervisor(mysqld.SupervisorOptions{
		Dialect: i.SQL.Dialect(), Reaper: i.Reaper, Log: log,
		Prepare: func(ctx context.Context) (mysqld.Command, error) {
			if err := i.guard.CheckFiles(); err != nil {
				return mysqld.Command{}, err
			}
			extra, err := i.guard.BeforeStart(ctx, i.Name, func() *api.Cluster { return i.cluster })
			i.truncations.Add(int32(len(extra)))
			c := i.Command()
			c.Args = append(append(c.Args, i.options...), extra...)
			return c, err
		},
		Ready: func(ctx context.Context) error {
			if err := i.SQL.WaitReady(ctx); err != nil {
				return err
			}
			i.guard.Answered()
			return i.guard.AfterStart(ctx)
		},
	})
	i.Run(t)
	check(t, i.SQL.AdmitClients(t.Context()))
}

// run runs the Guard until stop is called.
func (i *instance) run(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- i.guard.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); check(t, <-done) })
	t.Cleanup(stop)
	return stop
}

// keepReceiving restarts a receiver that the Guard has stopped, as the role loop does, until stop is called.
func (i *instance) keepReceiving(t *testing.T) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var loop sync.WaitGroup
	loop.Go(func() {
		for clock.Sleep(ctx, 100*time.Millisecond) {
			m, err := i.guard.Read(t.Context())
			if err == nil && !m.Replication.IORunning && !m.Replication.Replaying {
				err = i.guard.StartReplica(t.Context())
			}
			if err != nil {
				t.Logf("restarting the receiver of %s: %v", i.Name, err)
			}
		}
	})
	return func() { cancel(); loop.Wait() }
}

// kill sends SIGKILL and waits until the server is gone.
func (i *instance) kill() {
	i.Supervisor.Hold(0)
	_ = i.Supervisor.Stop(context.Background())
}

// crash cuts the power of an instance on a disk, and kills any other.
func (i *instance) crash(t *testing.T) {
	t.Helper()
	if i.disk == nil {
		i.kill()
		return
	}
	i.disk.CutPower(t)
	i.kill()
	i.disk.Remount(t)
	i.boots++
}

func (i *instance) read(t *testing.T) *protocol.MySQL {
	t.Helper()
	m, err := i.guard.Read(t.Context())
	check(t, err)
	return m
}

func (i *instance) admin(t *testing.T, statements ...string) {
	t.Helper()
	for _, q := range statements {
		check(t, i.SQL.Execute(t.Context(), q))
	}
}

func (i *instance) rows(t *testing.T) string {
	t.Helper()
	return i.Query(t, "SELECT COUNT(*) FROM d.t")
}

// applyAll does what the role loop does before a promotion.
func (i *instance) applyAll(t *testing.T) {
	t.Helper()
	eventually(t, "the relay log is applied", func() bool {
		m := i.read(t)
		if r := m.Replication; r != nil && r.SQLErrno != 0 {
			t.Fatalf("the applier stopped: %s", r.SQLError)
		}
		if !m.Unapplied().IsEmpty() && !m.Replication.SQLRunning {
			check(t, i.guard.StartReplicaSQL(t.Context()))
		}
		return m.Unapplied().IsEmpty()
	})
	i.finishCommits(t)
}

// finishCommits waits for the commits in progress, as the STOP SLAVE of a promotion does. MariaDB's position includes a
// group commit before its rows are visible.
func (i *instance) finishCommits(t *testing.T) {
	t.Helper()
	if i.SQL.Dialect().IsMariaDB() {
		eventually(t, "the commits have finished", func() bool {
			pause, err := mysql.PauseCommits(t.Context(), i.SQL)
			return err == nil && pause.End(t.Context()) == nil
		})
	}
}

// catchUp starts replication if it is stopped, and waits until everything of the source is executed.
func (i *instance) catchUp(t *testing.T, source *instance) {
	t.Helper()
	want := source.read(t).Executed
	eventually(t, i.Name+" has caught up", func() bool {
		m := i.read(t)
		if f := m.Replication.Fault(); f != nil {
			t.Fatalf("replication stopped: %+v", f)
		}
		if !m.Replication.IORunning {
			check(t, i.guard.StartReplica(t.Context()))
		}
		return m.Replication.Connected && m.Executed.Contains(want)
	})
	i.finishCommits(t)
}

func (i *instance) source(t *testing.T, of *instance) flavor.Source {
	t.Helper()
	return of.Source(i.PKI.Issue(t, api.SubjectReplication))
}

func (i *instance) follow(t *testing.T, source *instance) {
	t.Helper()
	check(t, i.guard.Follow(t.Context(), i.source(t, source), i.read(t).Held()))
	i.catchUp(t, source)
}

// newPair returns a semi-sync primary and its replica, with an empty table d.t. onDisk names the one on a disk, if any.
func newPair(t *testing.T, onDisk string) (primary, replica *instance) {
	t.Helper()
	mysqltest.OnlyMariaDB(t, "relay log that a restart discards")
	return newPairOfAnyFlavor(t, onDisk)
}

func newPairOfAnyFlavor(t *testing.T, onDisk string) (primary, replica *instance) {
	t.Helper()
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t), Parameters: map[string]string{"max_relay_log_size": "64K"}}
	if !mysqltest.IsMySQL(t) {
		o.Parameters["enforce_storage_engine"] = ""
	}
	primary, replica = newInstance(t, "primary", o, onDisk == "primary"), newInstance(t, "replica", o, onDisk == "replica")
	check(t, primary.SQL.OpenWrites(t.Context()))
	primary.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id BIGINT AUTO_INCREMENT PRIMARY KEY, fill LONGBLOB)")
	replica.follow(t, primary)
	check(t, replica.SQL.SetSemiSync(t.Context(), false, true, 0))
	check(t, primary.SQL.SetSemiSync(t.Context(), true, true, 1))
	return primary, replica
}

// insert commits n transactions. Every fourth is larger than a relay log file.
func (i *instance) insert(t *testing.T, n int) {
	t.Helper()
	var statements []string
	for k := range n {
		statements = append(statements, fmt.Sprintf("INSERT INTO d.t (fill) VALUES (REPEAT('x', %d))", k%4/3*100_000))
	}
	i.Exec(t, statements...)
}

// load writes from four clients until enough commits have succeeded, and then runs crash while they continue. crash must
// kill the primary. It returns the ids of the commits that succeeded.
func (i *instance) load(t *testing.T, enough int, crash func()) []int64 {
	t.Helper()
	db := i.DB(t)
	var (
		mu      sync.Mutex
		acked   []int64
		writers sync.WaitGroup
	)
	for range 4 {
		writers.Go(func() {
			for n := 0; ; n++ {
				result, err := db.ExecContext(t.Context(), "INSERT INTO d.t (fill) VALUES (REPEAT('x', ?))", n%8/7*100_000)
				if err != nil {
					return
				}
				id, _ := result.LastInsertId()
				mu.Lock()
				acked = append(acked, id)
				mu.Unlock()
			}
		})
	}
	eventually(t, "enough commits have succeeded", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(acked) >= enough
	})
	crash()
	writers.Wait()
	return acked
}

// missing counts the rows that the instance lacks.
func (i *instance) missing(t *testing.T, ids []int64) (n int) {
	t.Helper()
	db := i.DB(t)
	for _, id := range ids {
		var found int
		check(t, db.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM d.t WHERE id = ?", id).Scan(&found))
		if found == 0 {
			t.Logf("%s lacks the row %d; its last row is %s", i.Name, id, i.Query(t, "SELECT COALESCE(MAX(id), 0) FROM d.t"))
		}
		n += 1 - found
	}
	return n
}

// lastRelayLog returns the path and the size of the last relay log file that has transactions.
func (i *instance) lastRelayLog(t *testing.T) (path string, size int64) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(i.Layout.Binlog, "relay.0*"))
	check(t, err)
	for _, p := range paths {
		info, err := os.Stat(p)
		check(t, err)
		if info.Size() > 600 {
			path, size = p, info.Size()
		}
	}
	return path, size
}
