package builtin_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

const writer = "cnmsql_control_writer@localhost"

func (i *instance) mariadbDefinition(t *testing.T) string {
	t.Helper()
	var fields string
	for _, f := range []string{"access", "authentication_string", "password_lifetime", "max_user_connections"} {
		fields += ", JSON_VALUE(Priv, '$." + f + "')"
	}
	return i.Query(t, "SELECT GROUP_CONCAT(CONCAT_WS(' ', User"+fields+") ORDER BY User) FROM mysql.global_priv WHERE User LIKE 'cnmsql%'")
}

func TestMariaDBInstancesRepairTheirOwnAccountsUnlogged(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "unlogged account repair on replicas")
	g := gomega.NewWithT(t)
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t)}
	primary, replica := start(t, "a", o), start(t, "b", o)
	primary.promote(t)
	g.Expect(replica.Follow(t.Context(), primary.Source(o.PKI.Issue(t, "cnmsql-replication")))).To(gomega.Succeed())
	primary.checks(t, 4)
	g.Expect(primary.keeper.Report()).To(gomega.Equal(&protocol.Accounts{}))
	intact := primary.definition(t)

	for _, tc := range []struct{ statement, fault string }{
		{"DROP USER " + control + ", " + replication, "cnmsql_control is missing"},
		{"RENAME USER " + replication + " TO other", "cnmsql_replication is missing"},
		{"DELETE FROM mysql.global_priv WHERE User = 'cnmsql_control'", "cnmsql_control is missing"},
		{"REVOKE RELOAD ON *.* FROM " + control, "cnmsql_control lacks privileges"},
		{"REVOKE CONNECTION ADMIN ON *.* FROM " + replication, "cnmsql_replication lacks privileges"},
		{"ALTER USER " + control + " ACCOUNT LOCK", "cnmsql_control is locked"},
		{"ALTER USER " + control + " PASSWORD EXPIRE", "cnmsql_control has a password that expires"},
		{"ALTER USER " + replication + " PASSWORD EXPIRE INTERVAL 1 DAY", "cnmsql_replication has a password that expires"},
		{"ALTER USER " + replication + " IDENTIFIED BY 'x'", "cnmsql_replication has a changed password"},
		{"ALTER USER " + control + " REQUIRE SSL", "cnmsql_control has another REQUIRE clause"},
		{"ALTER USER " + replication + " REQUIRE NONE", "cnmsql_replication has another REQUIRE clause"},
		{"ALTER USER " + replication + " WITH MAX_CONNECTIONS_PER_HOUR 1", "cnmsql_replication has limits or restrictions"},
		{"ALTER USER " + control + " WITH MAX_STATEMENT_TIME 5", "cnmsql_control has limits or restrictions"},
		{"ALTER USER " + replication + " IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('x')", "cnmsql_replication has a second password"},
		{"DROP USER " + writer, "cnmsql_control has a missing or changed companion account, cnmsql_control_writer"},
	} {
		primary.Exec(t, tc.statement)
		executed := primary.executed(t)
		g.Eventually(func() string { return replica.executed(t) }, timeout).Should(gomega.Equal(executed), tc.statement)
		for _, i := range []*instance{primary, replica} {
			i.checks(t, 4)
			g.Expect(i.keeper.Report()).To(gomega.And(gomega.HaveField("Problems", gomega.BeEmpty()),
				gomega.HaveField("Repaired", gomega.ContainElement(tc.fault))), "%s on %s", tc.statement, i.Name)
			g.Expect(i.definition(t)).To(gomega.Equal(intact), "%s on %s", tc.statement, i.Name)
			g.Expect(i.logins(t)).To(gomega.Succeed(), "%s on %s", tc.statement, i.Name)
			g.Expect(i.executed(t)).To(gomega.Equal(executed), "%s on %s", tc.statement, i.Name)
		}
	}
	g.Expect(primary.starts.Load() + replica.starts.Load()).To(gomega.BeEquivalentTo(2))
}

func TestMariaDBRepairsItsAccountsAtStart(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "companion account")
	g := gomega.NewWithT(t)
	i := start(t, "a", mysqltest.Options{Parameters: map[string]string{"strict_password_validation": "ON"}})
	intact := i.definition(t)
	i.paused.Store(true)
	g.Expect(i.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	i.Exec(t, "INSTALL SONAME 'simple_password_check'", "DROP USER "+control+", "+replication+", "+writer)
	executed := i.executed(t)
	i.Supervisor.Restart(0)
	g.Eventually(func() bool { return i.starts.Load() == 3 && i.running() }, timeout).Should(gomega.BeTrue())
	g.Expect(i.logins(t)).To(gomega.Succeed())
	g.Expect(i.definition(t)).To(gomega.Equal(intact))
	g.Expect(i.executed(t)).To(gomega.Equal(executed))
	g.Expect(i.keeper.Report().Problems).To(gomega.BeEmpty())
}
