package manager

import (
	"database/sql"
	"os"
	"path/filepath"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func (m *member) rootDB() *sql.DB {
	m.c.t.Helper()
	config := driver.NewConfig()
	config.Net, config.Addr, config.User, config.Passwd = "unix", m.paths().Socket(), "root", "root-secret"
	connector, err := driver.NewConnector(config)
	m.c.must(err)
	return sql.OpenDB(connector)
}

func (m *member) asRoot(statements ...string) {
	m.c.t.Helper()
	db := m.rootDB()
	defer db.Close()
	for _, statement := range statements {
		_, err := db.ExecContext(m.c.t.Context(), statement)
		m.c.must(err)
	}
}

// inNewPod restarts an instance with the present spec.
func (m *member) inNewPod(n int) *member {
	m.stop()
	m.c.must(os.Remove(filepath.Join(m.Paths.Run, "my.cnf")))
	return m.c.start(n)
}

func (m *member) readSettings() *protocol.Settings {
	return m.await("reporting its settings", time.Minute, func(r protocol.Report) bool { return r.Settings != nil && r.Provision == nil }).Settings
}

// A user's mistake, followed by the remedy that the condition ExtensionsReady gives.
func TestDeclaredExtensionsReachEveryInstanceAndRepairReplication(t *testing.T) {
	mysqltest.OnlyMySQL(t, "components")
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	// The application's password does not meet this component's policy.
	c.api.Change(func(o *api.Cluster) { o.Spec.MySQL.Components = []string{"component_validate_password"} })
	primary := c.bootstrap()
	g.Expect(primary.readSettings()).To(And(HaveField("Components", ConsistOf("component_validate_password")), HaveField("Deviations", BeEmpty())))
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	replica := c.start(2)
	replica.await("following", 2*time.Minute, following("c-1"))

	primary.asRoot("INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'", "CREATE USER x@localhost IDENTIFIED WITH auth_socket")
	replica.await("stopped by error 1524", time.Minute, func(r protocol.Report) bool {
		return r.MySQL != nil && r.MySQL.Replication != nil && r.MySQL.Replication.SQLErrno == 1524
	})
	g.Expect(replica.readSettings().Plugins).NotTo(ContainElement("auth_socket"))

	c.api.Change(func(o *api.Cluster) {
		o.Spec.MySQL.Plugins = []string{"auth_socket", "not_in_the_image"}
		o.Spec.MySQL.Components = []string{"component_absent", "component_log_sink_json", "component_validate_password"}
	})
	replica.await("in need of a restart", time.Minute, func(r protocol.Report) bool { return r.Server.Outdated() })
	replica = replica.inNewPod(2)
	executed := primary.reporter.Fresh(t.Context()).MySQL.Executed
	caughtUp := replica.await("caught up", 2*time.Minute, func(r protocol.Report) bool {
		return following("c-1")(r) && executed.Minus(r.MySQL.Executed).IsEmpty()
	})
	g.Expect(caughtUp.MySQL.Strays(gtid.Timeline{}).IsEmpty()).To(BeTrue(), "installing components writes no transaction")
	primary = primary.inNewPod(1)
	primary.await("writable", 2*time.Minute, writable)
	for _, m := range []*member{primary, replica} {
		g.Expect(m.readSettings()).To(Equal(&protocol.Settings{
			Plugins:          []string{"auth_socket", "mysql_clone", "semisync_replica", "semisync_source"},
			Components:       []string{"component_log_sink_json", "component_validate_password"},
			AccountVariables: map[string]string{"lower_case_table_names": "0", "partial_revokes": "OFF", "skip_name_resolve": "ON"},
		}), m.Instance)
	}
}
