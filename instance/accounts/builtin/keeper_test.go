package builtin_test

import (
	"context"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/accounts/builtin"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	timeout     = time.Minute
	control     = "cnmsql_control@localhost"
	replication = "cnmsql_replication@'%'"
)

// instance is a real server under a Keeper.
type instance struct {
	*mysqltest.Server
	keeper            *builtin.Keeper
	primary, noSecret atomic.Bool
	paused            atomic.Bool // no checks of the running server
	outside           atomic.Bool // of its replication group
	starts, rounds    atomic.Int32
}

func start(t *testing.T, name string, o mysqltest.Options) *instance {
	i := &instance{Server: mysqltest.New(t, name, o)}
	i.FromTemplate(t)
	log := mysqltest.Log(t, name+" accounts")
	i.keeper = builtin.NewKeeper(builtin.Options{
		Server: i.SQL, Reaper: i.Reaper, RunDir: i.Dir, Changed: func() {}, Log: log, Interval: 100 * time.Millisecond,
		Accounts: func() (control, replication builtin.Account, err error) {
			a := mysqltest.Accounts
			if i.noSecret.Load() {
				err = fs.ErrNotExist
			}
			return builtin.Account{User: a.Control.User, Password: a.Control.Password},
				builtin.Account{User: a.Replication.User, Password: a.Replication.Password, Replication: true, Subject: a.ReplicationSubject, Group: o.Group != nil}, err
		},
		Outside:      func() (string, bool) { return mysqltest.Accounts.Replication.Password, i.outside.Load() },
		RootPassword: func() (string, error) { return mysqltest.Accounts.Root, nil },
		Running:      func() bool { i.rounds.Add(1); return !i.paused.Load() && i.running() },
		Primary:      i.primary.Load,
		Restart:      func(within time.Duration) { i.Supervisor.Restart(within) },
	})
	i.Supervisor = mysqld.NewSupervisor(mysqld.SupervisorOptions{
		Dialect: mysqltest.Dialect(t), Reaper: i.Reaper, Log: log,
		Prepare: func(ctx context.Context) (mysqld.Command, error) {
			i.starts.Add(1)
			i.keeper.BeforeStart(ctx, i.Command())
			return i.Command(), nil
		},
		Ready: func(ctx context.Context) error { return i.keeper.AwaitLogin(ctx, func() {}) },
	})
	i.Run(t)
	var group sync.WaitGroup
	group.Go(func() { _ = i.keeper.Run(t.Context()) })
	t.Cleanup(group.Wait)
	return i
}

func (i *instance) running() bool { return i.Supervisor.State().Server == protocol.ServerRunning }

func (i *instance) promote(t *testing.T) {
	t.Helper()
	gomega.NewWithT(t).Expect(i.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	i.primary.Store(true)
}

// checks waits until the Keeper has begun n more checks.
func (i *instance) checks(t *testing.T, n int32) {
	t.Helper()
	gomega.NewWithT(t).Eventually(i.rounds.Load, timeout).Should(gomega.BeNumerically(">=", i.rounds.Load()+n))
}

// definition is the accounts without their salted hashes.
func (i *instance) definition(t *testing.T) string {
	t.Helper()
	if !mysqltest.IsMySQL(t) {
		return i.mariadbDefinition(t)
	}
	return i.Query(t, `SELECT GROUP_CONCAT(CONCAT_WS(' ', User, plugin, account_locked, password_expired, password_lifetime, Super_priv,
 Repl_slave_priv, Grant_priv, ssl_type, max_questions, max_connections, max_user_connections,
 (SELECT COUNT(*) FROM mysql.global_grants g WHERE g.USER = u.User AND PRIV IN ('BACKUP_ADMIN', 'CLONE_ADMIN'))) ORDER BY User)
 FROM mysql.user u WHERE User IN ('cnmsql_control', 'cnmsql_replication')`)
}

// logins tries both accounts on new connections.
func (i *instance) logins(t *testing.T) error {
	t.Helper()
	a := mysqltest.Accounts
	local, remote := i.Local(t, a.Control.User, a.Control.Password), i.Replica(t, i.PKI.Issue(t, "cnmsql-replication"))
	defer local.Close()
	defer remote.Close()
	return errors.Join(local.PingContext(t.Context()), remote.PingContext(t.Context()))
}

func (i *instance) executed(t *testing.T) string {
	t.Helper()
	if !mysqltest.IsMySQL(t) {
		return i.Query(t, "SELECT @@global.gtid_binlog_pos")
	}
	return i.Query(t, "SELECT @@global.gtid_executed")
}

func TestThePrimaryRepairsItselfAndItsReplicaWithoutARestart(t *testing.T) {
	mysqltest.OnlyMySQL(t, "replicated account repair")
	g := gomega.NewWithT(t)
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t), Parameters: map[string]string{"password_history": "3", "password_require_current": "ON"}}
	primary, replica := start(t, "a", o), start(t, "b", o)
	replica.paused.Store(true) // at this test's pace it would not wait for replication
	primary.promote(t)
	g.Expect(replica.Follow(t.Context(), primary.Source(o.PKI.Issue(t, "cnmsql-replication")))).To(gomega.Succeed())
	primary.checks(t, 4)
	g.Expect(primary.keeper.Report()).To(gomega.Equal(&protocol.Accounts{}))
	g.Expect(primary.executed(t)).To(gomega.BeEmpty(), "intact accounts are left alone")
	intact := primary.definition(t)

	for _, tc := range []struct{ statement, fault string }{
		{"DROP USER " + control + ", " + replication, "cnmsql_control is missing"},
		{"RENAME USER " + replication + " TO other", "cnmsql_replication is missing"},
		{"DELETE FROM mysql.user WHERE User = 'cnmsql_control'", "cnmsql_control is missing"},
		{"REVOKE ALL, GRANT OPTION FROM " + control, "cnmsql_control lacks privileges"},
		{"REVOKE BACKUP_ADMIN ON *.* FROM " + replication, "cnmsql_replication lacks privileges"},
		{"ALTER USER " + control + " ACCOUNT LOCK", "cnmsql_control is locked"},
		{"ALTER USER " + control + " PASSWORD EXPIRE", "cnmsql_control has a password that expires"},
		{"ALTER USER " + replication + " PASSWORD EXPIRE INTERVAL 1 DAY", "cnmsql_replication has a password that expires"},
		{"ALTER USER " + control + " IDENTIFIED BY 'x'", "cnmsql_control has a changed password"},
		{"ALTER USER " + replication + " IDENTIFIED BY 'x'", "cnmsql_replication has a changed password"},
		{"ALTER USER " + control + " REQUIRE SSL", "cnmsql_control has another REQUIRE clause"},
		{"ALTER USER " + replication + " REQUIRE NONE", "cnmsql_replication has another REQUIRE clause"},
		{"ALTER USER " + replication + " WITH MAX_CONNECTIONS_PER_HOUR 1", "cnmsql_replication has limits or restrictions"},
		{"ALTER USER " + control + " FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1", "cnmsql_control has limits or restrictions"},
	} {
		primary.Exec(t, tc.statement)
		primary.checks(t, 4)
		g.Expect(primary.keeper.Report()).To(gomega.And(
			gomega.HaveField("Problems", gomega.BeEmpty()), gomega.HaveField("Repaired", gomega.ContainElement(tc.fault))), tc.statement)
		g.Eventually(func() string { return replica.executed(t) }, timeout).Should(gomega.Equal(primary.executed(t)), tc.statement)
		for _, i := range []*instance{primary, replica} {
			g.Expect(i.definition(t)).To(gomega.Equal(intact), "%s on %s", tc.statement, i.Name)
			g.Expect(i.logins(t)).To(gomega.Succeed(), "%s on %s", tc.statement, i.Name)
		}
	}
	g.Expect(primary.starts.Load()).To(gomega.BeEquivalentTo(1))
}

func TestDeprecatedPluginsAreMigrated(t *testing.T) {
	mysqltest.OnlyMySQL(t, "deprecated authentication plugin")
	mysqltest.Extended(t)
	g, a := gomega.NewWithT(t), mysqltest.Accounts
	i := start(t, "a", mysqltest.Options{})
	plugin := "sha256_password"
	if mysqltest.Flavor(t).NativePassword {
		plugin = "mysql_native_password"
	}
	with := " IDENTIFIED WITH " + plugin + " BY "
	g.Expect(i.SQL.OpenWrites(t.Context())).To(gomega.Succeed())
	i.Exec(t, "ALTER USER "+control+with+flavor.Quote(a.Control.Password), "ALTER USER "+replication+with+flavor.Quote(a.Replication.Password),
		"CREATE USER root@'%'"+with+flavor.Quote(a.Root)+", app"+with+"'x'", "ALTER USER root@localhost"+with+flavor.Quote(a.Root))
	i.promote(t)
	g.Eventually(func() string {
		return i.Query(t, "SELECT GROUP_CONCAT(User) FROM mysql.user WHERE plugin = '"+plugin+"'")
	}, timeout).Should(gomega.Equal("app"))
	g.Expect(i.logins(t)).To(gomega.Succeed())
	g.Expect(i.keeper.Report()).To(gomega.Equal(&protocol.Accounts{}), "a migration is no damage")
}

func TestADeniedManagerRepairsItsServerOffline(t *testing.T) {
	mysqltest.OnlyMySQL(t, "super_read_only")
	mysqltest.Extended(t)
	g := gomega.NewWithT(t)
	i := start(t, "a", mysqltest.Options{})
	intact := i.definition(t)
	damage := func(statements ...string) {
		i.Exec(t, append(append([]string{"SET GLOBAL super_read_only = OFF"}, statements...), flavor.CloseForWrites)...)
	}
	repaired := func(starts int32, executed string) {
		t.Helper()
		g.Eventually(func() bool { return i.starts.Load() >= starts && i.running() }, timeout).Should(gomega.BeTrue())
		g.Expect(i.logins(t)).To(gomega.Succeed())
		g.Expect(i.definition(t)).To(gomega.Equal(intact))
		g.Expect(i.executed(t)).To(gomega.Equal(executed))
		g.Expect(i.Query(t, "SELECT @@super_read_only AND @@offline_mode")).To(gomega.Equal("1"))
		g.Expect(i.keeper.Report()).To(gomega.And(gomega.HaveField("Problems", gomega.BeEmpty()), gomega.HaveField("Repaired", gomega.HaveLen(1))))
		g.Expect(i.starts.Load()).To(gomega.Equal(starts))
		g.Expect(i.Supervisor.State().Restarts).To(gomega.BeZero())
	}

	t.Log("while it runs as a replica")
	i.paused.Store(true)
	damage("ALTER USER " + control + " ACCOUNT LOCK")
	executed := i.executed(t)
	i.paused.Store(false)
	repaired(2, executed)

	t.Log("at start, but not while a Secret is missing")
	i.paused.Store(true)
	i.noSecret.Store(true)
	damage("DROP USER " + control + ", " + replication)
	executed = i.executed(t)
	i.Supervisor.Restart(0)
	g.Eventually(func() string { return i.keeper.Report().RepairError }, timeout).Should(gomega.ContainSubstring("Secret"))
	i.checks(t, 3)
	g.Expect(i.SQL.RefusesLogin()).To(gomega.BeTrue())
	g.Expect(i.starts.Load()).To(gomega.BeEquivalentTo(3))
	i.noSecret.Store(false)
	repaired(4, executed)

	t.Log("at start, with a password policy that rejects the Secrets")
	damage("REVOKE BACKUP_ADMIN ON *.* FROM "+replication, "INSTALL COMPONENT 'file://component_validate_password'")
	executed = i.executed(t)
	i.Supervisor.Restart(0)
	repaired(6, executed)
}
