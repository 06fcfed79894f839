package replicacluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	password    = `s'e"c\ret;#%`
	waitTimeout = time.Minute
)

// pair is a writable source, and a read-only server that follows it through a Connection.
type pair struct {
	source, own *mysqltest.Server
	feed        *replicacluster.Connection
	access      protocol.SourceAccess
	files       replicacluster.AccessFiles
	versions    int
	final       gtid.Set
	lossFile    string
}

func (p *pair) Current() (protocol.SourceAccess, bool) { return p.access, true }
func (p *pair) Files() replicacluster.AccessFiles      { return p.files }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newPair(t *testing.T) *pair {
	t.Helper()
	p := &pair{source: mysqltest.Start(t, "source", mysqltest.Options{}), own: mysqltest.Start(t, "own", mysqltest.Options{})}
	must(t, p.source.SQL.OpenWrites(t.Context()))
	must(t, p.own.SQL.SetSemiSync(t.Context(), false, false, 0))
	must(t, p.own.SQL.AdmitClients(t.Context()))
	monitor := "REPLICATION CLIENT"
	if !mysqltest.IsMySQL(t) {
		monitor = "SLAVE MONITOR"
	}
	p.source.Exec(t, `CREATE USER follow IDENTIFIED BY 's''e"c\\ret;#%'`, "GRANT REPLICATION SLAVE, "+monitor+" ON *.* TO follow",
		"CREATE DATABASE app", "CREATE TABLE app.t (id BIGINT AUTO_INCREMENT PRIMARY KEY)")
	p.lossFile = filepath.Join(t.TempDir(), "loss.json")
	p.feed = p.connection(t)
	p.use(t, api.SSLVerifyIdentity, p.source.PKI.CA)
	return p
}

// connection returns the Connection of a manager that has just started.
func (p *pair) connection(t *testing.T) *replicacluster.Connection {
	t.Helper()
	memory := filepath.Join(filepath.Dir(p.lossFile), "channel")
	t.Cleanup(func() { _ = file.RemoveMemoryDir(memory) })
	c := replicacluster.NewConnection(replicacluster.ConnectionOptions{
		DataDir: p.own.Layout.Data, MemoryDir: memory,
		Server: p.own.SQL, Access: p, Clock: clock.Boot{}, LossFile: p.lossFile, Final: func() gtid.Set { return p.final },
	})
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// use sets a new version of the access.
func (p *pair) use(t *testing.T, mode api.SSLMode, caFile string) {
	t.Helper()
	ca, err := os.ReadFile(caFile)
	must(t, err)
	p.versions++
	p.files = replicacluster.AccessFiles{CA: caFile}
	p.access = protocol.SourceAccess{
		Version: protocol.SourceAccessVersion(fmt.Sprint(p.versions)), Host: "127.0.0.1", Port: p.source.Port,
		User: "follow", Password: password, SSLMode: mode, CA: string(ca),
	}
}

func executed(t *testing.T, s *mysqltest.Server) gtid.Set {
	t.Helper()
	m, err := s.SQL.Read(t.Context())
	must(t, err)
	return m.Executed
}

// write commits a transaction on the source and returns its executed set.
func (p *pair) write(t *testing.T) gtid.Set {
	t.Helper()
	p.source.Exec(t, "INSERT INTO app.t VALUES ()")
	return executed(t, p.source)
}

func (p *pair) start(t *testing.T, delay time.Duration) {
	t.Helper()
	must(t, p.feed.Start(t.Context(), replicacluster.StartOptions{Delay: delay}))
	entries, err := os.ReadDir(p.own.Layout.Data)
	must(t, err)
	for _, e := range entries {
		if !e.Type().IsRegular() || filepath.Ext(e.Name()) != ".info" {
			continue
		}
		if text, _ := os.ReadFile(filepath.Join(p.own.Layout.Data, e.Name())); strings.Contains(string(text), password) {
			t.Errorf("%s has the source's password", e.Name())
		}
	}
}

func (p *pair) await(t *testing.T, want func(*role.Channel) bool) (c *role.Channel) {
	t.Helper()
	gomega.NewWithT(t).Eventually(func() bool {
		var err error
		c, err = p.feed.Observe(t.Context())
		must(t, err)
		return want(c)
	}).WithTimeout(waitTimeout).Should(gomega.BeTrue(), func() string { return fmt.Sprintf("channel %+v, problem %+v", c, c.Problem) })
	return c
}

func (p *pair) awaitExecuted(t *testing.T, set gtid.Set) {
	t.Helper()
	p.await(t, func(*role.Channel) bool { return executed(t, p.own).Contains(set) })
}

func (p *pair) awaitProblem(t *testing.T, reason protocol.SourceReason) {
	t.Helper()
	got := p.await(t, func(c *role.Channel) bool { return c.Problem != nil }).Problem
	if got.Reason != reason || strings.Contains(got.Message, p.access.Password) {
		t.Errorf("problem %+v, want %s and no password", got, reason)
	}
}

// TestSourceChannel runs its parts in order on one pair.
func TestSourceChannel(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	for _, part := range []struct {
		name string
		test func(*testing.T, *pair)
	}{
		{"every sslMode replicates", everyModeReplicates},
		{"errors have reasons", errorsHaveReasons},
		{"a blocked applier does not delay a stop", blockedApplierIsStopped},
		{"the applier stops at a GTID set", applierStopsAtSet},
		{"the lock and the channel end with the lease", withdrawEndsLockAndChannel},
		{"a delayed relay log is applied without the source", delayedRelayLogIsDrained},
		{"the channel is recreated after a crash", channelIsRecreatedAfterCrash},
		{"a source with other history is refused", otherHistoryIsRefused},
		{"a loss is remembered after its GTIDs are reused", lossOutlastsReuse},
		{"a server that lost its own writes does not follow", lostOwnWritesAreNotSkipped},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, p) }) {
			return
		}
	}
}

func everyModeReplicates(t *testing.T, p *pair) {
	// DISABLED is first, so that the source has not cached the password yet.
	for _, mode := range []api.SSLMode{api.SSLDisabled, api.SSLRequired, api.SSLVerifyCA, api.SSLVerifyIdentity} {
		p.use(t, mode, p.source.PKI.CA)
		p.start(t, 0)
		p.awaitExecuted(t, p.write(t))
		state, problem := p.feed.Read(t.Context())
		if c := p.await(t, (*role.Channel).Streams); problem != nil || c.Outdated || c.SourceUUID != state.ServerUUID {
			t.Errorf("%s: channel %+v, source %+v, problem %+v", mode, c, state, problem)
		}
	}
	own, err := p.own.SQL.Read(t.Context())
	must(t, err)
	source, err := p.source.SQL.Read(t.Context())
	must(t, err)
	if own.Replication != nil || source.SemiSync.Clients != 0 {
		t.Errorf("default channel %+v, %d ackers", own.Replication, source.SemiSync.Clients)
	}
	if mysqltest.IsMySQL(t) && p.own.Query(t, "SELECT MAX(User_password) FROM mysql.slave_master_info") != "" {
		t.Error("the password is stored, and would be in every clone")
	}
}

func errorsHaveReasons(t *testing.T, p *pair) {
	p.use(t, api.SSLVerifyIdentity, mysqltest.NewPKI(t).CA)
	if !p.await(t, (*role.Channel).Streams).Outdated {
		t.Error("a new access does not outdate the channel")
	}
	p.start(t, 0)
	p.awaitProblem(t, api.ReasonSourceTLS)

	p.use(t, api.SSLRequired, p.source.PKI.CA)
	p.access.Password = "not-the-password"
	p.start(t, 0)
	p.awaitProblem(t, api.ReasonSourceAccessDenied)

	p.access.Password = strings.Repeat("x", 200)
	e, ok := errors.AsType[*replicacluster.ProblemError](p.feed.Start(t.Context(), replicacluster.StartOptions{}))
	if !ok || e.Problem.Reason != api.ReasonSourceSecretInvalid {
		t.Errorf("a password that is too long: %v", e)
	}

	p.use(t, api.SSLVerifyIdentity, p.source.PKI.CA)
	p.source.Exec(t, "SET sql_log_bin = 0", "REVOKE REPLICATION SLAVE ON *.* FROM follow")
	p.start(t, 0)
	p.awaitProblem(t, api.ReasonSourcePrivileges)
	p.source.Exec(t, "SET sql_log_bin = 0", "GRANT REPLICATION SLAVE ON *.* TO follow")

	p.source.Exec(t, "SET sql_log_bin = 0", "CREATE TABLE app.late (id INT PRIMARY KEY)", "SET sql_log_bin = 1", "INSERT INTO app.late VALUES (1)")
	p.start(t, 0)
	p.await(t, func(c *role.Channel) bool { return c.ApplierFailed })
	p.awaitProblem(t, api.ReasonSourceReplicationFailed)
	must(t, p.own.SQL.OpenWrites(t.Context()))
	p.own.Exec(t, "SET sql_log_bin = 0", "CREATE TABLE app.late (id INT PRIMARY KEY)")
	must(t, p.own.SQL.SetReadOnly(t.Context()))
	p.start(t, 0)
	p.awaitExecuted(t, p.write(t))
}

func blockedApplierIsStopped(t *testing.T, p *pair) {
	reader, err := p.own.DB(t).BeginTx(t.Context(), nil)
	must(t, err)
	var rows int
	must(t, reader.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM app.t").Scan(&rows))
	p.source.Exec(t, "ALTER TABLE app.t ADD COLUMN v INT")
	p.await(t, func(*role.Channel) bool {
		locked, err := p.own.SQL.ApplierLocked(t.Context())
		return err == nil && locked
	})
	must(t, p.feed.Stop(t.Context()))
	if c := p.await(t, func(*role.Channel) bool { return true }); c.Runs() {
		t.Errorf("still running: %+v", c)
	}
	must(t, reader.Rollback())
	p.start(t, 0)
	p.awaitExecuted(t, p.write(t))
}

// leader returns a Follower that leads a replica cluster with p's running channel.
func (p *pair) leader(t *testing.T, holdsLease func() bool) (*replicacluster.Follower, func() *role.SourceFacts) {
	t.Helper()
	f := replicacluster.NewFollower(replicacluster.FollowerOptions{
		Server: p.own.SQL, Feeds: []replicacluster.Feed{p.feed}, Feed: func() replicacluster.Feed { return p.feed },
		HoldsLease: holdsLease, Changed: func() {}, Clock: clock.Boot{},
	})
	facts := func() *role.SourceFacts {
		replica := &role.ReplicaIntent{State: api.ReplicaFollowing}
		o, err := f.Observe(t.Context(), 1, replica)
		must(t, err)
		return f.Facts(o, role.Term{Pid: 1}, replica, executed(t, p.own))
	}
	facts()
	f.Decided(role.Decision{ReadOnlyPrimary: true})
	return f, facts
}

func applierStopsAtSet(t *testing.T, p *pair) {
	f, facts := p.leader(t, func() bool { return true })
	hold, err := f.Hold(t.Context(), waitTimeout)
	must(t, err)
	if _, err := f.Hold(t.Context(), waitTimeout); !errors.Is(err, replicacluster.ErrCannotHold) || !facts().Held {
		t.Errorf("a second Hold: %v", err)
	}
	target, last := p.write(t), p.write(t)
	must(t, hold.RunTo(t.Context(), target))
	if got := executed(t, p.own); !got.Equal(target) {
		t.Errorf("stopped at %s, want %s", got, target)
	}
	must(t, hold.Release())
	must(t, f.Do(t.Context(), role.Step{Kind: role.StartSource}, 0))
	p.awaitExecuted(t, last)

	ctx, cancel := context.WithCancel(t.Context())
	hold, err = f.Hold(ctx, waitTimeout)
	must(t, err)
	cancel()
	p.await(t, func(*role.Channel) bool { return !facts().Held })
	if hold.Release() == nil {
		t.Error("a Hold that ended early is reported as intact")
	}
	p.start(t, 0)
}

func withdrawEndsLockAndChannel(t *testing.T, p *pair) {
	var lost atomic.Bool
	f, facts := p.leader(t, func() bool { return !lost.Load() })
	must(t, f.Do(t.Context(), role.Step{Kind: role.TakeHandover}, 0))
	if s := facts(); !s.Locked || !s.Channel.Runs() {
		t.Fatalf("%+v", s)
	}
	lost.Store(true)
	must(t, f.Withdraw(t.Context(), func(context.Context) error { return nil }))
	for _, kind := range []role.StepKind{role.TakeHandover, role.StartSource} {
		if f.Do(t.Context(), role.Step{Kind: kind}, 0) == nil {
			t.Errorf("%q succeeds without the lease", kind)
		}
	}
	if s := facts(); s.Locked || s.Channel.Runs() {
		t.Errorf("%+v", s)
	}
}

func delayedRelayLogIsDrained(t *testing.T, p *pair) {
	p.start(t, time.Hour)
	last := p.write(t)
	p.await(t, func(c *role.Channel) bool {
		return c.Delayed && c.Delay == time.Hour && executed(t, p.own).Union(c.Received).Contains(last)
	})
	p.source.Supervisor.Kill()
	p.await(t, func(c *role.Channel) bool { return !c.Connected })
	must(t, p.feed.Drain(t.Context(), 0))
	p.awaitExecuted(t, last)
	if c := p.await(t, func(*role.Channel) bool { return true }); c.Connected || c.Delay != 0 {
		t.Errorf("%+v", c)
	}
	must(t, p.source.SQL.WaitReady(t.Context()))
	must(t, p.source.SQL.OpenWrites(t.Context()))
	p.start(t, 0)
	p.awaitExecuted(t, p.write(t))
}

func channelIsRecreatedAfterCrash(t *testing.T, p *pair) {
	p.own.Supervisor.Kill()
	must(t, p.own.Supervisor.Stop(t.Context()))
	// A clone has the channel without its files, and a power loss can leave them empty.
	files, err := filepath.Glob(filepath.Join(p.own.Layout.Binlog, "*"+replicacluster.ChannelName+"*"))
	must(t, err)
	for _, name := range files {
		must(t, os.Remove(name))
	}
	if !mysqltest.IsMySQL(t) {
		must(t, os.Truncate(filepath.Join(p.own.Layout.Data, "master-"+replicacluster.ChannelName+".info"), 0))
	}
	must(t, replicacluster.DiscardChannel(mysqltest.Dialect(t), p.own.Layout.Data, p.own.Layout.Binlog))
	p.own.Run(t)
	must(t, p.own.SQL.SetSemiSync(t.Context(), false, false, 0))
	p.start(t, 0)
	p.awaitExecuted(t, p.write(t))
	must(t, p.feed.Remove(t.Context()))
	p.await(t, func(c *role.Channel) bool { return c == nil })
}

func otherHistoryIsRefused(t *testing.T, p *pair) {
	p.write(t)
	p.source.Exec(t, "FLUSH BINARY LOGS")
	p.write(t)
	p.source.Exec(t, "FLUSH BINARY LOGS")
	// MariaDB purges a file only after its checkpoint.
	gomega.NewWithT(t).Eventually(func() bool {
		p.source.Exec(t, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
		m, err := p.source.SQL.Read(t.Context())
		return err == nil && m.Purged.Equal(m.Executed)
	}).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	p.start(t, 0)
	p.awaitProblem(t, api.ReasonSourcePurged)

	must(t, p.source.SQL.Execute(t.Context(), mysqltest.Flavor(t).ResetBinaryLogs))
	p.write(t)
	p.start(t, 0)
	p.awaitProblem(t, api.ReasonSourceDiverged)
}

// lossOutlastsReuse starts with a source that has lost its history and refuses the receiver.
func lossOutlastsReuse(t *testing.T, p *pair) {
	diverged := func(c *replicacluster.Connection) bool {
		t.Helper()
		_, problem := c.Read(t.Context())
		if problem != nil && problem.Reason != api.ReasonSourceDiverged {
			t.Fatalf("%+v", problem)
		}
		return problem != nil
	}
	reuse := func() {
		for own := executed(t, p.own); !executed(t, p.source).Contains(own); {
			p.write(t)
		}
	}
	if !diverged(p.feed) {
		t.Error("the refusal is not taken as a loss")
	}
	reuse()
	p.use(t, api.SSLRequired, p.source.PKI.CA)
	if !diverged(p.connection(t)) {
		t.Error("a restart or a new access forgets the loss")
	}

	p.final = executed(t, p.own)
	restarted := p.connection(t)
	if diverged(restarted) {
		t.Error("the loss outlasts a demotion")
	}
	must(t, p.feed.Remove(t.Context()))
	must(t, p.source.SQL.Execute(t.Context(), mysqltest.Flavor(t).ResetBinaryLogs))
	if !diverged(restarted) {
		t.Error("an executed set that shrinks is not taken as a loss")
	}
	reuse()
}

func lostOwnWritesAreNotSkipped(t *testing.T, p *pair) {
	if mysqltest.IsMySQL(t) {
		t.Skip("MySQL replicates them, with replicate_same_server_id")
	}
	own, err := p.own.SQL.Read(t.Context())
	must(t, err)
	// The source gets a transaction of the other server, which that server does not have.
	p.source.Exec(t, "SET server_id = "+own.ServerUUID, "INSERT INTO app.t VALUES ()", "SET server_id = @@global.server_id")
	p.final = executed(t, p.source)
	p.write(t)
	c := p.connection(t)
	if _, problem := c.Read(t.Context()); problem != nil {
		t.Fatalf("%+v", problem)
	}
	e, ok := errors.AsType[*replicacluster.ProblemError](c.Start(t.Context(), replicacluster.StartOptions{}))
	if !ok || e.Problem.Reason != api.ReasonSourceReplicationFailed {
		t.Errorf("starting the channel: %v", e)
	}
}
