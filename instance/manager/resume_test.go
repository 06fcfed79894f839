package manager

import (
	"database/sql"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// commitSlowOnReplicas completes an INSERT or UPDATE so that it takes a replica an hour. It commits that, and returns the executed set.
func (m *member) commitSlowOnReplicas(statement string) gtid.Set {
	m.c.t.Helper()
	db, err := sql.Open("mysql", api.AccountControl+":control-secret@unix("+m.paths().Socket()+")/?sql_log_bin=1&binlog_format=STATEMENT")
	m.c.must(err)
	defer db.Close()
	_, err = db.ExecContext(m.c.t.Context(), statement+" SET id = 1, v = SLEEP(3600 * @@read_only)")
	m.c.must(err)
	return m.commit()
}

func TestARecalledPrimaryTakesTheRoleBackFromABusySuccessor(t *testing.T) {
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	const within = rewindTimeout
	g, c := NewWithT(t), newCluster(t, false)
	c.api.Change(func(o *api.Cluster) { o.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)} })
	one, two := c.semiSyncPair()
	one.commit("CREATE TABLE app.t (id INT PRIMARY KEY, v TEXT)")
	elected := one.commitSlowOnReplicas("INSERT INTO app.t")
	before := one.await("the primary", within, writable)
	rewinds := mysqltest.IsMySQL(t)
	if rewinds {
		two.supervisor.Hold(0) // a clean stop would wait for the applier
		blockCommit(g, one, two, 2)
	}
	one.supervisor.Kill()
	one.await("waiting", within, delayed)
	c.failOverWithoutLoss("c-1", "c-2")
	if rewinds {
		two = c.start(2)
	}
	two.await("the lease holder", within, func(r protocol.Report) bool { return r.Lease.Held })

	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition.Recalled, o.Status.PrimaryTransition.ElectedGTIDSet = true, elected.Position().String()
	})
	back := one.await("read-only", within, func(r protocol.Report) bool { return r.MySQL.Closed() })
	g.Expect(back.MySQL.Executed.Position().String()).To(Equal(elected.Position().String()))
	g.Expect(back.MySQL.ServerUUID != before.MySQL.ServerUUID).To(Equal(rewinds), "only a rewind changes the server UUID")

	c.failOverWithoutLoss("c-1", "c-1")
	one.await("the primary", within, writable)
	c.api.Change(func(o *api.Cluster) { g.Expect(o.Status.CurrentPrimaryServerUUID).To(Equal(back.MySQL.ServerUUID)) })
	two.await("a replica", within, acknowledging("c-1"))
	committed := one.commit("INSERT INTO app.t VALUES (2, 'confirmed')")
	replica := two.await("holding the commit", within, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Held().Contains(committed) })
	g.Expect(replica.MySQL.Executed.Contains(elected)).To(BeFalse(), "it has acknowledged without finishing its backlog")
	two.supervisor.Hold(0)
}
