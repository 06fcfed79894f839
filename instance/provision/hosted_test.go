package provision_test

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/testing/hostedtest"
)

// annotations is a replicacluster.Lease.
type annotations map[string]string

func (a annotations) Recorded(name string) string { return a[name] }
func (annotations) ClusterUID() string            { return "uid" }
func (a annotations) Record(_ context.Context, name, text string) error {
	a[name] = text
	return nil
}

// hostedMigration is a source that looks like a hosted service, and the Cluster's primary.
type hostedMigration struct {
	// accepted is the transaction that the user lets replication skip.
	accepted string

	hostedtest.Fixture
	from *plainServer
	to   *mysqltest.Server
	feed *replicacluster.Connection
	// writers are the accounts that may change the data. Each has its name as its password.
	writers []string
}

func TestMigrationFromHostedServices(t *testing.T) {
	mysqltest.Extended(t)
	for _, f := range hostedtest.All() {
		if f.Flavor != mysqltest.Dialect(t).Flavor {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			m := &hostedMigration{Fixture: f, from: startPlainServer(t), to: mysqltest.New(t, "b-1", mysqltest.Options{})}
			for _, step := range []func(*testing.T){m.prepare, m.check, m.seed, m.follow, m.skip, m.stopAtData, m.work} {
				step(t)
			}
		})
	}
}

func (m *hostedMigration) prepare(t *testing.T) {
	t.Helper()
	m.from.admin.SetMaxOpenConns(1)
	m.from.prepare(t)
	m.writers = []string{"master", "rds_reports", "azure_app", "cloudsql_app"}
	m.from.exec(t, slices.Concat([]string{"SET SESSION binlog_format = 'ROW'"}, m.Setup, m.Background, shop)...)
	for _, name := range m.writers {
		m.from.exec(t, m.User(name, name)...)
	}
	m.from.exec(t, "GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, PROCESS, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migration",
		"CREATE DEFINER = master VIEW app.inside AS SELECT id FROM app.t", "CREATE DEFINER = master VIEW app.v AS SELECT id FROM app.inside",
		"CREATE TABLE mysql.`any name` (id INT PRIMARY KEY)", "CREATE PROCEDURE mysql.helper() DO 1")
	switch m.Name {
	case hostedtest.RDS().Name:
		m.writers = append(m.writers, "implicit")
		m.from.exec(t, "CREATE USER implicit IDENTIFIED BY 'implicit'", "SET GLOBAL mandatory_roles = 'rds_superuser_role@%', activate_all_roles_on_login = ON")
	case hostedtest.Aurora().Name:
		m.writers = append(m.writers, "nested")
		m.from.exec(t, "CREATE USER nested IDENTIFIED BY 'nested'", "CREATE ROLE team", "GRANT rds_superuser_role TO team", "GRANT team TO nested",
			"SET GLOBAL activate_all_roles_on_login = ON")
	}
	install := []string{"INSTALL PLUGIN auth_socket SONAME 'auth_socket.so'"}
	if !mysqltest.IsMySQL(t) {
		install = []string{"INSTALL SONAME 'auth_ed25519'", "GRANT SLAVE MONITOR ON *.* TO migration"}
	}
	m.from.exec(t, append(install, "CREATE USER iam"+foreignPlugin(t))...)
}

// foreignPlugin is an authentication method that only the source has.
func foreignPlugin(t *testing.T) string {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return " IDENTIFIED WITH auth_socket AS 'secret'"
	}
	return " IDENTIFIED VIA ed25519 USING PASSWORD('secret')"
}

func (m *hostedMigration) check(t *testing.T) {
	t.Helper()
	g, want := gomega.NewWithT(t), source.Requirements{Server: mysqltest.Flavor(t), Seed: api.SeedDump, Instances: 1}
	g.Expect(slices.Contains(reasons(source.Check(t.Context(), m.from.access, want)), api.ReasonSourcePurged)).To(gomega.Equal(m.Retain != nil))
	m.from.exec(t, m.Retain...)
	problems := source.Check(t.Context(), m.from.access, want)
	g.Expect(source.Blocking(problems)).To(gomega.BeEmpty())
	g.Expect(reasons(problems)).NotTo(gomega.ContainElement(api.ReasonSourcePurged))
	expectNamed(t, fmt.Sprint(problems), "`iam`", "`root`@`%`", "any name", "helper")
}

func expectNamed(t *testing.T, text string, names ...string) {
	t.Helper()
	for _, name := range names {
		if !strings.Contains(text, name) || strings.Contains(text, "secret") {
			t.Errorf("want %s and no password in: %s", name, text)
		}
	}
}

func (m *hostedMigration) seed(t *testing.T) {
	t.Helper()
	p, _ := seedPlan(t, m.to, api.SeedDump, m.from.ca, func() protocol.SourceAccess { return m.from.access })
	var skipped []schema.Skipped
	p.Seeding.Dump = func(ctx context.Context, from, to *sql.DB, _ func(int32)) (string, error) {
		_, err := dump.Copy(ctx, dump.Options{Source: from, Target: to, Dialect: p.Dialect, Log: p.Log, Skipped: func(s schema.Skipped) { skipped = append(skipped, s) }})
		if err != nil {
			t.Error(err)
		}
		return "", nil
	}
	ensure(t, p)
	expectSeeded(t, m.to, m.from.access)
	expectNamed(t, fmt.Sprint(skipped), "`iam`", "`root`@`%`", "helper")
	gomega.NewWithT(t).Expect(m.to.Query(t, "SELECT COUNT(*) FROM mysql.user WHERE User IN ('rdsadmin', 'rdsrepladmin', 'cloudsqlreplica', 'azure_superuser')")).To(gomega.Equal("0"))
}

// follow needs no restart of the channel.
func (m *hostedMigration) follow(t *testing.T) {
	t.Helper()
	g, a := gomega.NewWithT(t), m.from.access
	a.SSLMode = api.SSLRequired
	m.feed = replicacluster.NewConnection(replicacluster.ConnectionOptions{
		Server: m.to.SQL, Access: fixedAccess{a}, Clock: clock.Boot{}, Lease: annotations{}, Log: mysqltest.Log(t, "follower"),
		Skip: func() string { return m.accepted },
	})
	g.Expect(m.to.SQL.SetSemiSync(t.Context(), false, false, 0)).To(gomega.Succeed())
	g.Expect(m.feed.Start(t.Context(), replicacluster.StartOptions{})).To(gomega.Succeed())
	m.writers = append(m.writers, "late")
	m.from.exec(t, slices.Concat(m.Background, m.User("late", "late"), []string{
		"BEGIN", "INSERT INTO mysql.`any name` VALUES (1)", "INSERT INTO app.t VALUES (3)", "COMMIT", "ALTER TABLE mysql.`any name` ADD v INT",
		"CREATE TABLE mysql.logged (id INT PRIMARY KEY)", "INSERT INTO mysql.logged VALUES (1)",
	})...)
	awaitSameGTIDs(t, m.to, a)
}

// restartIfFailed does what the role loop would.
func (m *hostedMigration) restartIfFailed(ctx context.Context, t *testing.T) bool {
	t.Helper()
	c, err := m.feed.Observe(ctx)
	if err != nil || !c.ApplierFailed || c.Applying {
		return false
	}
	gomega.NewWithT(t).Expect(m.feed.Start(ctx, replicacluster.StartOptions{})).To(gomega.Succeed())
	return true
}

func (m *hostedMigration) skip(t *testing.T) {
	t.Helper()
	g, ctx := gomega.NewWithT(t), t.Context()
	before := read(t, m.to).Executed
	if m.Name == hostedtest.CloudSQL().Name {
		m.from.exec(t, "SET SESSION binlog_transaction_compression = ON")
	}
	m.from.exec(t, "SET sql_log_bin = 0", "CREATE TABLE mysql.unlogged (id INT PRIMARY KEY)", "CREATE TABLE mysql.mixed (id INT PRIMARY KEY)", "CREATE USER agent", "SET sql_log_bin = 1",
		"INSERT INTO mysql.unlogged VALUES (1)", "ALTER TABLE mysql.unlogged ADD v INT", "RENAME TABLE mysql.unlogged TO mysql.renamed",
		"UPDATE mysql.renamed SET v = 1", "DROP TABLE mysql.renamed", "DROP PROCEDURE mysql.helper",
		"BEGIN", "INSERT INTO mysql.mixed VALUES (1)", "INSERT INTO app.t VALUES (4)", "COMMIT", "DROP TABLE mysql.mixed", "FLUSH BINARY LOGS",
		"CREATE USER entra"+foreignPlugin(t), "GRANT SELECT ON app.* TO entra", "ALTER USER agent IDENTIFIED BY 'secret'", "DROP USER agent",
		"ALTER USER shop IDENTIFIED BY 'new'", "INSERT INTO app.t VALUES (5)", "DROP USER entra")
	want := readSource(t, m.from.access).Executed
	g.Eventually(func() string {
		m.restartIfFailed(ctx, t)
		return read(t, m.to).Executed.String()
	}, waitTimeout, 300*time.Millisecond).Should(gomega.Equal(want.String()), m.feed.LeftOut)
	expectNamed(t, m.feed.LeftOut(), "entra", "agent", "DROP USER", "unlogged", "mixed", "helper")
	g.Expect(m.to.Query(t, "SELECT SUM(id) FROM app.v")).To(gomega.Equal("15"))
	m.stopAtLostAccess(t, "GRANT DELETE ON app.t TO iam", "REVOKE DELETE ON app.t FROM iam")
	if mysqltest.IsMySQL(t) { // MariaDB drops the accounts that it has.
		m.stopAtLostAccess(t, "CREATE USER agent", "DROP USER iam, agent")
	}

	// The Cluster's replicas and its archive read this log.
	files, err := sqlconn.Rows(ctx, m.to.DB(t), "SHOW BINARY LOGS")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	events, err := sqlconn.Rows(ctx, m.to.DB(t), "SHOW BINLOG EVENTS IN '"+files[len(files)-1][0]+"'")
	g.Expect(err).NotTo(gomega.HaveOccurred())
	log, prefix := fmt.Sprint(events), " GTID 0-7-"
	if mysqltest.IsMySQL(t) {
		prefix = readSource(t, m.from.access).ServerUUID + ":"
	}
	for n := before.Count() + 1; n <= want.Count(); n++ {
		g.Expect(log).To(gomega.ContainSubstring(fmt.Sprint(prefix, n)))
	}
	g.Expect(log).NotTo(gomega.ContainSubstring("entra"))
}

// stopAtLostAccess makes the source take access away in a statement that fails on the copy.
func (m *hostedMigration) stopAtLostAccess(t *testing.T, unlogged, statement string) {
	t.Helper()
	g, ctx, before := gomega.NewWithT(t), t.Context(), read(t, m.to).Executed.String()
	m.from.exec(t, "SET sql_log_bin = 0", unlogged, "SET sql_log_bin = 1", statement)
	var message string
	g.Eventually(func() string {
		m.restartIfFailed(ctx, t)
		if c, err := m.feed.Observe(ctx); err == nil && c.Problem != nil {
			message = c.Problem.Message
		}
		return message
	}, waitTimeout, 100*time.Millisecond).Should(gomega.ContainSubstring(api.AnnotationSkipTransaction+"="), statement)
	g.Expect(read(t, m.to).Executed.String()).To(gomega.Equal(before))

	_, value, _ := strings.Cut(message, api.AnnotationSkipTransaction+"=")
	m.accepted, _, _ = strings.Cut(value, ",")
	g.Eventually(func() string {
		m.restartIfFailed(ctx, t)
		return read(t, m.to).Executed.String()
	}, waitTimeout, 100*time.Millisecond).Should(gomega.Equal(readSource(t, m.from.access).Executed.String()))
}

func (m *hostedMigration) stopAtData(t *testing.T) {
	t.Helper()
	g, before := gomega.NewWithT(t), read(t, m.to).Executed.String()
	m.from.exec(t, "SET sql_log_bin = 0", "CREATE TABLE app.rds_absent (id INT PRIMARY KEY)", "SET sql_log_bin = 1",
		"BEGIN", "INSERT INTO mysql.logged VALUES (2)", "INSERT INTO app.rds_absent VALUES (1)", "COMMIT", "DROP USER shop")
	for range 3 {
		g.Eventually(func() bool { return m.restartIfFailed(t.Context(), t) }, waitTimeout, 100*time.Millisecond).Should(gomega.BeTrue())
	}
	g.Expect(m.feed.Remove(t.Context())).To(gomega.Succeed())
	g.Expect(read(t, m.to).Executed.String()).To(gomega.Equal(before))
}

func (m *hostedMigration) work(t *testing.T) {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Expect(m.to.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	g.Expect(m.to.Client(t, "shop", "new").PingContext(t.Context())).To(gomega.Succeed())
	run := func(user, statement string) error {
		_, err := m.to.Client(t, user, user).ExecContext(t.Context(), statement)
		return err
	}
	for _, user := range m.writers {
		g.Expect(run(user, "CREATE TABLE app."+user+" (id INT PRIMARY KEY)")).To(gomega.Succeed())
		g.Expect(run(user, "INSERT INTO app."+user+" SELECT id FROM app.v")).To(gomega.Succeed())
	}
	if m.Parameters["partial_revokes"] != "" {
		g.Expect(sqlconn.Errno(run("master", "DROP TABLE mysql.logged"))).To(gomega.BeEquivalentTo(1142))
	}
	g.Expect(m.to.SQL.Execute(t.Context(), "SET GLOBAL read_only = ON")).To(gomega.Succeed())
	for _, user := range m.writers {
		g.Expect(sqlconn.Errno(run(user, "DELETE FROM app.t"))).To(gomega.BeEquivalentTo(1290), user)
	}
}
