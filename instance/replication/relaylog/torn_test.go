package relaylog_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// marked is the transaction of a batch that a tear is aimed at. The first earlierFiles fill a relay log file.
const earlierFiles, marked, batch = 4, 6, 10

// tear is what a power loss did to the file with the marked transaction, which has its row at offset at.
type tear struct {
	name string
	do   func(path string, content []byte, at int) error
	// kept is how many transactions of the batch can still be applied.
	kept int
}

func rewriteIndex(path string, change func(index []byte) []byte) error {
	path = filepath.Join(filepath.Dir(path), "relay.index")
	index, err := os.ReadFile(path)
	return errors.Join(err, os.WriteFile(path, change(index), 0o600))
}

var tears = []tear{
	{"ends inside an event", func(path string, _ []byte, at int) error { return os.Truncate(path, int64(at)) }, marked - 1},
	{"ends in zeros", func(path string, b []byte, at int) error { clear(b[at:]); return os.WriteFile(path, b, 0o600) }, marked - 1},
	{"has a hole", func(path string, b []byte, at int) error { clear(b[at : at+4]); return os.WriteFile(path, b, 0o600) }, marked - 1},
	{"is empty", func(path string, _ []byte, _ int) error { return os.Truncate(path, 0) }, earlierFiles},
	{"is all zeros", func(path string, b []byte, _ int) error { clear(b); return os.WriteFile(path, b, 0o600) }, earlierFiles},
	{"is missing", func(path string, _ []byte, _ int) error { return os.Remove(path) }, earlierFiles},
	{"is not in a stale index", func(path string, _ []byte, _ int) error {
		return rewriteIndex(path, func(index []byte) []byte {
			earlier, _, _ := bytes.Cut(index, []byte(path))
			return append([]byte(filepath.Dir(path)+"/relay.000000\n"), earlier...)
		})
	}, batch},
}

// writeBatch returns the marked transaction's value, and the rows before the batch.
func writeBatch(t *testing.T, primary *instance) (value string, before int) {
	t.Helper()
	_, err := fmt.Sscan(primary.rows(t), &before)
	check(t, err)
	value = fmt.Sprintf("marked-%d-", before)
	primary.insert(t, marked-1)
	primary.Exec(t, fmt.Sprintf("INSERT INTO d.t (fill) VALUES (CONCAT('marked-', %d, '-'))", before))
	primary.insert(t, batch-marked)
	return value, before
}

func (tr tear) apply(t *testing.T, replica *instance, value string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(replica.Layout.Binlog, "relay.0*"))
	check(t, err)
	for _, path := range paths {
		content, err := os.ReadFile(path)
		check(t, err)
		if at := bytes.Index(content, []byte(value)); at >= 0 {
			check(t, tr.do(path, content, at))
			return
		}
	}
	t.Fatalf("no relay log file has %q", value)
}

// inBackground runs the Guard until the server has stopped flushing.
func (i *instance) inBackground(t *testing.T) {
	t.Helper()
	i.background.Store(true)
	defer i.run(t)()
	eventually(t, "sync_relay_log is 0", func() bool { return i.read(t).SemiSync.RelayLogUnsynced })
}

func (i *instance) stopApplier(t *testing.T) {
	t.Helper()
	i.admin(t, mysqltest.Flavor(t).StopReplica(flavor.Applier))
}

// heal does what the role loop does once the primary is reachable.
func (i *instance) heal(t *testing.T, primary *instance) {
	t.Helper()
	i.primary = primary
	defer i.run(t)()
	check(t, i.SQL.SetSemiSync(t.Context(), false, true, 0))
	i.catchUp(t, primary)
	eventually(t, "the loss is no longer reported", func() bool { return !i.read(t).RelayLogLost })
	if got, want := i.rows(t), primary.rows(t); got != want {
		t.Fatalf("has %s of %s rows", got, want)
	}
}

func TestTornRelayLogIsAppliedUpToTheTearAndFetchedAgain(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	for _, tr := range tears {
		t.Log("the file", tr.name)
		replica.inBackground(t)
		replica.stopApplier(t)
		check(t, replica.guard.Execute(t.Context(), "FLUSH LOCAL RELAY LOGS"))
		value, before := writeBatch(t, primary)
		replica.kill()
		tr.apply(t, replica, value)
		replica.boots++
		replica.start(t)
		replica.applyAll(t)
		if tr.kept == earlierFiles && !mysqltest.IsMySQL(t) {
			tr.kept-- // MariaDB rotates inside the large transaction.
		}
		if got, want := replica.rows(t), fmt.Sprint(before+tr.kept); got != want || !replica.read(t).RelayLogLost {
			t.Fatalf("has %s rows without a primary, want %s and a reported loss: %+v", got, want, replica.read(t))
		}
		replica.heal(t, primary)
	}
}

// The applier's stored position is durable, and the file that it points into is not.
func TestRelayLogThatEndsBeforeTheApplierPositionIsReplaced(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	for _, tr := range []tear{tears[0], tears[3]} {
		t.Log("the file", tr.name)
		replica.inBackground(t)
		primary.Exec(t, fmt.Sprintf("INSERT INTO d.t (fill) VALUES ('applied, %s')", tr.name), "INSERT INTO d.t () VALUES ()")
		replica.catchUp(t, primary)
		replica.admin(t, mysqltest.Flavor(t).StopReplica(flavor.BothThreads)) // This stores the position.
		replica.kill()
		tr.apply(t, replica, "applied, "+tr.name)
		replica.boots++
		replica.start(t)
		replica.heal(t, primary)
		primary.insert(t, 8)
		replica.heal(t, primary)
	}
}

func TestRelayLogThatIsDamagedWhileTheServerRunsHeals(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	for _, start := range []func(*instance) error{
		func(i *instance) error { return i.guard.StartReplica(t.Context()) },
		func(i *instance) error { return i.guard.StartReplicaSQL(t.Context()) },
	} {
		replica.stopApplier(t)
		value, before := writeBatch(t, primary)
		tears[2].apply(t, replica, value)
		check(t, replica.guard.StartReplicaSQL(t.Context()))
		eventually(t, "the applier has failed", func() bool { return replica.read(t).RelayLogLost })
		eventually(t, "nothing is left to apply", func() bool {
			m := replica.read(t)
			if m.Replication.SQLErrno != 0 && !m.Replication.SQLRunning {
				check(t, start(replica))
			}
			return m.Unapplied().IsEmpty() && m.Replication.SQLErrno == 0
		})
		t.Logf("%s rows, and %d before the damage", replica.rows(t), before+marked-1)
		replica.heal(t, primary)
	}
}

func TestPrimaryReportsCommitsThatWaitForAnAcknowledgement(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "")
	check(t, replica.SQL.StopReplicaIO(t.Context()))
	before, db, done := primary.read(t).Executed, primary.DB(t), make(chan error, 1)
	go func() {
		_, err := db.ExecContext(t.Context(), "INSERT INTO d.t () VALUES ()")
		done <- err
	}()
	eventually(t, "the commit waits", func() bool { return primary.read(t).SemiSync.Waiting == 1 })
	if mysqltest.IsMySQL(t) {
		// The server writes nothing between the GTIDs of two sources.
		_, err := primary.Control(t).ExecContext(t.Context(), "SET gtid_next = '11111111-1111-1111-1111-111111111111:7'")
		check(t, err)
	}
	m := primary.read(t)
	logged := m.Executed.Union(m.Committing)
	check(t, replica.guard.StartReplica(t.Context()))
	check(t, <-done)
	if after := primary.read(t).Executed; after.Equal(before) || !logged.Contains(after) {
		t.Errorf("while %s was committing, the primary reported %s and %s", after, m.Executed, m.Committing)
	}
}

// Nothing else flushes here: the applier is stopped, and the kernel waits 30 s.
func TestFlushedRelayLogSurvivesAPowerLoss(t *testing.T) {
	mysqltest.Extended(t)
	primary, replica := newPairOfAnyFlavor(t, "replica")
	for _, flush := range []bool{true, false} {
		replica.inBackground(t)
		replica.stopApplier(t)
		primary.insert(t, 11)
		all := primary.read(t).Executed
		if flush {
			check(t, replica.guard.FlushInBackground())
		}
		replica.Hang(t)
		replica.crash(t)
		replica.start(t)
		replica.applyAll(t)
		m := replica.read(t)
		t.Logf("flushed: %t; has %s of %s rows", flush, replica.rows(t), primary.rows(t))
		if !m.RelayLogLost || flush && !m.Executed.Equal(all) {
			t.Fatalf("executed %s of %s (lost: %t)", m.Executed, all, m.RelayLogLost)
		}
		replica.heal(t, primary)
	}
}
