package manager

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// olderRootsVariable lists the root filesystems of the series that lead to the tested server, oldest first.
const olderRootsVariable = "CNMSQL_OLDER_ROOTS"

// upgradeWithin is long: a server rebuilds its system tables when it first starts on older data.
const upgradeWithin = 5 * time.Minute

// startOn runs instance n with the server and the programs of another root filesystem.
func (c *cluster) startOn(root string, n int) *member {
	c.t.Helper()
	c.root = root
	c.t.Setenv(mysqltest.RootVariable, root)
	return c.start(n)
}

// Two instances go through every series as a rollout takes them: the replica, a switchover, the former primary.
func TestAClusterIsUpgradedThroughEverySeries(t *testing.T) {
	mysqltest.Extended(t)
	roots := append(strings.Fields(os.Getenv(olderRootsVariable)), mysqltest.Root(t))
	if len(roots) == 1 {
		t.Skipf("no older servers: %s is not set", olderRootsVariable)
	}
	g, c := NewWithT(t), newCluster(t, false)
	c.root = roots[0]
	t.Setenv(mysqltest.RootVariable, roots[0])
	primary := c.bootstrap()
	primary.inOneSession("CREATE TABLE app.kept (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(40) DEFAULT 'text', at DATETIME(6) DEFAULT NOW(6))")
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised
		enableSemiSync(&o.Spec)
	})
	replica := c.start(2)
	replica.await("a replica", upgradeWithin, acknowledging(primary.Instance))
	reportsUpgradeBlockers(c, primary)
	if len(roots) > 2 {
		replica.stop()
		replica = c.startOn(roots[2], 2)
		replica.refusesItsData("cannot upgrade data")
	}

	for _, root := range roots[1:] {
		replica = c.upgrade(replica, root, primary)
		primary.inOneSession("INSERT INTO app.kept () VALUES (), ()")
		c.transition(api.TransitionSwitchover, primary.Instance, replica.Instance)
		replica.await("the primary", time.Minute, waitingForAcknowledgements)
		primary, replica = replica, primary
		replica.await("a replica of the newer series", time.Minute, acknowledging(primary.Instance))
		c.api.Change(func(o *api.Cluster) { o.Status.PrimaryTransition = nil })
		primary.inOneSession("INSERT INTO app.kept () VALUES ()")
		replica = c.upgrade(replica, root, primary)
		g.Eventually(replica.checksum, "1m", "50ms").Should(Equal(primary.checksum()))
		g.Expect(replica.reporter.Report().Role.Errant.IsEmpty()).To(BeTrue(), "the upgrade wrote no transaction of its own")
		internalAccountsSuffice(c, primary)
	}
	g.Expect(replica.checksum()).To(HavePrefix(fmt.Sprint(3*(len(roots)-1), " ")))

	t.Log("the upgraded accounts serve a clone")
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} })
	joiner := c.start(3)
	joiner.await("a replica", upgradeWithin, acknowledging(primary.Instance))
	g.Expect(joiner.checksum()).To(Equal(primary.checksum()))
	joiner.stop()
	c.startOn(roots[len(roots)-2], 3).refusesItsData("cannot downgrade data")
}

// upgrade replaces a replica's Pod with one of a newer series, while the old Pod still seems to hold the volume.
func (c *cluster) upgrade(old *member, root string, primary *member) *member {
	c.t.Helper()
	g, layout := NewWithT(c.t), old.configuration.Configurer.Layout()
	old.stop()
	before, err := volume.ReadState(layout.State)
	c.must(err)
	idle := mysqld.NewSupervisor(mysqld.SupervisorOptions{Log: logr.Discard()})
	held, err := provision.Ensure(c.t.Context(), provision.Plan{
		ClusterUID: old.ClusterUID, Instance: old.Instance, Layout: layout, Supervisor: idle, Log: logr.Discard(),
		Progress: func(*protocol.Provision) {}, Fenced: func(context.Context) bool { return true },
	})
	c.must(err)
	c.must(idle.Stop(c.t.Context()))

	n, _ := api.InstanceOrdinal("c", old.Instance)
	m := c.startOn(root, int(n))
	m.await("waiting for the volume", time.Minute, func(r protocol.Report) bool { return r.Provision.Unseen() && r.Provision.LastError != "" })
	g.Expect(m.supervisor.State().Pid).To(BeZero())
	held.Release()

	m.refusesItsData("no rollout asks for that")
	image, err := m.configuration.Configurer.ImageServer(c.t.Context())
	c.must(err)
	c.api.Change(func(o *api.Cluster) {
		o.Status.Rollout = &api.RolloutStatus{Version: image.Version.String() + "-" + image.Dialect().Name, Instances: []string{m.Instance}}
	})
	r := m.await("a replica", upgradeWithin, acknowledging(primary.Instance))
	after, err := volume.ReadState(layout.State)
	c.must(err)
	running, err := flavor.Detect(r.Server.Version)
	c.must(err)
	g.Expect(before.ServerVersion).NotTo(Or(BeEmpty(), Equal(after.ServerVersion)))
	g.Expect(flavor.Detect(after.ServerVersion)).To(Equal(running))
	c.t.Logf("%s went from %s to %s", m.Instance, before.ServerVersion, after.ServerVersion)
	return m
}

func (m *member) refusesItsData(why string) {
	m.c.t.Helper()
	r := m.await("refusing its data", time.Minute, func(r protocol.Report) bool { return strings.HasPrefix(r.Server.LastExit, protocol.NotStarted) })
	NewWithT(m.c.t).Expect(r).To(And(HaveField("Server.LastExit", ContainSubstring(why)), HaveField("Upgrade.DataVersion", Not(BeEmpty()))))
}

// inOneSession runs statements as root, then disconnects.
func (m *member) inOneSession(statements ...string) {
	m.c.t.Helper()
	db, err := sql.Open("mysql", "root:root-secret@unix("+m.paths().Socket()+")/")
	m.c.must(err)
	defer func() { m.c.must(db.Close()) }()
	db.SetMaxOpenConns(1)
	for _, statement := range statements {
		_, err := db.ExecContext(m.c.t.Context(), statement)
		NewWithT(m.c.t).Expect(err).NotTo(HaveOccurred(), statement)
	}
}

func (m *member) checksum() (sum string) {
	m.c.t.Helper()
	m.c.must(m.server.Ask(m.c.t.Context(), "SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS('|', id, v, at)))) FROM app.kept",
		func(_ []string, values []sql.RawBytes) { sum = string(values[0]) }))
	return sum
}

// reportsUpgradeBlockers needs a server that has mysql_native_password.
func reportsUpgradeBlockers(c *cluster, primary *member) {
	c.t.Helper()
	g := NewWithT(c.t)
	primary.inOneSession("CREATE USER legacy IDENTIFIED WITH mysql_native_password", "CREATE USER locked IDENTIFIED WITH mysql_native_password ACCOUNT LOCK",
		"CREATE TABLE app.xa (id INT PRIMARY KEY)", "XA START 'left'", "INSERT INTO app.xa VALUES (1)", "XA END 'left'", "XA PREPARE 'left'")
	g.Expect(primary.reporter.Report().Upgrade.Facts).To(BeNil(), "without a rollout")
	c.api.Change(func(o *api.Cluster) { o.Status.Rollout = &api.RolloutStatus{State: api.RolloutChecking} })
	prepared := func(n int) func(protocol.Report) bool {
		return func(r protocol.Report) bool { return r.Upgrade.Facts != nil && r.Upgrade.Facts.PreparedXA == n }
	}
	r := primary.await("reporting the prepared transaction", time.Minute, prepared(1))
	if mysqltest.IsMySQL(c.t) {
		g.Expect(r.Upgrade.Facts.Authentication).To(ContainElement(protocol.PluginAccounts{Plugin: "mysql_native_password", Count: 1, Accounts: []string{"legacy@%"}}))
	}
	primary.inOneSession("XA COMMIT 'left'", "DROP USER legacy, locked")
	primary.await("reporting none", time.Minute, prepared(0))
	c.api.Change(func(o *api.Cluster) { o.Status.Rollout = nil })
}

// Accounts that an older series created need no repair, and have every privilege that the new series added.
func internalAccountsSuffice(c *cluster, primary *member) {
	c.t.Helper()
	g := NewWithT(c.t)
	g.Expect(primary.accounts.Builtin.Report()).To(Or(BeNil(), HaveValue(BeZero())))
	if !mysqltest.IsMySQL(c.t) {
		return
	}
	var missing []string
	c.must(primary.server.ChangeAccountsLocally(c.t.Context(), "CREATE USER fresh ACCOUNT LOCK", "GRANT ALL ON *.* TO fresh"))
	c.must(primary.server.Ask(c.t.Context(), "SELECT PRIV FROM mysql.global_grants WHERE USER = 'fresh' AND PRIV NOT IN "+
		"(SELECT PRIV FROM mysql.global_grants WHERE USER = '"+api.AccountControl+"')",
		func(_ []string, values []sql.RawBytes) { missing = append(missing, string(values[0])) }))
	c.must(primary.server.ChangeAccountsLocally(c.t.Context(), "DROP USER fresh"))
	// These two concern plugins of the Enterprise edition.
	g.Expect([]string{"AUDIT_ABORT_EXEMPT", "FIREWALL_EXEMPT"}).To(ContainElements(missing), "privileges that the control account lacks")
}
