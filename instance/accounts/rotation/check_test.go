package rotation

import (
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// runRotator runs the Rotator of a writable primary until the test ends.
func runRotator(t *testing.T, server *mysqltest.Server) *Keyring {
	keyring := NewKeyring("a", func(string, string) (string, error) { return "", nil })
	rotator := New(Options{
		Keyring: keyring, Server: server.SQL, PublishDir: filepath.Join(t.TempDir(), "passwords"), Changed: func() {}, Log: logr.Discard(),
		Accounts: declared.New(declared.Options{
			Server: server.SQL, ControlUser: mysqltest.Accounts.Control.User, Primary: func() (int64, bool) { return 1, true },
		}),
		State: func() protocol.Report {
			return protocol.Report{Instance: "a", Role: protocol.Role{Generation: 1}, MySQL: &protocol.MySQL{}}
		},
		Interval: 5 * time.Millisecond,
	})
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = rotator.Run(t.Context()) })
	return keyring
}

func TestTheOwnerIsComparedWithTheServer(t *testing.T) {
	g, server := NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{})
	g.Expect(server.SQL.OpenWrites(t.Context())).To(Succeed())
	ctx, keyring := t.Context(), runRotator(t, server)
	send := func(version string, phase protocol.RotationPhase) {
		keyring.SetPasswords(protocol.Passwords{
			Version: version, Primary: "a", Generation: 1,
			Accounts: map[string]protocol.BuiltinAccount{api.BuiltinApp: {User: "shop", Hosts: []string{"%"}, Current: "new", Phase: phase}},
		})
	}
	finds := func(fault protocol.LoginFault) {
		t.Helper()
		g.Eventually(func() map[string]protocol.LoginCheck { return keyring.Report().Checks }, time.Minute).
			Should(HaveKeyWithValue(api.BuiltinApp, HaveField("Fault", fault)))
	}

	send("1", protocol.PhaseStable)
	finds(protocol.LoginMissing)
	server.Exec(t, "CREATE USER shop IDENTIFIED BY 'old'")
	finds(protocol.LoginOtherPassword)

	// As after the adoption of volumes, where the previous password is unknown.
	send("2", protocol.PhaseAdd)
	g.Eventually(func() bool { return keyring.Report().Accounts[api.BuiltinApp].Accepted }, time.Minute).Should(BeTrue())
	send("3", protocol.PhaseStable)
	finds(protocol.LoginSecondPassword)
	send("4", protocol.PhaseDiscard)
	g.Eventually(func() protocol.PasswordReport { return keyring.Report().Accounts[api.BuiltinApp] }, time.Minute).
		Should(Equal(protocol.PasswordReport{Accepted: true, InUse: true}))
	send("5", protocol.PhaseStable)
	finds("")
	g.Expect(server.Client(t, "shop", "new").PingContext(ctx)).To(Succeed())
	g.Expect(server.Client(t, "shop", "old").PingContext(ctx)).NotTo(Succeed())

	server.Exec(t, "ALTER USER shop PASSWORD EXPIRE")
	finds(protocol.LoginExpired)
	server.Exec(t, "ALTER USER shop ACCOUNT LOCK")
	finds(protocol.LoginLocked)
}

func TestTheDefaultPasswordLifetimeSparesTheOperatorsAccounts(t *testing.T) {
	mysqltest.Extended(t)
	g, server := NewWithT(t), mysqltest.Start(t, "a", mysqltest.Options{Parameters: map[string]string{"default_password_lifetime": "90"}})
	g.Expect(server.SQL.OpenWrites(t.Context())).To(Succeed())
	// These are the accounts of an earlier release, 100 days after their passwords were set.
	age := "UPDATE mysql.user SET password_last_changed = NOW() - INTERVAL 100 DAY"
	if !mysqltest.IsMySQL(t) {
		age = "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.password_last_changed', UNIX_TIMESTAMP() - 100 * 86400)"
	}
	server.Exec(t, "ALTER USER root@localhost PASSWORD EXPIRE DEFAULT", "CREATE USER cnmsql_monitor@localhost IDENTIFIED BY 'm'",
		"CREATE USER shop@localhost IDENTIFIED BY 's'", age, "FLUSH PRIVILEGES")
	query := func(user, password string) error {
		db := server.Local(t, user, password)
		defer db.Close()
		_, err := db.ExecContext(t.Context(), "SELECT 1")
		return err
	}
	g.Expect(query("root", mysqltest.Accounts.Root)).NotTo(Succeed())

	keyring := runRotator(t, server)
	keyring.SetPasswords(protocol.Passwords{Version: "1", Primary: "a", Generation: 1})
	g.Eventually(query, 20*time.Second).WithArguments("root", mysqltest.Accounts.Root).Should(Succeed())
	g.Eventually(query, 20*time.Second).WithArguments("cnmsql_monitor", "m").Should(Succeed())
	g.Expect(query(mysqltest.Accounts.Control.User, mysqltest.Accounts.Control.Password)).To(Succeed())
	g.Expect(query("shop", "s")).NotTo(Succeed(), "the policy applies to the user's accounts")
}
