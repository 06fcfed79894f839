package mysql_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// pair is a writable primary with a replica that follows it.
type pair struct {
	*gomega.WithT
	a, b   *mysqltest.Server
	client mysqltest.Pair
}

func newPair(t testing.TB) *pair {
	t.Helper()
	pki := mysqltest.NewPKI(t)
	p := &pair{
		WithT:  gomega.NewWithT(t),
		a:      mysqltest.Start(t, "a", mysqltest.Options{PKI: pki}),
		b:      mysqltest.Start(t, "b", mysqltest.Options{PKI: pki}),
		client: pki.Issue(t, "cnmsql-replication"),
	}
	must(t, p.a.SQL.OpenWrites(t.Context()))
	p.a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id BIGINT AUTO_INCREMENT PRIMARY KEY, v INT)")
	must(t, p.b.Follow(t.Context(), p.a.Source(p.client)))
	p.caughtUp(t, p.a, p.b)
	return p
}

// caughtUp waits until the replica has what the source has now.
func (p *pair) caughtUp(t testing.TB, source, replica *mysqltest.Server) {
	t.Helper()
	want := read(t, source).Executed
	p.Eventually(func() bool { return read(t, replica).Executed.Contains(want) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
}

// semiSync makes b acknowledge what a commits.
func (p *pair) semiSync(t testing.TB) {
	t.Helper()
	must(t, p.a.SQL.SetSemiSync(t.Context(), true, false, 1))
	must(t, p.b.SQL.SetSemiSync(t.Context(), false, true, 0))
	p.Eventually(func() int { return read(t, p.a).SemiSync.Clients }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
}

// TestTwoServers runs its parts in order on one pair. Each part starts from the state that the previous one left.
func TestTwoServers(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	for _, part := range []struct {
		name string
		test func(*testing.T, *pair)
	}{
		{"a replica reports its state", replicaReportsItsState},
		{"semi-sync is switched only where it differs", semiSyncIsSwitchedOnlyWhereItDiffers},
		{"semi-sync settings reach a running server", semiSyncSettingsReachRunningServer},
		{"only clients whose write was refused are disconnected", onlyRefusedWritersAreDisconnected},
		{"a stop leaves no session connected", prepareStopKillsAllSessions},
		{"a manual switchover", manualSwitchover},
		{"a clean stop waits for no session", cleanStopDoesNotWait},
		{"no step on a replica writes a transaction", noStepOnAReplicaWritesATransaction},
		{"no step of a promotion waits for acknowledgements", noStepOfAPromotionWaitsForAcknowledgements},
	} {
		if !t.Run(part.name, func(t *testing.T) { part.test(t, p) }) {
			return
		}
	}
}

func replicaReportsItsState(t *testing.T, p *pair) {
	ctx := t.Context()
	state := func() *protocol.Replication { return read(t, p.b).Replication }
	p.Eventually(func() int64 { return state().HeartbeatAgeMillis }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">=", 0))

	t.Run("following", func(t *testing.T) {
		r := state()
		if r.SourceHost != "127.0.0.1" || r.SourceUUID != read(t, p.a).ServerUUID || !r.IORunning || !r.Connected || !r.SQLRunning || r.SecondsBehind == nil || r.Broken() {
			t.Errorf("%+v", r)
		}
		if r.HeartbeatAgeMillis > 5000 {
			t.Errorf("the last replication heartbeat is %d ms old with one every 2 s", r.HeartbeatAgeMillis)
		}
	})
	t.Run("its own lag figure grows while a client's table lock blocks the applier", func(t *testing.T) {
		report, err := p.b.DB(t).Conn(ctx)
		p.Expect(err).NotTo(gomega.HaveOccurred())
		defer report.Close()
		p.caughtUp(t, p.a, p.b)
		p.Expect(report.ExecContext(ctx, "LOCK TABLES app.t READ")).Error().NotTo(gomega.HaveOccurred())
		p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)", "INSERT INTO app.t (v) VALUES (2)")
		p.Eventually(func() *int64 { return state().SecondsBehind }).WithTimeout(waitTimeout).Should(gomega.HaveValue(gomega.BeNumerically(">=", 3)))
		p.Expect(report.ExecContext(ctx, "UNLOCK TABLES")).Error().NotTo(gomega.HaveOccurred())
		p.caughtUp(t, p.a, p.b)
	})
	t.Run("received transactions are attributed to the source, whatever their UUID", func(t *testing.T) {
		mysqltest.OnlyMySQL(t, "received set that survives a restart")
		before := read(t, p.a)
		p.a.Exec(t, "SET gtid_next = 'ffffffff-0000-4000-8000-000000000009:1'", "INSERT INTO app.t (v) VALUES (1)", "SET gtid_next = AUTOMATIC")
		p.caughtUp(t, p.a, p.b)
		sent := func(when string) {
			t.Helper()
			m := read(t, p.b)
			if errant := m.Errant(gtid.Timeline{}, before.Executed, before.ServerUUID); m.Held().Minus(before.Executed).Count() != 1 || !errant.IsEmpty() {
				t.Errorf("%s: errant %s of %s", when, errant, m.Held())
			}
		}
		sent("at once")
		stop, cancel := context.WithTimeout(ctx, waitTimeout)
		defer cancel()
		must(t, p.b.Supervisor.Stop(stop))
		p.b.Run(t)
		sent("after a restart")
		// The relay log and the received set survive a change of source while the applier runs.
		must(t, p.b.SQL.StartReplicaSQL(ctx))
		p.b.Exec(t, "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'another.invalid'")
		if r := state(); r.SourceUUID != "" || r.Received.IsEmpty() {
			t.Errorf("the next source has not answered, and is known as %q; received %s", r.SourceUUID, r.Received)
		}
		p.b.Exec(t, "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1'")
		must(t, p.b.SQL.StartReplica(ctx))
		p.Eventually(func() bool { return state().Connected }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	})
	t.Run("its source knows its name", func(t *testing.T) {
		// A replica registers only after it has connected.
		p.Eventually(func() ([]string, error) { return p.a.SQL.ReplicaHosts(ctx) }).WithTimeout(waitTimeout).
			Should(gomega.ConsistOf(gomega.And(gomega.Not(gomega.BeEmpty()), gomega.Equal(p.b.Query(t, "SELECT @@report_host")))))
		if hosts, err := p.b.SQL.ReplicaHosts(ctx); err != nil || len(hosts) != 0 {
			t.Errorf("no replica follows it: %q, %v", hosts, err)
		}
	})
	t.Run("an idle replica receives heartbeats", func(t *testing.T) {
		beats := func() string {
			return p.b.Query(t, byFlavor(t, "SELECT COUNT_RECEIVED_HEARTBEATS FROM performance_schema.replication_connection_status",
				"SELECT VARIABLE_VALUE FROM information_schema.global_status WHERE VARIABLE_NAME = 'Slave_received_heartbeats'"))
		}
		before := beats()
		p.Eventually(beats).WithTimeout(waitTimeout).ShouldNot(gomega.Equal(before))
		p.Eventually(func() int64 { return state().HeartbeatAgeMillis }).WithTimeout(waitTimeout).
			Should(gomega.BeNumerically("<=", 1000), "the age right after a heartbeat")
	})
	t.Run("received and not applied is held", func(t *testing.T) {
		mysqltest.OnlyMySQL(t, "relay log that survives starting a thread while both are stopped")
		must(t, p.b.SQL.StopReplica(ctx))
		must(t, p.b.SQL.Execute(ctx, "START REPLICA IO_THREAD"))
		p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
		all := read(t, p.a).Executed
		p.Eventually(func() bool { return read(t, p.b).Held().Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
		if err := p.b.Follow(ctx, p.a.Source(p.client)); !errors.Is(err, mysql.ErrReceivedMore) {
			t.Errorf("left its source with something unapplied: %v", err)
		}
		must(t, p.b.SQL.Execute(ctx, "START REPLICA IO_THREAD"))
		m := read(t, p.b)
		if m.Executed.Contains(all) || m.Unapplied().Count() != 1 || m.Replication.SQLRunning {
			t.Errorf("executed %s, unapplied %s", m.Executed, m.Unapplied())
		}
		must(t, p.b.SQL.StopReplicaIO(ctx))
		must(t, p.b.SQL.StartReplicaSQL(ctx))
		p.Eventually(func() bool { return read(t, p.b).Executed.Contains(all) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
		if r := state(); r.IORunning || r.Connected || !r.SQLRunning {
			t.Errorf("with the receiver stopped: %+v", r)
		}
	})
	t.Run("the replication delay is removed", func(t *testing.T) { replicationDelayIsRemoved(t, p) })
	t.Run("another source is followed with something still to apply", func(t *testing.T) { sourceChangesWithBacklog(t, p) })
	t.Run("a row that a client has locked is seen", func(t *testing.T) { rowLockOnApplierIsDetected(t, p) })
	t.Run("what the applier stopped at", func(t *testing.T) {
		must(t, p.b.SQL.StartReplica(ctx))
		p.a.Exec(t, "CREATE TABLE app.u (v INT PRIMARY KEY)")
		p.Eventually(func() bool { return read(t, p.b).Executed.Contains(read(t, p.a).Executed) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
		replicaOnly := func(statement string) {
			if !mysqltest.IsMySQL(t) {
				must(t, p.b.SQL.Execute(ctx, statement)) // the control account is not bound by read_only, and does not log
				return
			}
			p.b.Exec(t, "SET GLOBAL super_read_only = 0", "SET sql_log_bin = 0", statement, "SET GLOBAL super_read_only = 1")
		}
		replicaOnly("INSERT INTO app.u VALUES (3)")
		p.a.Exec(t, "INSERT INTO app.u VALUES (3)")
		p.Eventually(func() string { return state().SQLError }).WithTimeout(waitTimeout).Should(gomega.And(
			gomega.ContainSubstring("app.u"), gomega.ContainSubstring("Duplicate entry '3'")))
		replicaOnly("DELETE FROM app.u")
		// START REPLICA would treat an applier that is about to stop as already running.
		p.Eventually(func() bool { return state().SQLRunning }).WithTimeout(waitTimeout).Should(gomega.BeFalse())
		must(t, p.b.SQL.StartReplica(ctx))
		p.Eventually(func() string { return state().SQLError }).WithTimeout(waitTimeout).Should(gomega.BeEmpty())
	})
	t.Run("a source that is gone", func(t *testing.T) {
		must(t, p.b.SQL.StartReplica(ctx))
		p.Eventually(func() bool { return state().Connected }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
		stop, cancel := context.WithTimeout(ctx, waitTimeout)
		defer cancel()
		must(t, p.a.Supervisor.Stop(stop))
		p.Eventually(func() bool { return state().Connected }).WithTimeout(waitTimeout).Should(gomega.BeFalse())
		p.Eventually(func() int { return state().IOErrno }).WithTimeout(waitTimeout).ShouldNot(gomega.BeZero())
		if r := state(); !r.IORunning || r.Broken() || r.IOError == "" {
			t.Errorf("while it tries to connect: %+v", r)
		}
		p.a.Run(t)
		must(t, p.a.SQL.OpenWrites(ctx))
		p.Eventually(func() bool { return state().Connected }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	})
	t.Run("another source is not followed with more than was compared", func(t *testing.T) {
		known := read(t, p.b).Held()
		p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
		p.caughtUp(t, p.a, p.b)
		if err := p.b.SQL.Follow(ctx, p.a.Source(p.client), known); !errors.Is(err, mysql.ErrReceivedMore) {
			t.Errorf("followed: %v", err)
		}
	})
	t.Run("a partial transaction does not block a change of source", func(t *testing.T) {
		onlyAPartArrives(t, p)
		known := read(t, p.b).Held()
		// STOP REPLICA would wait here for a minute.
		must(t, timed(t, "Follow", func() error { return p.b.SQL.Follow(ctx, p.a.Source(p.client), known) }))
		p.caughtUp(t, p.a, p.b)
	})
	t.Run("STOP REPLICA still receives the rest of a transaction", func(t *testing.T) {
		mysqltest.OnlyMySQL(t, "applier that waits for the rest of a transaction")
		aPartArrives(t, p, func() {
			const begun = `SELECT EXISTS (SELECT 1 FROM performance_schema.replication_applier_status_by_worker WHERE APPLYING_TRANSACTION <> '')
				OR EXISTS (SELECT 1 FROM app.large)`
			p.Eventually(func() string { return p.b.Query(t, begun) }).WithTimeout(waitTimeout).Should(gomega.Equal("1"), "the applier has begun")
			// The statement times out after some seconds, and the applier continues to the end of the transaction.
			p.Eventually(func() error { return p.b.SQL.StopReplica(ctx) }).WithTimeout(3 * waitTimeout).Should(gomega.Succeed())
		})
		// Without workers, as in 8.0.26, the applier rolls back the partial transaction and does not wait for the rest.
		continues := p.b.Query(t, "SELECT @@replica_parallel_workers") != "0"
		if m := read(t, p.b); continues && !m.Executed.Contains(read(t, p.a).Executed) || m.Replication.IORunning || m.Replication.SQLRunning {
			t.Errorf("executed %s of %s, %+v", m.Executed, read(t, p.a).Executed, m.Replication)
		}
	})
	t.Run("no channel at all", func(t *testing.T) {
		must(t, p.b.SQL.ResetReplicaAll(ctx))
		if r := state(); r != nil {
			t.Errorf("%+v", r)
		}
		must(t, p.b.SQL.StopReplica(ctx))
		must(t, p.b.Follow(ctx, p.a.Source(p.client)))
	})
}

// onlyAPartArrives stops b's receiver in the middle of a transaction. That is a race, so it may need several attempts.
func onlyAPartArrives(t *testing.T, p *pair) {
	t.Helper()
	for range 5 {
		must(t, p.b.Follow(t.Context(), p.a.Source(p.client)))
		aPartArrives(t, p, func() {
			// The statement times out after some seconds, but the receiver still stops.
			p.Eventually(func() error { return p.b.SQL.StopReplicaIO(t.Context()) }).WithTimeout(waitTimeout).Should(gomega.Succeed())
		})
		if !read(t, p.b).Held().Contains(read(t, p.a).Executed) {
			return
		}
	}
	t.Fatal("all of it had arrived each time: this shows nothing")
}

// aPartArrives commits a large transaction on a, and calls do when b has received part of it.
func aPartArrives(t *testing.T, p *pair, do func()) {
	t.Helper()
	ctx := t.Context()
	p.a.Exec(t, "DROP TABLE IF EXISTS app.large", "CREATE TABLE app.large (id INT PRIMARY KEY, v LONGBLOB)")
	p.caughtUp(t, p.a, p.b)
	received := func() (n int) {
		if mysqltest.IsMySQL(t) {
			_, err := fmt.Sscan(p.b.Query(t, "SELECT SUM_NUMBER_OF_BYTES_WRITE FROM performance_schema.file_summary_by_event_name WHERE EVENT_NAME = 'wait/io/file/sql/relaylog'"), &n)
			must(t, err)
			return n
		}
		files, err := filepath.Glob(filepath.Join(p.b.Layout.Binlog, "relay.0*"))
		must(t, err)
		for _, file := range files {
			if info, err := os.Stat(file); err == nil { // the applier deletes files meanwhile
				n += int(info.Size())
			}
		}
		return n
	}
	before := received()
	c, err := p.a.DB(t).Conn(ctx)
	must(t, err)
	defer c.Close()
	committed := later(c, "BEGIN",
		"INSERT INTO app.large SELECT n, REPEAT('x', 8000000) FROM (WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 25) SELECT n FROM s) s",
		"COMMIT")
	p.Eventually(received).WithTimeout(waitTimeout).WithPolling(time.Millisecond).Should(gomega.BeNumerically(">", before+10_000_000), func() string {
		select {
		case err := <-committed:
			return fmt.Sprintf("the transaction has ended with %v; the replica: %+v", err, read(t, p.b).Replication)
		default:
			return "the transaction has not ended: " + p.a.Query(t, "SELECT GROUP_CONCAT(COMMAND, ': ', STATE) FROM information_schema.processlist")
		}
	})
	do()
	must(t, <-committed)
}

func semiSyncIsSwitchedOnlyWhereItDiffers(t *testing.T, p *pair) {
	p.semiSync(t)
	// A restarted receiver has a new thread ID.
	receiver := func() string {
		return p.b.Query(t, byFlavor(t, "SELECT THREAD_ID FROM performance_schema.replication_connection_status",
			"SELECT MAX(ID) FROM information_schema.processlist WHERE COMMAND = 'Slave_IO'"))
	}
	p.Eventually(receiver).WithTimeout(waitTimeout).ShouldNot(gomega.BeEmpty()) // it was just restarted
	before := receiver()
	must(t, p.b.SQL.SetSemiSync(t.Context(), false, true, 0))
	if now := receiver(); now != before {
		t.Errorf("the receiver was restarted needlessly: %s, then %s", before, now)
	}
	must(t, p.b.SQL.SetSemiSync(t.Context(), false, false, 0))
	p.Eventually(receiver).WithTimeout(waitTimeout).ShouldNot(gomega.Equal(before))
	p.Eventually(func() int { return read(t, p.a).SemiSync.Clients }).WithTimeout(waitTimeout).Should(gomega.BeZero())
	most := byFlavor(t, 3, 1)
	for want := 1; want <= most; want++ {
		must(t, p.a.SQL.SetSemiSync(t.Context(), true, false, want))
		if got := read(t, p.a).SemiSync.WaitFor; got != want {
			t.Errorf("waits for %d, want %d", got, want)
		}
	}
	must(t, p.a.SQL.SetSemiSync(t.Context(), true, false, 0))
	defer func() { must(t, p.a.SQL.SetSemiSync(t.Context(), false, false, 1)) }()
	if got := read(t, p.a).SemiSync.WaitFor; got != most {
		t.Errorf("0 changed the count to %s", fmt.Sprint(got))
	}
}

func semiSyncSettingsReachRunningServer(t *testing.T, p *pair) {
	ctx := t.Context()
	p.b.Exec(t, "SET GLOBAL sync_relay_log = 10000", "SET GLOBAL sync_binlog = 100")
	if s := read(t, p.b).SemiSync; !s.RelayLogUnsynced || !s.CommitsUnsynced {
		t.Errorf("as it was: %+v", s)
	}
	must(t, p.b.SQL.TuneSemiSync(ctx, time.Hour, false))
	if s := read(t, p.b).SemiSync; !s.RelayLogUnsynced || s.CommitsUnsynced {
		t.Errorf("the relay log is the user's: %+v", s)
	}
	must(t, p.b.SQL.TuneSemiSync(ctx, time.Hour, true))
	if s := read(t, p.b).SemiSync; s.RelayLogUnsynced || s.CommitsUnsynced || s.TimeoutMillis != time.Hour.Milliseconds() {
		t.Errorf("%+v", s)
	}

	p.semiSync(t)
	defer func() {
		must(t, p.a.SQL.TuneSemiSync(ctx, time.Hour, true))
		must(t, p.a.SQL.SetSemiSync(ctx, false, false, 1))
	}()
	acks := func() mysql.Acknowledgements {
		a, err := p.a.SQL.Acknowledgements(ctx)
		must(t, err)
		return a
	}
	resume := p.b.Hang(t)
	defer resume()
	before := acks()
	db := p.a.DB(t)
	defer db.Close()
	ended := make(chan error, 3)
	commit := func() {
		_, err := db.ExecContext(ctx, "INSERT INTO app.t (v) VALUES (3)")
		ended <- err
	}
	end := func(n int) {
		t.Helper()
		for range n {
			select {
			case err := <-ended:
				must(t, err)
			case <-time.After(waitTimeout):
				t.Fatal("a commit still waits")
			}
		}
	}
	go commit()
	p.Eventually(acks).WithTimeout(waitTimeout).Should(gomega.Equal(mysql.Acknowledgements{Waiting: before.Waiting + 1, Done: before.Done}))
	must(t, p.a.SQL.TuneSemiSync(ctx, 500*time.Millisecond, true))
	go commit()
	// The first commit keeps its original timeout of an hour, and the second queues behind it. The manager must release
	// them.
	p.Consistently(acks).WithTimeout(2 * time.Second).Should(gomega.Equal(mysql.Acknowledgements{Waiting: before.Waiting + 1, Done: before.Done}))
	must(t, p.a.SQL.SetSemiSync(ctx, false, false, 0))
	end(2)
	must(t, p.a.SQL.SetSemiSync(ctx, true, false, 0))
	go commit()
	end(1)
	if s := read(t, p.a).SemiSync; s.SourceActive || s.TimeoutMillis != 500 || s.Done <= before.Done || s.Lapses == 0 {
		t.Errorf("after half a second: %+v", s)
	}
	if now := acks(); now.Waiting != 0 || now.Done <= before.Done {
		t.Errorf("%+v, before %+v", now, before)
	}
	resume()
	p.caughtUp(t, p.a, p.b)
}

func manualSwitchover(t *testing.T, p *pair) {
	ctx := t.Context()
	p.semiSync(t)
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	if n := status(t, p.a, mysqltest.Flavor(t).SemiSync.StatusYes); n == "0" {
		t.Error("no commit was acknowledged")
	}

	began := time.Now()
	must(t, timed(t, "Demote", func() error { return p.a.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: time.Second}) }))
	t.Logf("demoted after %v", time.Since(began))
	if !read(t, p.b).Replication.Connected {
		t.Error("the replica lost its source when clients were refused")
	}
	t.Run("a replica can connect where clients are refused", func(t *testing.T) {
		must(t, p.b.SQL.StopReplicaIO(ctx))
		must(t, p.b.SQL.StartReplica(ctx))
		p.Eventually(func() bool { return read(t, p.b).Replication.Connected }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	})
	handoff := read(t, p.a).Executed
	p.Eventually(func() bool { return read(t, p.b).Executed.Contains(handoff) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	must(t, timed(t, "StopReplicaIO", func() error { return p.b.SQL.StopReplicaIO(ctx) }))
	must(t, timed(t, "StopReplica", func() error { return p.b.SQL.StopReplica(ctx) }))
	must(t, timed(t, "ResetReplicaAll", func() error { return p.b.SQL.ResetReplicaAll(ctx) }))
	must(t, timed(t, "SetSemiSync", func() error { return p.b.SQL.SetSemiSync(ctx, true, false, 1) }))
	must(t, timed(t, "SetSemiSync", func() error { return p.a.SQL.SetSemiSync(ctx, false, true, 0) }))
	must(t, timed(t, "Follow", func() error { return p.a.Follow(ctx, p.b.Source(p.client)) }))
	must(t, timed(t, "OpenWrites", func() error { return p.b.SQL.OpenWrites(ctx) }))
	t.Logf("moved after %v", time.Since(began))

	p.b.Exec(t, "INSERT INTO app.t (v) VALUES (2)") // returns only once a has acknowledged it
	p.caughtUp(t, p.b, p.a)
	a, b := read(t, p.a), read(t, p.b)
	if a.SemiSync.SourceEnabled || a.SemiSync.SourceActive || !a.SemiSync.ReplicaEnabled || !a.SemiSync.ReplicaActive || a.Writable() {
		t.Errorf("the former primary: %+v", a)
	}
	if !b.SemiSync.SourceEnabled || b.SemiSync.ReplicaEnabled || b.SemiSync.ReplicaActive || !b.SemiSync.SourceActive || b.SemiSync.WaitFor != 1 || b.SemiSync.Clients != 1 || !b.Writable() {
		t.Errorf("the new primary: %+v", b)
	}
	if !a.Executed.Equal(b.Executed) {
		t.Errorf("a has %s, b has %s", a.Executed, b.Executed)
	}
	const rows = "SELECT GROUP_CONCAT(v ORDER BY id) FROM app.t"
	if had, has := p.b.Query(t, rows), p.a.Query(t, rows); had != has || had == "" {
		t.Errorf("rows %s on the former primary, %s on the new one", has, had)
	}

	t.Run("a certificate is exchanged without a restart", func(t *testing.T) {
		before := servedUntil(t, p.a)
		p.a.PKI.Renew(t, "a", 48*time.Hour)
		must(t, p.a.SQL.ReloadTLS(ctx))
		after := servedUntil(t, p.a)
		if before == after {
			t.Errorf("the certificate is still valid until %s", after)
		}
		p.a.PKI.Spoil(t, "a")
		if err := p.a.SQL.ReloadTLS(ctx); err == nil {
			t.Error("a broken certificate was loaded")
		}
		if now := servedUntil(t, p.a); now != after {
			t.Errorf("a broken certificate replaced the good one: %s", now)
		}
		p.a.PKI.Renew(t, "a", 48*time.Hour)
	})
}

func noStepOnAReplicaWritesATransaction(t *testing.T, p *pair) {
	ctx := t.Context()
	replica := p.a.SQL
	source := p.b.Source(p.client)
	steps := []struct {
		name string
		do   func() error
	}{
		{"Read", func() error { _, err := replica.Read(ctx); return err }},
		{"Ping", func() error { return replica.Ping(ctx) }},
		{"WaitReady", func() error { return replica.WaitReady(ctx) }},
		{"Version", func() error { _, err := replica.Version(ctx); return err }},
		{"SetReadOnly", func() error { return replica.SetReadOnly(ctx) }},
		{"KillClients", func() error { return replica.KillClients(ctx) }},
		{"Demote", func() error { return replica.Demote(ctx, mysql.DemoteOptions{}) }},
		{"StopReplicaIO", func() error { return replica.StopReplicaIO(ctx) }},
		{"StopReplica", func() error { return replica.StopReplica(ctx) }},
		{"StartReplicaSQL", func() error { return replica.StartReplicaSQL(ctx) }},
		{"ApplyAtOnce", func() error { return replica.ApplyAtOnce(ctx) }},
		{"StartReplica", func() error { return replica.StartReplica(ctx) }},
		{"SetSemiSync off", func() error { return replica.SetSemiSync(ctx, false, false, 0) }},
		{"SetSemiSync on", func() error { return replica.SetSemiSync(ctx, false, true, 1) }},
		{"ReloadTLS", func() error { return replica.ReloadTLS(ctx) }},
		{"Follow", func() error { return p.a.Follow(ctx, source) }},
		{"ResetReplicaAll", func() error { return replica.ResetReplicaAll(ctx) }},
		{"Follow after a reset", func() error { return p.a.Follow(ctx, source) }},
		{"CloneStatus", func() error { _, _, err := replica.CloneStatus(ctx); return err }},
		{"CloneProgress", func() error { _, _, err := replica.CloneProgress(ctx); return err }},
		{"CloneDropped", func() error { _, err := replica.CloneDropped(ctx); return err }},
		{"PartialRevokes", func() error { _, err := replica.PartialRevokes(ctx); return err }},
	}
	before := read(t, p.a).Executed
	for _, s := range steps {
		if d := replica.Dialect(); s.name == "ApplyAtOnce" && !d.KeepsRelayLog || strings.HasPrefix(s.name, "Clone") && d.Clone.Start == nil {
			continue
		}
		for range 2 { // a step may be repeated
			if err := s.do(); err != nil {
				t.Fatalf("%s: %v", s.name, err)
			}
		}
		if now := read(t, p.a).Executed; !now.Equal(before) {
			t.Fatalf("%s made transactions: %s", s.name, now.Minus(before))
		}
	}
	// Control: a FLUSH without LOCAL does create a GTID.
	p.a.Exec(t, "FLUSH TABLES")
	if read(t, p.a).Executed.Equal(before) {
		t.Error("not even FLUSH TABLES made a transaction: what does this test test?")
	}
}

// status returns a global status variable.
func status(t *testing.T, s *mysqltest.Server, name string) string {
	t.Helper()
	var value string
	must(t, s.DB(t).QueryRowContext(t.Context(), s.SQL.Dialect().Variables.Status(name)).Scan(&name, &value))
	return value
}

// servedUntil returns the end of validity of the certificate that a new connection gets.
func servedUntil(t *testing.T, s *mysqltest.Server) string {
	t.Helper()
	var name, value string
	db := s.Replica(t, s.PKI.Issue(t, "cnmsql-replication"))
	defer db.Close()
	must(t, db.QueryRowContext(t.Context(), "SHOW STATUS LIKE 'Ssl_server_not_after'").Scan(&name, &value))
	return value
}

// timed logs how long a step takes.
func timed(t *testing.T, what string, do func() error) error {
	t.Helper()
	began := time.Now()
	err := do()
	t.Logf("%s took %v", what, time.Since(began))
	return err
}

// A server that is killed during RESET REPLICA has deleted the relay log files but still has their record. Its applier
// would never start again.
func TestAReplicaThatHasLostItsRelayLogFollowsAgain(t *testing.T) {
	tier.Slow(t)
	mysqltest.OnlyMySQL(t, "record of its relay log that outlives the files")
	t.Parallel()
	p := newPair(t)
	must(t, p.b.Supervisor.Stop(t.Context()))
	files, err := filepath.Glob(filepath.Join(p.b.Layout.Binlog, "relay.0*"))
	must(t, err)
	if len(files) == 0 {
		t.Fatal("there is no relay log")
	}
	for _, file := range files {
		must(t, os.Remove(file))
	}
	must(t, os.Truncate(filepath.Join(p.b.Layout.Binlog, "relay.index"), 0))
	p.b.Run(t)
	if err := p.b.SQL.StartReplica(t.Context()); err == nil {
		t.Fatal("it starts an applier without any help")
	}
	if m := read(t, p.b); !m.Replication.RelayLogLost() {
		t.Errorf("replication %+v", m.Replication)
	}
	must(t, p.b.Follow(t.Context(), p.a.Source(p.client)))
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	p.caughtUp(t, p.a, p.b)
}

// By default a replica skips events with its own server_id, so it would never get back the transactions that it lost.
func TestAFormerPrimaryGetsItsOwnTransactionsBack(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPair(t)
	ctx := t.Context()
	must(t, p.a.Supervisor.Stop(ctx))
	before := t.TempDir()
	must(t, os.CopyFS(filepath.Join(before, "data"), os.DirFS(p.a.Layout.Data)))
	must(t, os.CopyFS(filepath.Join(before, "binlog"), os.DirFS(p.a.Layout.Binlog)))
	p.a.Run(t)
	must(t, p.a.SQL.OpenWrites(ctx))
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)", "INSERT INTO app.t (v) VALUES (2)")
	p.caughtUp(t, p.a, p.b)

	// Simulate losing the last transactions on disk.
	must(t, p.a.Supervisor.Stop(ctx))
	must(t, errors.Join(os.RemoveAll(p.a.Layout.Data), os.RemoveAll(p.a.Layout.Binlog)))
	must(t, os.CopyFS(p.a.Layout.Data, os.DirFS(filepath.Join(before, "data"))))
	must(t, os.CopyFS(p.a.Layout.Binlog, os.DirFS(filepath.Join(before, "binlog"))))
	p.a.Run(t)
	must(t, p.b.SQL.ResetReplicaAll(ctx))
	must(t, p.b.SQL.OpenWrites(ctx))
	must(t, p.a.Follow(ctx, p.b.Source(p.client)))
	p.b.Exec(t, "INSERT INTO app.t (v) VALUES (3)")
	p.caughtUp(t, p.b, p.a)
	if got := p.a.Query(t, "SELECT SUM(v) FROM app.t"); got != "6" {
		t.Errorf("it has %s", got)
	}
}
