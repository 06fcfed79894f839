package manager

import (
	"database/sql"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const backlogTimeout = 4 * time.Minute

// newBusyCluster returns a semi-sync Cluster with the table t, whose appliers wait for locks for longer than any test.
func newBusyCluster(t *testing.T) (c *cluster, one, two *member) {
	t.Helper()
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	c = newCluster(t, false)
	c.api.Change(func(o *api.Cluster) { setParameter(o, "innodb_lock_wait_timeout", "3600") })
	one, two = c.semiSyncPair()
	two.awaitExecuted(one.commit("CREATE TABLE app.t (id INT PRIMARY KEY, v INT)", "INSERT INTO app.t VALUES (1, 0)"))
	return c, one, two
}

// lockRow blocks the applier's changes of the table t. The manager never kills this session, which has its own account.
func (m *member) lockRow() *sql.Tx {
	m.c.t.Helper()
	db, err := sql.Open("mysql", api.AccountControl+":control-secret@unix("+m.paths().Socket()+")/")
	m.c.must(err)
	m.c.t.Cleanup(func() { _ = db.Close() })
	lock, err := db.BeginTx(m.c.t.Context(), nil)
	m.c.must(err)
	m.c.must(lock.QueryRowContext(m.c.t.Context(), "SELECT id FROM app.t WHERE id = 1 LOCK IN SHARE MODE").Scan(new(int)))
	return lock
}

// fence stops the server, and keeps it stopped.
func (m *member) fence() {
	m.c.t.Helper()
	m.c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = []string{m.Instance} })
	m.await("fenced", backlogTimeout, func(r protocol.Report) bool { return r.Server.State == protocol.ServerFenced })
}

// holdsUnapplied matches a replica that has received a set, has not applied it, and reports no loss or fault.
func holdsUnapplied(set gtid.Set) func(protocol.Report) bool {
	return func(r protocol.Report) bool {
		m := r.MySQL
		return m != nil && m.Held().Contains(set) && !m.Executed.Contains(set) && !m.RelayLogLost && m.Replication.Fault() == nil
	}
}

// insertAcknowledged commits a row on a semi-sync primary, and waits until the replica holds it behind its backlog.
func insertAcknowledged(primary, replica *member) gtid.Set {
	primary.c.t.Helper()
	primary.await("the primary", backlogTimeout, waitingForAcknowledgements)
	replica.await("acknowledging", backlogTimeout, acknowledging(primary.Instance))
	written := primary.commit("INSERT INTO app.t VALUES (2, 0)")
	replica.await("holding the commit behind its backlog", backlogTimeout, holdsUnapplied(written))
	return written
}

func (m *member) expectRows(want string) {
	m.c.t.Helper()
	if got, err := m.ask("SELECT GROUP_CONCAT(id, '=', v ORDER BY id) FROM app.t"); err != nil || got != want {
		m.c.t.Errorf("%s has the rows %q (%v), want %q", m.Instance, got, err, want)
	}
}

func TestABusySuccessorWithdrawsAndAcknowledgesTheReturnedPrimary(t *testing.T) {
	c, one, two := newBusyCluster(t)
	lock := two.lockRow()
	backlog := one.commit("UPDATE app.t SET v = v + 1")
	one.fence()
	two.await("reconnecting", backlogTimeout, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Replication.IOErrno != 0 })
	c.transition(api.TransitionFailover, "c-1", "c-2")
	r := two.await("applying as the successor", backlogTimeout, func(r protocol.Report) bool {
		return r.Lease.Held && r.MySQL != nil && !r.MySQL.Replication.IORunning
	})
	if !holdsUnapplied(backlog)(r) {
		t.Fatalf("the stopped receiver is reported as broken, so it would restart only after %s: %+v", pace.RetryBroken, r.MySQL.Replication)
	}

	c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition, o.Status.FencedInstances = nil, nil })
	written := insertAcknowledged(one, two)
	c.must(lock.Rollback())
	two.awaitExecuted(written)
	two.expectRows("1=1,2=0")
}

func TestABusyReplicaAcknowledgesANewPrimary(t *testing.T) {
	c, one, two := newBusyCluster(t)
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} })
	three := c.start(3)
	three.await("a replica", backlogTimeout, acknowledging("c-1"))
	lock := three.lockRow()
	backlog := one.commit("ALTER TABLE app.t ADD INDEX (v)", "UPDATE app.t SET v = v + 1")
	two.awaitExecuted(backlog)
	three.await("behind", backlogTimeout, holdsUnapplied(backlog))
	one.fence()

	c.transition(api.TransitionFailover, "c-1", "c-2")
	written := insertAcknowledged(two, three)
	c.must(lock.Rollback())
	three.awaitExecuted(written)
	three.expectRows("1=1,2=0")
}

func TestOneOfTwoRestartedBusyReplicasAcknowledges(t *testing.T) {
	c, one, two := newBusyCluster(t)
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} })
	three := c.start(3)
	three.await("a replica", backlogTimeout, acknowledging("c-1"))
	backlog := one.commitSlowOnReplicas("UPDATE app.t") // a lock would end with the restart
	for _, m := range []*member{two, three} {
		m.await("behind", backlogTimeout, holdsUnapplied(backlog))
	}
	c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = []string{"c-2", "c-3"} })
	for _, m := range []*member{two, three} {
		m.await("fenced", backlogTimeout, func(r protocol.Report) bool { return r.Server.State == protocol.ServerFenced })
	}

	c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = nil })
	insertAcknowledged(one, three)
	two.await("keeping its relay log", backlogTimeout, holdsUnapplied(backlog))
}
