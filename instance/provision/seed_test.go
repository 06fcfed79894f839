package provision_test

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// seedPlan returns the Plan for the first instance of a replica cluster.
func seedPlan(t *testing.T, s *mysqltest.Server, method api.SeedMethod, ca string, access func() protocol.SourceAccess) (provision.Plan, *steps) {
	t.Helper()
	p, told := plan(t, s)
	server := mysqltest.Flavor(t)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Seed, nil }
	p.Recovery = &provision.Recovery{
		Expected: func() bool { return false }, RunDir: s.Dir,
		Owner:  func(context.Context) (provision.Account, error) { return provision.Account{}, nil },
		Server: func(context.Context) (mycnf.Input, error) { return mycnf.Input{Server: server}, nil },
	}
	p.Seeding = &provision.Seeding{
		Request: func() provision.SeedRequest {
			return provision.SeedRequest{Access: access(), CA: ca, Want: source.Requirements{Seed: method, Instances: 1}}
		},
		Dump: func(ctx context.Context, from, to *sql.DB, progress func(int32)) (string, error) {
			_, err := dump.Copy(ctx, dump.Options{Source: from, Target: to, Dialect: p.Dialect, Progress: progress, Log: p.Log})
			return "left out", err
		},
		MonitorPassword: func(string) string { return "monitor" },
	}
	p.Progress = func(now *protocol.Provision) {
		if told.take(now); now != nil && now.Step != protocol.StepCheckingSource && now.LastError != "" {
			t.Log(now.LastError)
		}
	}
	return p, told
}

// fixedAccess is a replicacluster.Access.
type fixedAccess struct{ protocol.SourceAccess }

func (a fixedAccess) Current() (protocol.SourceAccess, bool) { return a.SourceAccess, true }
func (fixedAccess) Files() replicacluster.AccessFiles        { return replicacluster.AccessFiles{} }

// follow starts the source channel of a replica cluster's primary.
func follow(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) *replicacluster.Connection {
	t.Helper()
	a.SSLMode = api.SSLRequired
	g, c := gomega.NewWithT(t), replicacluster.NewConnection(replicacluster.ConnectionOptions{Server: s.SQL, Access: fixedAccess{a}, Clock: clock.Boot{}})
	g.Expect(s.SQL.SetSemiSync(t.Context(), false, false, 0)).To(gomega.Succeed())
	g.Expect(c.Start(t.Context(), replicacluster.StartOptions{})).To(gomega.Succeed())
	return c
}

func awaitSameGTIDs(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) {
	t.Helper()
	gomega.NewWithT(t).Eventually(func() string { return read(t, s).Executed.String() }, waitTimeout).Should(gomega.Equal(readSource(t, a).Executed.String()))
}

// expectSeeded checks a server that was just seeded from an idle source.
func expectSeeded(t *testing.T, s *mysqltest.Server, a protocol.SourceAccess) {
	t.Helper()
	g, from, m := gomega.NewWithT(t), readSource(t, a), read(t, s)
	g.Expect(stage(t, s)).To(gomega.Equal(volume.Complete))
	g.Expect(m.Executed.String()).To(gomega.Equal(from.Executed.String()))
	g.Expect(m.ServerUUID).NotTo(gomega.Equal(from.ServerUUID))
	g.Expect(m.Writable()).To(gomega.BeFalse())
	g.Expect(m.Replication).To(gomega.BeNil())
	g.Expect(s.Query(t, "SELECT SUM(id) FROM app.t")).To(gomega.Equal("3"))
	g.Expect(s.Query(t, `SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'cnmsql\_tmp%'`)).To(gomega.Equal("0"))
}

var shop = []string{
	"CREATE DATABASE app", "CREATE TABLE app.t (id INT PRIMARY KEY)", "INSERT INTO app.t VALUES (1), (2)",
	"CREATE USER shop IDENTIFIED BY 'shop'", "GRANT SELECT ON app.* TO shop",
}

func hourly(name, status string) string {
	return "CREATE EVENT app." + name + " ON SCHEDULE EVERY 1 HOUR STARTS NOW() + INTERVAL 1 HOUR " + status + " DO DO 1"
}

func TestSeedByDumpWithAHostedServicesPrivileges(t *testing.T) {
	mysqltest.Extended(t)
	g, from := gomega.NewWithT(t), startPlainServer(t)
	from.prepare(t)
	from.exec(t, append(shop, hourly("early", "ENABLE"), hourly("paused", "ENABLE"),
		"CREATE DEFINER = root@'%' VIEW app.v AS SELECT id FROM app.t", "CREATE TABLE mysql.rds_heartbeat2 (id INT PRIMARY KEY)",
		"INSERT INTO mysql.rds_heartbeat2 VALUES (1)", "CREATE TABLE mysql.rds_history (id INT) ENGINE = MyISAM",
		"GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migration")...)
	if !mysqltest.IsMySQL(t) {
		from.exec(t, "GRANT SLAVE MONITOR ON *.* TO migration")
	}
	s := mysqltest.New(t, "b-1", mysqltest.Options{})

	// The Secret is wrong until the problem has been reported, and the first copy fails after its last row.
	var told *steps
	var corrected, interrupted atomic.Bool
	p, told := seedPlan(t, s, api.SeedDump, from.ca, func() protocol.SourceAccess {
		a := from.access
		if last := told.last(); last.Source != nil && (*last.Source)[0].Reason == api.ReasonSourceAccessDenied {
			corrected.Store(true)
		}
		if !corrected.Load() {
			a.Version, a.Password = "0", "wrong"
		}
		return a
	})
	copyAll := p.Seeding.Dump
	p.Seeding.Dump = func(ctx context.Context, from, to *sql.DB, progress func(int32)) (string, error) {
		if warning, err := copyAll(ctx, from, to, progress); err != nil || interrupted.Swap(true) {
			return warning, err
		}
		g.Expect(stage(t, s)).To(gomega.Equal(volume.Initialising))
		return "", errors.New("the test interrupted the copy")
	}
	ensure(t, p)
	g.Expect(told.names()).To(gomega.ContainElements(protocol.StepCheckingSource, protocol.StepDumping))
	g.Expect(told.last()).To(gomega.Equal(protocol.Provision{Step: protocol.StepRestarting, Percent: 100}))
	expectSeeded(t, s, from.access)
	g.Expect(provision.ReadRecovered(s.Layout.State)).To(gomega.HaveField("Warning", "left out"))

	from.exec(t, "INSERT INTO app.t VALUES (3)", hourly("late", "ENABLE"), hourly("off", "DISABLE"), "ALTER EVENT app.paused DISABLE",
		"ALTER USER shop IDENTIFIED BY 'new'", "ALTER USER root@'%' PASSWORD EXPIRE NEVER")
	from.exec(t, "UPDATE mysql.rds_heartbeat2 SET id = 2")
	follow(t, s, from.access)
	awaitSameGTIDs(t, s, from.access)
	if !mysqltest.IsMySQL(t) {
		g.Expect(s.Query(t, "SELECT id FROM mysql.rds_heartbeat2")).To(gomega.Equal("2"))
		g.Expect(s.Query(t, "SELECT @@gtid_binlog_pos")).To(gomega.Equal(readSource(t, from.access).Executed.String()), "replicas get the last GTID")
	}
	g.Expect(s.Query(t, "SELECT SUM(id) FROM app.v")).To(gomega.Equal("6"))
	g.Expect(mysql.EventsUnrecorded(t.Context(), s.SQL)).To(gomega.BeTrue())

	events, err := source.ReadEvents(t.Context(), openSource(t, from.access))
	g.Expect(err).NotTo(gomega.HaveOccurred())
	g.Expect(s.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	g.Expect(mysql.InheritEvents(t.Context(), s.SQL, events.Enabled, nil)).To(gomega.Succeed())
	g.Expect(s.SQL.KeepEvents(t.Context())).To(gomega.Succeed())
	g.Expect(s.Query(t, "SELECT GROUP_CONCAT(EVENT_NAME ORDER BY 1) FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'")).To(gomega.Equal("early,late"))
	g.Expect(s.Client(t, "shop", "new").PingContext(t.Context())).To(gomega.Succeed())
	g.Expect(s.Client(t, "root", "plain").PingContext(t.Context())).NotTo(gomega.Succeed())
}

const restoreUser = protocol.RestoreUserPrefix + "0123456789abcdef"

func TestSeedByCloneFromAPlainServer(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "clone plugin")
	g, from := gomega.NewWithT(t), startPlainServer(t)
	from.prepare(t)
	from.exec(t, "CREATE USER '"+restoreUser+"' IDENTIFIED BY 'Aa1-secret'")
	from.exec(t, append(shop, "GRANT BACKUP_ADMIN, SELECT, EVENT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO migration",
		"INSTALL PLUGIN clone SONAME 'mysql_clone.so'", "SET PERSIST collation_server = 'latin1_bin'",
		"CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'old.invalid' FOR CHANNEL 'upstream'")...)
	want := source.Requirements{Server: mysqltest.Flavor(t), Seed: api.SeedClone}
	if slices.Equal(reasons(source.Blocking(source.Check(t.Context(), from.access, want))), []string{api.ReasonSourceVersion}) {
		t.Skipf("%s has another series", sourceRootVariable)
	}
	s := mysqltest.New(t, "b-1", mysqltest.Options{})
	p, _ := seedPlan(t, s, api.SeedClone, from.ca, func() protocol.SourceAccess { return from.access })
	ensure(t, p)
	expectSeeded(t, s, from.access)
	for _, table := range []string{"mysql.slave_master_info", "mysql.plugin", "performance_schema.persisted_variables"} {
		g.Expect(s.Query(t, "SELECT COUNT(*) FROM "+table)).To(gomega.Equal("0"), table)
	}
	g.Expect(s.Query(t, "SELECT account_locked FROM mysql.user WHERE User = '"+restoreUser+"'")).To(gomega.Equal("Y"))
	from.exec(t, "INSERT INTO app.t VALUES (3)", "DROP USER '"+restoreUser+"'")
	follow(t, s, from.access)
	awaitSameGTIDs(t, s, from.access)
}

// instanceAsSource starts a server that source.Read takes for an instance, with data and an account to follow it.
func instanceAsSource(t *testing.T) (*mysqltest.Server, protocol.SourceAccess) {
	t.Helper()
	g, a := gomega.NewWithT(t), mysqltest.New(t, "a-1", mysqltest.Options{})
	trusted := filepath.Join(a.Dir, "trusted")
	g.Expect(os.Symlink(filepath.Dir(a.PKI.CA), trusted)).To(gomega.Succeed())
	g.Expect(os.WriteFile(a.Cnf, []byte(strings.ReplaceAll(readFile(t, a.Cnf), a.PKI.CA, filepath.Join(trusted, "ca.crt"))), 0o600)).To(gomega.Succeed())
	a.FromTemplate(t)
	a.Run(t)
	g.Expect(a.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	extra := "SLAVE MONITOR"
	if mysqltest.IsMySQL(t) {
		extra = "BACKUP_ADMIN"
	}
	a.Exec(t, append(shop, "CREATE USER regions IDENTIFIED BY 'regions'", "GRANT REPLICATION SLAVE, REPLICATION CLIENT, "+extra+" ON *.* TO regions")...)
	access := protocol.SourceAccess{Version: "1", Host: "127.0.0.1", Port: a.Port, User: "regions", Password: "regions", SSLMode: api.SSLRequired}
	g.Expect(readSource(t, access).Managed).To(gomega.BeTrue())
	return a, access
}

func TestSeedByCopyFromAMariaDBCluster(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "mariadb-backup")
	a, access := instanceAsSource(t)
	s, version, control := mysqltest.New(t, "b-1", mysqltest.Options{}), mysqltest.Flavor(t).Version, mysqltest.Accounts.Control
	p, _ := seedPlan(t, s, api.SeedClone, "", func() protocol.SourceAccess { return access })
	tools := mariabackup.Tools{Dialect: p.Dialect, Reaper: s.Reaper, Program: mysqltest.Programs(t), Log: p.Log, DataDir: func() string { return a.Layout.Data }}
	web := httptest.NewServer(&mariabackup.Donor{
		Version: func(context.Context) (flavor.Version, error) { return version, nil },
		Size:    func() int64 { return 0 }, Waiting: func() bool { return false }, Log: p.Log,
		Stream: func(ctx context.Context, out io.Writer) error {
			return tools.Stream(ctx, mariabackup.Login{Socket: a.Socket, User: control.User, Password: control.Password}, out)
		},
	})
	defer web.Close()
	p.Seeding.Copy = func(ctx context.Context, _ protocol.SourceAccess, progress func(protocol.Provision)) error {
		return mariabackup.Joiner{Tools: tools, Dir: s.Layout.Data, Progress: progress, Fetch: func(ctx context.Context) (*mariabackup.Download, error) {
			return mariabackup.Fetch(ctx, web.Client(), web.URL, version)
		}}.Run(ctx)
	}
	ensure(t, p)
	expectSeeded(t, s, access)
	a.Exec(t, "INSERT INTO app.t VALUES (3)")
	follow(t, s, access)
	awaitSameGTIDs(t, s, access)
}

func TestAMariaDBSourcesMonitorAccountReplicatesAfterADump(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "a source channel without a filter")
	g := gomega.NewWithT(t)
	a, access := instanceAsSource(t)
	a.Exec(t, "GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES ON *.* TO regions")
	applier := declared.New(declared.Options{Server: a.SQL, ControlUser: mysqltest.Accounts.Control.User, Primary: func() (int64, bool) { return 1, true }})
	monitor := protocol.DeclaredAccount{
		Name: api.AccountMonitor, Host: "localhost", Password: "first", Grants: []protocol.DeclaredGrant{{Privileges: []string{"SELECT"}, On: "`app`.*"}},
	}
	g.Expect(applier.EnsureInternal(t.Context(), monitor)).To(gomega.Succeed())
	s := mysqltest.New(t, "b-1", mysqltest.Options{})
	p, _ := seedPlan(t, s, api.SeedDump, "", func() protocol.SourceAccess { return access })
	ensure(t, p)
	expectSeeded(t, s, access)
	follow(t, s, access)
	monitor.Password, monitor.Grants = "second", nil
	g.Expect(applier.EnsureInternal(t.Context(), monitor)).To(gomega.Succeed())
	awaitSameGTIDs(t, s, access)
	g.Expect(s.SQL.Login(t.Context())).To(gomega.Succeed())
}

// changeOwnAccounts rotates, drops and recreates accounts on a writable primary as its manager does.
func changeOwnAccounts(t *testing.T, s *mysqltest.Server, password string) {
	t.Helper()
	g, ctx, d := gomega.NewWithT(t), t.Context(), s.SQL.Dialect().Accounts
	applier := declared.New(declared.Options{Server: s.SQL, Primary: func() (int64, bool) { return 1, true }})
	replication := flavor.InternalAccount{Name: "'cnmsql_replication'@'%'", Password: password, Replication: true, Subject: mysqltest.ReplicationSubject}
	g.Expect(s.SQL.ChangeAccounts(ctx, append([]string{d.Drop(replication.Name)}, d.Restore(replication)...)...)).To(gomega.Succeed())
	g.Expect(applier.SetPassword(ctx, "cnmsql_control", "localhost", password, declared.KeepUntilDiscarded)).To(gomega.Succeed())
	g.Expect(applier.SetPassword(ctx, "root", "localhost", password, declared.KeepUntilDiscarded)).To(gomega.Succeed())
	g.Expect(applier.EnableSuperuser(ctx, "root", "%", password)).To(gomega.Succeed())
	g.Expect(applier.EnsureInternal(ctx, protocol.DeclaredAccount{
		Name: api.AccountMonitor, Host: "localhost", Password: protocol.Password(password), Grants: []protocol.DeclaredGrant{{Privileges: []string{"SELECT"}, On: "`app`.*"}},
	})).To(gomega.Succeed())
	g.Expect(applier.SetPassword(ctx, "shop", "%", password, 0)).To(gomega.Succeed())
}

func TestTwoMySQLClustersKeepTheirOwnAccounts(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "replication filters")
	g := gomega.NewWithT(t)
	const (
		own = `SELECT GROUP_CONCAT(User, Host, HEX(authentication_string) ORDER BY User, Host) FROM mysql.user WHERE User = 'root' OR User LIKE 'cnmsql\_%'`
		app = "SELECT HEX(authentication_string) FROM mysql.user WHERE User = 'shop'"
	)
	a, toA := instanceAsSource(t)
	b := mysqltest.New(t, "b-1", mysqltest.Options{})
	p, _ := seedPlan(t, b, api.SeedClone, "", func() protocol.SourceAccess { return toA })
	ensure(t, p)
	expectSeeded(t, b, toA)
	toB, ofB := toA, b.Query(t, own)
	toB.Port = b.Port
	g.Expect(ofB).NotTo(gomega.Equal(a.Query(t, own)))
	replica := mysqltest.New(t, "b-2", mysqltest.Options{PKI: b.PKI})
	donor := b.Source(b.PKI.Issue(t, "cnmsql-replication"))
	p, _ = plan(t, replica)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	p.Donor = func(context.Context) (flavor.Source, error) { return donor, nil }
	ensure(t, p)

	// A restart of the server removes the filter, and the next start of the channel sets it again.
	channel := follow(t, b, toA)
	g.Expect(b.Supervisor.Stop(t.Context())).To(gomega.Succeed())
	b.Run(t)
	g.Expect(b.SQL.SetSemiSync(t.Context(), false, false, 0)).To(gomega.Succeed())
	g.Expect(channel.Start(t.Context(), replicacluster.StartOptions{})).To(gomega.Succeed())
	g.Expect(replica.Follow(t.Context(), donor)).To(gomega.Succeed())
	changeOwnAccounts(t, a, "of-a")
	for _, s := range []*mysqltest.Server{b, replica} {
		awaitSameGTIDs(t, s, toA)
		g.Expect(s.Query(t, own)).To(gomega.Equal(ofB), s.Name)
		g.Expect(s.Query(t, app)).To(gomega.Equal(a.Query(t, app)), s.Name)
	}

	ofA := a.Query(t, own)
	g.Expect(channel.Remove(t.Context())).To(gomega.Succeed())
	g.Expect(a.SQL.SetReadOnly(t.Context())).To(gomega.Succeed())
	g.Expect(b.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	follow(t, a, toB)
	changeOwnAccounts(t, b, "of-b")
	awaitSameGTIDs(t, a, toB)
	awaitSameGTIDs(t, replica, toB)
	g.Expect(a.Query(t, own)).To(gomega.Equal(ofA))
	g.Expect(a.Query(t, app)).To(gomega.Equal(b.Query(t, app)))
	g.Expect(replica.Query(t, own)).To(gomega.And(gomega.Equal(b.Query(t, own)), gomega.Not(gomega.Equal(ofB))))
}
