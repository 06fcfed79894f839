package builtin_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestAServerOutsideItsGroupGetsTheMembersPassword(t *testing.T) {
	mysqltest.Extended(t)
	g := gomega.NewWithT(t)
	i := start(t, "a", mysqltest.NewGroup(t))
	const granted = "SELECT COUNT(*) FROM mysql.global_grants WHERE USER = 'cnmsql_replication' AND PRIV = '" + flavor.GroupPrivilege + "'"
	g.Expect(i.Query(t, granted)).To(gomega.Equal("1"), "the data of an asynchronous Cluster gets the privilege at startup")

	// The members' password is the retained one.
	i.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0",
		"ALTER USER "+replication+" IDENTIFIED BY 'next' RETAIN CURRENT PASSWORD", flavor.CloseForWrites)
	starts := i.starts.Load()
	i.outside.Store(true)
	i.checks(t, 10)
	g.Expect(i.starts.Load()).To(gomega.Equal(starts))

	// A member is left alone.
	i.outside.Store(false)
	i.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0", "ALTER USER "+replication+" DISCARD OLD PASSWORD", flavor.CloseForWrites)
	i.checks(t, 10)
	g.Expect(i.starts.Load()).To(gomega.Equal(starts))
	g.Expect(i.logins(t)).NotTo(gomega.Succeed())

	i.outside.Store(true)
	g.Eventually(func() bool { return i.starts.Load() > starts && i.running() }, timeout).Should(gomega.BeTrue())
	i.checks(t, 10)
	g.Expect(i.logins(t)).To(gomega.Succeed())
	g.Expect(i.starts.Load()).To(gomega.Equal(starts + 1))
	g.Expect(i.executed(t)).To(gomega.BeEmpty())
}
