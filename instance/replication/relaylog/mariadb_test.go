package relaylog_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

const stopApplier = "STOP SLAVE SQL_THREAD"

func TestAcknowledgedCommitsSurviveKillingBothServers(t *testing.T) {
	primary, replica := newPair(t, "")
	replica.admin(t, stopApplier)
	primary.insert(t, 12)
	primary.Exec(t, "CREATE TABLE d.m (id INT) ENGINE = MyISAM", "INSERT INTO d.m VALUES (1)", "FLUSH LOCAL BINARY LOGS",
		"XA START 'x'", "INSERT INTO d.t () VALUES ()", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'", "CREATE TABLE d.c SELECT * FROM d.m")
	primary.insert(t, 2)
	all := primary.read(t).Executed
	primary.kill()
	replica.kill()

	path, size := replica.lastRelayLog(t)
	replica.start(t)
	if m := replica.read(t); !m.Held().Equal(all) || m.RelayLogLost {
		t.Fatalf("holds %s (lost: %t), want %s", m.Held(), m.RelayLogLost, all)
	}
	replica.kill()
	// A power loss can tear the last transaction and empty the applier's position.
	check(t, os.Truncate(path, size-10))
	check(t, os.Truncate(filepath.Join(replica.Layout.Data, "relay-log.info"), 0))
	replica.start(t)
	held := replica.read(t).Held()
	if err := replica.guard.Follow(t.Context(), replica.source(t, primary), held); !errors.Is(err, mysql.ErrReceivedMore) {
		t.Fatalf("Follow with a backlog: %v", err)
	}

	// A lock holds the applier in the middle of the backlog, where it crashes again.
	lock, err := replica.Control(t).BeginTx(t.Context(), nil)
	check(t, err)
	_, err = lock.ExecContext(t.Context(), "INSERT INTO d.t (id) VALUES (7)")
	check(t, err)
	check(t, replica.guard.StartReplica(t.Context()))
	eventually(t, "six rows are applied", func() bool { return replica.rows(t) == "6" })
	check(t, replica.guard.StartReplica(t.Context()))
	if m := replica.read(t); !m.Replication.Replaying || m.Replication.IORunning || !m.Held().Equal(held) {
		t.Fatalf("while it applies: %+v", m.Replication)
	}
	replica.kill()
	replica.start(t)
	replica.applyAll(t)
	if m := replica.read(t); replica.rows(t) != "14" || !m.Executed.Equal(held) || m.RelayLogLost {
		t.Fatalf("has %s of 14 rows, executed %s of %s (lost: %t)", replica.rows(t), m.Executed, held, m.RelayLogLost)
	}

	primary.start(t)
	replica.catchUp(t, primary)
	if replica.rows(t) != "15" || replica.Query(t, "SELECT COUNT(*) FROM d.c") != "1" {
		t.Errorf("has %s of 15 rows after it returned to GTID mode", replica.rows(t))
	}
}

func TestADomainThatWasAheadIsNotAppliedTwice(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	lock, err := replica.Control(t).BeginTx(t.Context(), nil)
	check(t, err)
	_, err = lock.ExecContext(t.Context(), "INSERT INTO d.t (id) VALUES (1)")
	check(t, err)
	const insert = "INSERT INTO d.t () VALUES ()"
	primary.Exec(t, insert, "SET gtid_domain_id = 1", insert, "SET gtid_domain_id = 0", insert)
	eventually(t, "domain 1 is applied", func() bool { return replica.rows(t) == "1" })
	primary.kill()
	replica.kill()
	replica.start(t)
	replica.applyAll(t)
	if got := replica.rows(t); got != "3" {
		t.Errorf("has %s of 3 rows", got)
	}
}

// damage changes a bit in the last transaction.
func damage(t *testing.T, replica *instance) {
	t.Helper()
	path, _ := replica.lastRelayLog(t)
	content, err := os.ReadFile(path)
	check(t, err)
	content[bytes.LastIndex(content, []byte("INSERT INTO"))] ^= 1
	check(t, os.WriteFile(path, content, 0o600))
}

func TestALossIsReportedUntilTheReplicaHasCaughtUp(t *testing.T) {
	mysqltest.Extended(t)
	for name, lose := range map[string]func(*testing.T, *instance){
		"a user restarts replication": func(t *testing.T, replica *instance) {
			t.Helper()
			replica.read(t)
			replica.admin(t, "STOP SLAVE", "START SLAVE")
		},
		"the files are deleted": func(t *testing.T, replica *instance) {
			t.Helper()
			replica.kill()
			paths, err := filepath.Glob(filepath.Join(replica.Layout.Binlog, "relay.*"))
			check(t, err)
			for _, p := range paths {
				check(t, os.Remove(p))
			}
			replica.start(t)
		},
		"the configuration is lost": func(t *testing.T, replica *instance) {
			t.Helper()
			replica.kill()
			check(t, os.Truncate(filepath.Join(replica.Layout.Data, "master.info"), 0))
			replica.start(t)
		},
		"a file is damaged": func(t *testing.T, replica *instance) {
			t.Helper()
			replica.kill()
			damage(t, replica)
			replica.start(t)
		},
		"a file is damaged while replication is stopped": func(t *testing.T, replica *instance) {
			t.Helper()
			replica.admin(t, "STOP SLAVE", "FLUSH LOCAL RELAY LOGS")
			damage(t, replica)
		},
	} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newPair(t, "")
			replica.admin(t, stopApplier)
			primary.insert(t, 6)
			primary.kill()
			lose(t, replica)
			replica.applyAll(t)
			check(t, replica.guard.Follow(t.Context(), replica.source(t, primary), replica.read(t).Held()))
			replica.kill()
			replica.start(t)
			if m := replica.read(t); !m.RelayLogLost || replica.rows(t) == "6" {
				t.Fatalf("after a restart: %s rows, lost: %t", replica.rows(t), m.RelayLogLost)
			}

			primary.start(t)
			replica.primary = primary
			defer replica.run(t)()
			replica.catchUp(t, primary)
			eventually(t, "the record is removed", func() bool {
				left, err := os.ReadDir(replica.Layout.State)
				return err == nil && len(left) == 0
			})
			// The report changes only after the file is gone.
			eventually(t, "no loss is reported", func() bool { return !replica.read(t).RelayLogLost })
			if rows := replica.rows(t); rows != "6" {
				t.Errorf("caught up: %s rows", rows)
			}
		})
	}
}

func TestARunningReceiverReportsOnlyCompleteTransactions(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	// The receiver takes the first row and stops at the second, which is too large.
	replica.admin(t, "STOP SLAVE", "SET GLOBAL slave_max_allowed_packet = 65536", "START SLAVE")
	check(t, primary.SQL.SetSemiSync(t.Context(), false, true, 1))
	before := primary.read(t).Executed
	primary.Exec(t, "BEGIN", "INSERT INTO d.t (fill) VALUES (REPEAT('x', 20000))", "INSERT INTO d.t (fill) VALUES (REPEAT('x', 1000000))", "COMMIT")
	eventually(t, "the receiver has stopped", func() bool { return !replica.read(t).Replication.IORunning })
	if _, size := replica.lastRelayLog(t); size < 20000 {
		t.Fatalf("the relay log has only %d bytes", size)
	}
	if m := replica.read(t); !m.Replication.SQLRunning || !m.Held().Equal(before) {
		t.Errorf("holds %s, want %s: %+v", m.Held(), before, m.Replication)
	}
}

// The rows of ADR 5. The settings that lose commits show that a loss would be seen.
func TestAReplicaKeepsWhatItAcknowledgedThroughACrashUnderLoad(t *testing.T) {
	mysqltest.Extended(t)
	for name, c := range map[string]struct {
		onDisk         string
		before, option []string
		loses          bool
	}{
		"killed, applier stopped":     {before: []string{stopApplier}},
		"killed while applying":       {},
		"power loss, applier stopped": {onDisk: "replica", before: []string{stopApplier}},
		"power loss while applying":   {onDisk: "replica"},
		"power loss, no relay flush":  {onDisk: "replica", before: []string{stopApplier, "SET GLOBAL sync_relay_log = 0"}, loses: true},
		"killed, relay_log_recovery":  {before: []string{stopApplier}, option: []string{"--relay-log-recovery=ON"}},
	} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newPair(t, c.onDisk)
			if c.loses {
				replica.admin(t, "STOP SLAVE", "SET GLOBAL max_relay_log_size = 1 << 30", "START SLAVE") // A rotation flushes.
			}
			replica.admin(t, c.before...)
			acked := primary.load(t, 100, func() {
				if replica.disk != nil {
					// A server on a real node could not acknowledge after its disk has stopped.
					replica.Hang(t)
				}
				replica.crash(t)
				primary.kill()
			})
			replica.options = c.option
			replica.start(t)
			replica.applyAll(t)
			missing, lost := replica.missing(t, acked), replica.read(t).RelayLogLost
			t.Logf("%d of %d acknowledged rows are missing, relayLogLost=%t", missing, len(acked), lost)
			if (missing > 0) != c.loses || lost && !c.loses {
				t.Errorf("want a loss: %t", c.loses)
			}
		})
	}
}

func TestAPrimaryKeepsWhatItSentThroughAPowerLoss(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "primary")
	acked := primary.load(t, 100, func() {
		primary.Hang(t)
		primary.crash(t)
	})
	held := replica.read(t).Held()
	primary.start(t)
	if missing, executed := primary.missing(t, acked), primary.read(t).Executed; missing > 0 || !executed.Contains(held) {
		t.Errorf("%d of %d rows are missing; it executed %s, and the replica holds %s", missing, len(acked), executed, held)
	}
}
