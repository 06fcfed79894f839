package manager

import (
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// foreignDump is mariadb-dump --all-databases of a server that has no internal accounts, a MyISAM table, and a root
// account with all privileges and another password.
func (c *cluster) foreignDump() []byte {
	s := mysqltest.Start(c.t, "foreign", mysqltest.Options{Parameters: map[string]string{"enforce_storage_engine": ""}})
	defer s.Supervisor.Hold(0)
	c.must(s.SQL.OpenWrites(c.t.Context()))
	c.must(s.SQL.Execute(c.t.Context(), "GRANT ALL ON *.* TO root@localhost"))
	s.Exec(c.t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY) ENGINE = MyISAM", "INSERT INTO shop.t VALUES (7)",
		"DROP USER cnmsql_control@localhost, cnmsql_replication, "+flavor.WriterUser(api.AccountControl)+"@localhost",
		"ALTER USER root@localhost IDENTIFIED BY 'foreign'")
	return c.client("mysqldump", s.Socket, "root", "foreign", nil, "--all-databases")
}

func TestAMariaDBClusterSurvivesADumpOfAllDatabases(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "READ ONLY ADMIN")
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	dump := c.foreignDump()
	one := c.bootstrap()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		enableSemiSync(&o.Spec)
	})
	two := c.start(2)
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	one.await("semi-synchronous", 30*time.Second, waitingForAcknowledgements)
	caughtUp := func() {
		t.Helper()
		executed := one.reporter.Fresh(t.Context()).MySQL.Executed
		two.await("caught up", 45*time.Second, func(r protocol.Report) bool {
			return following("c-1")(r) && r.MySQL.Executed.Equal(executed) && r.Role.Errant.IsEmpty()
		})
	}

	c.client("mysql", one.paths().Socket(), "root", "root-secret", dump)
	for _, m := range []*member{one, two} {
		r := m.await("repaired, with root reported", 45*time.Second, func(r protocol.Report) bool {
			return len(r.Accounts.Repaired) > 0 && len(r.Accounts.Problems) == 0 &&
				r.MySQL != nil && slices.Equal(r.MySQL.ReadOnlyBypassedBy, []string{"root@localhost"})
		})
		g.Expect(r.Server.Restarts).To(gomega.BeZero())
	}
	caughtUp()

	// A restart makes the dump's accounts take effect.
	for _, m := range []*member{one, two} {
		m.supervisor.Kill()
		m.await("restarted", 60*time.Second, func(r protocol.Report) bool { return r.Server.Restarts > 0 && r.MySQL != nil })
	}
	one.await("the primary again", 60*time.Second, waitingForAcknowledgements)
	two.await("a replica again", 60*time.Second, acknowledging("c-1"))
	c.client("mysql", one.paths().Socket(), "root", "foreign", []byte(`ALTER USER root@localhost IDENTIFIED BY 'root-secret';
CREATE USER IF NOT EXISTS app IDENTIFIED BY 'app-secret';
GRANT ALL ON app.* TO app;
REVOKE READ_ONLY ADMIN ON *.* FROM root@localhost;`))
	c.client("mysql", one.paths().Socket(), "app", "app-secret", []byte("CREATE TABLE app.t (id INT PRIMARY KEY)"))
	caughtUp()
	for _, m := range []*member{one, two} {
		m.await("without problems", 30*time.Second, func(r protocol.Report) bool {
			return r.MySQL != nil && len(r.MySQL.ReadOnlyBypassedBy) == 0 && len(r.Accounts.Problems) == 0
		})
		// The binary log has ENGINE=MyISAM, so the applier has to enforce InnoDB as well.
		query := "SELECT id, engine FROM shop.t, information_schema.tables WHERE table_schema = 'shop'"
		got := c.client("mysql", m.paths().Socket(), "root", "root-secret", []byte(query), "-N")
		g.Expect(string(got)).To(gomega.Equal("7\tInnoDB\n"), m.Instance)
	}
}
