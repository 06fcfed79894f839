package relaylog_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
)

func (i *instance) awaitOutOfOrder(t *testing.T) {
	t.Helper()
	eventually(t, "the applier stops", func() bool {
		r := i.read(t).Replication
		return !r.SQLRunning && r.SQLErrno == int(errno.OutOfOrder)
	})
}

func TestAFlushIsRemovedAndTheRelayLogKept(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPair(t, "")
	g, before := gomega.NewWithT(t), replica.read(t).Executed
	replica.Exec(t, "FLUSH STATUS", "FLUSH LOCAL BINARY LOGS", "FLUSH TABLES")
	primary.insert(t, 5)
	replica.awaitOutOfOrder(t)
	g.Expect(replica.read(t).Executed).To(gomega.Equal(before))
	want := primary.read(t).Executed

	// Only the relay log has the acknowledged commits now.
	primary.kill()
	replica.kill()
	replica.start(t)
	g.Expect(replica.read(t).Held()).To(gomega.Equal(want))
	replica.applyAll(t)
	g.Expect(replica.rows(t)).To(gomega.Equal("5"))
	g.Expect(replica.Query(t, "SELECT @@gtid_binlog_state")).To(gomega.Equal(want.String()))
	g.Expect(replica.read(t).Purged).To(gomega.Equal(before))
}

func TestFlushesUnderLoadLoseNoCommit(t *testing.T) {
	mysqltest.Extended(t)
	for _, threads := range []string{"0", "4"} {
		t.Run(threads+" workers", func(t *testing.T) {
			primary, replica := newPair(t, "")
			replica.admin(t, "STOP SLAVE", "SET GLOBAL slave_parallel_threads = "+threads, "START SLAVE")
			replica.run(t)
			acked := primary.load(t, 10, func() {
				defer primary.kill()
				defer replica.keepReceiving(t)()
				for range 5 {
					replica.Exec(t, "FLUSH STATUS", "FLUSH PRIVILEGES")
					before := primary.read(t).Executed
					eventually(t, "the replica has applied a later transaction", func() bool {
						m := replica.read(t)
						return !before.Contains(m.Replicated) || m.TruncatedAt != nil
					})
				}
			})
			if replica.read(t).TruncatedAt != nil && threads != "0" {
				t.Skip("the server skipped a transaction, and the replica is reported as diverged")
			}
			replica.applyAll(t)
			gomega.NewWithT(t).Expect(replica.missing(t, acked)).To(gomega.BeZero())
		})
	}
}

// The removal relies on this: nothing is logged between its last check and the new binary log.
func TestBlockedCommitsAlsoBlockAFlush(t *testing.T) {
	mysqltest.Extended(t)
	_, replica := newPair(t, "")
	before := replica.Query(t, "SELECT @@gtid_binlog_pos")
	pause, err := mysql.PauseCommits(t.Context(), replica.SQL)
	check(t, err)
	defer pause.End(t.Context())
	check(t, pause.RestartBinaryLog(t.Context(), replica.read(t).Executed))
	replica.DB(t).ExecContext(t.Context(), "SET STATEMENT lock_wait_timeout = 1 FOR FLUSH STATUS")
	gomega.NewWithT(t).Expect(replica.Query(t, "SELECT @@gtid_binlog_pos")).To(gomega.Equal(before))
}

func TestAFlushStaysErrantIfRemovingItCouldHideAChange(t *testing.T) {
	mysqltest.Extended(t)
	for name, diverge := range map[string]func(t *testing.T, primary, replica *instance){
		"a local write precedes it": func(t *testing.T, primary, replica *instance) {
			replica.admin(t, "SET STATEMENT sql_log_bin = 1 FOR INSERT INTO d.t (id) VALUES (100)")
			replica.Exec(t, "FLUSH STATUS")
			primary.insert(t, 1)
		},
		"it has stopped a DDL statement": func(t *testing.T, primary, replica *instance) {
			reader, err := replica.DB(t).BeginTx(t.Context(), nil)
			check(t, err)
			_, err = reader.Exec("SELECT * FROM d.t")
			check(t, err)
			primary.Exec(t, "ALTER TABLE d.t ADD INDEX (id)")
			eventually(t, "the statement has begun", func() bool {
				return replica.Query(t, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'ALTER%'") == "1"
			})
			replica.Exec(t, "FLUSH STATUS")
			check(t, reader.Rollback())
		},
	} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newPair(t, "")
			diverge(t, primary, replica)
			replica.awaitOutOfOrder(t)
			logged := replica.Query(t, "SELECT @@gtid_binlog_pos")
			check(t, replica.guard.StartReplicaSQL(t.Context()))
			replica.awaitOutOfOrder(t)
			gomega.NewWithT(t).Expect(replica.read(t).Executed.String()).To(gomega.Equal(logged))
		})
	}
}

// The session stands in for a worker that commits although the transaction before its own has failed.
func TestATransactionThatAFlushDisplacedIsDivergence(t *testing.T) {
	mysqltest.Extended(t)
	for name, then := range map[string]string{"alone": "DO 1", "before another FLUSH": "FLUSH STATUS"} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newPair(t, "")
			g, before := gomega.NewWithT(t), primary.read(t)
			replica.Exec(t, "FLUSH STATUS")
			primary.insert(t, 2)
			replica.awaitOutOfOrder(t)
			replica.admin(t, "SET STATEMENT sql_log_bin = 1, server_id = "+before.ServerUUID+" FOR INSERT INTO d.t (id) VALUES (2)")
			replica.Exec(t, then)
			stop := replica.run(t)
			eventually(t, "the gap is found", func() bool { return replica.read(t).TruncatedAt != nil })
			stop()
			replica.kill()
			replica.start(t)
			g.Expect(replica.read(t).TruncatedAt).To(gomega.Equal(&before.Executed))
			g.Expect(replica.guard.StartReplica(t.Context())).To(gomega.MatchError(relaylog.ErrLocalWrite))
		})
	}
}
