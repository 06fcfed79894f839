package manager

import (
	"database/sql"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// flush logs a statement without data, and waits until the manager has recognized it.
func (m *member) flush() {
	m.c.t.Helper()
	db, err := sql.Open("mysql", api.AccountControl+":control-secret@unix("+m.paths().Socket()+")/")
	m.c.must(err)
	defer db.Close()
	_, err = db.Exec("FLUSH STATUS")
	m.c.must(err)
	m.await("aware of the statement", time.Minute, func(r protocol.Report) bool {
		return r.MySQL != nil && !r.MySQL.WithoutData.Union(r.MySQL.RemovedWithoutData).IsEmpty()
	})
}

func TestAFlushOnEachReplicaStopsNeitherWritesNorTheArchive(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, isMySQL := newCluster(t, true), mysqltest.IsMySQL(t)
	store, one := c.archiveTo(), c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} })
	two, three := c.start(2), c.start(3)
	converge := func(primary *member, set gtid.Set) {
		t.Helper()
		for _, m := range []*member{one, two, three} {
			m.await("up to date", 3*time.Minute, func(r protocol.Report) bool {
				return r.MySQL != nil && r.MySQL.Executed.Contains(set) && (m == primary || acknowledging(primary.Instance)(r))
			})
		}
	}
	switchOver := func(from, to *member) {
		t.Helper()
		c.api.Change(func(o *api.Cluster) { o.Status.MariaDBTimeline = protocol.TimelineEntries(&o.Status) })
		c.transition(api.TransitionSwitchover, from.Instance, to.Instance)
		to.await("the primary", time.Minute, writable)
		c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
		converge(to, to.commit())
	}
	converge(one, gtid.Set{})
	executed := one.commit("CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)")
	converge(one, executed)
	if isMySQL {
		c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1})
		one.await("archived", time.Minute, covering(executed))
		c.putBase(store, one, executed)
	}

	// mysqldump 8.0.33 logs a FLUSH TABLES.
	c.client("mysqldump", two.paths().Socket(), "root", "root-secret", nil, "--single-transaction", "--databases", "d")
	two.flush()
	three.flush()
	converge(one, one.commit("INSERT INTO d.t VALUES (1)"))
	switchOver(one, two) // Neither GTID is reconciled yet.
	converge(two, two.commit("INSERT INTO d.t VALUES (2)"))
	if isMySQL {
		own := three.reporter.Report().MySQL.WithoutData
		c.api.Change(func(o *api.Cluster) { o.Status.GTIDsWithoutData = map[string]string{"c-3": own.String()} })
		converge(two, own)
		two.await("archived", time.Minute, covering(two.commit()))
	}
	switchOver(two, three) // The archive ends in the empty transaction, and this server has the original.
	executed = three.commit("INSERT INTO d.t VALUES (3)")
	converge(three, executed)
	if isMySQL {
		three.await("archived", time.Minute, covering(executed))
		c.expectRecovery(store, executed)
	}
}
