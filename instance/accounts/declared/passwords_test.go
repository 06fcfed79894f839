package declared_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
)

func awkwardPasswords(t *testing.T, c *cluster) {
	d := user("awkward")
	for _, part := range []string{"a#b", "a'b", `a"b`, `a\b`, `a\`, "a;b", "a b ", "%p@/:?", "é😀", "\t\x1a", strings.Repeat("x", 250)} {
		password := secret + part
		d.Accounts[0].Password = protocol.Password(password)
		c.converge(t, d)
		c.caughtUp(t)
		if !c.primary.logsIn(t, "awkward", password) || !c.replica.logsIn(t, "awkward", password) {
			t.Errorf("%q does not log in", password)
		}
	}
	for _, password := range []string{"", secret + "\n", secret + "\x00", secret + "\xff", secret + strings.Repeat("x", 251)} {
		d.Accounts[0].Password = protocol.Password(password)
		c.unchanged(t, d, protocol.ItemInvalid)
	}
}

func passwordPolicy(t *testing.T, c *cluster) {
	mysqltest.OnlyMySQL(t, "validation of a password that the manager sets")
	c.primary.Exec(t, "INSTALL COMPONENT 'file://component_validate_password'", "SET GLOBAL validate_password.mixed_case_count = 6",
		"SET GLOBAL validate_password.number_count = 6", "SET GLOBAL validate_password.special_char_count = 6")
	defer c.primary.Exec(t, "UNINSTALL COMPONENT 'file://component_validate_password'")
	d := user("policy")
	for range 5 {
		d.Accounts[0].Password = protocol.Password(randompassword.New())
		c.converge(t, d)
	}
	// The operator undoes a rotation on this answer. The restored password must need no statement, which would fail too.
	c.primary.Exec(t, "SET GLOBAL validate_password.length = 40")
	working := d.Accounts[0].Password
	d.GracePeriod, d.Accounts[0].Password = time.Hour, protocol.Password(randompassword.New())
	c.unchanged(t, d, protocol.ItemFailed)
	d.Accounts[0].Password = working
	c.unchanged(t, d, protocol.ItemApplied)
	if !c.primary.logsIn(t, "policy", string(working)) {
		t.Error("the previous password does not log in after a refusal")
	}
}

func otherPlugins(t *testing.T, c *cluster) {
	mysqltest.OnlyMySQL(t, "choice of password hashes")
	c.primary.Exec(t, "CREATE USER sha IDENTIFIED WITH sha256_password BY '"+secret+"'", "CREATE ROLE former_role")
	if state, err := c.primary.Password(t.Context(), "sha", "%", secret); err != nil || !state.Current {
		t.Errorf("sha256_password: %+v, %v", state, err)
	}
	for _, name := range []string{"sha", "former_role"} {
		d := user(name)
		d.Adopt, d.GracePeriod, d.Accounts[0].Password = true, time.Hour, secret+"2"
		c.converge(t, d)
	}
	if !mysqltest.Flavor(t).Version.AtLeast(9, 7, 0) {
		return
	}
	c.primary.Exec(t, "SET GLOBAL caching_sha2_password_storage_format = 'PBKDF2_SHA512'")
	defer c.primary.Exec(t, "SET GLOBAL caching_sha2_password_storage_format = DEFAULT")
	c.converge(t, user("pbkdf"))
}

func builtInAccounts(t *testing.T, c *cluster) {
	ctx, p := t.Context(), c.primary
	state := func(i *instance, password string, want declared.PasswordState) {
		t.Helper()
		c.caughtUp(t)
		if got, err := i.Password(ctx, "root", "%", password); err != nil || got != want {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
	must(t, p.SetPassword(ctx, "root", "%", secret, 0))
	state(p, secret, declared.PasswordState{})
	must(t, p.EnableSuperuser(ctx, "root", "%", secret))
	must(t, p.SetPassword(ctx, "root", "%", secret+"2", declared.KeepUntilDiscarded))
	state(c.replica, secret, declared.PasswordState{Exists: true, Retained: true, HasOld: true})
	if err := c.replica.DiscardOldPassword(ctx, "root", "%"); !errors.Is(err, declared.ErrBusy) {
		t.Errorf("on the replica: %v", err)
	}
	must(t, p.Lock(ctx, "root", "%"))
	state(p, secret+"2", declared.PasswordState{Exists: true, Locked: true, Current: true, HasOld: true})
	must(t, p.DiscardOldPassword(ctx, "root", "%"))
	must(t, p.EnableSuperuser(ctx, "root", "%", secret+"2"))
	state(p, secret, declared.PasswordState{Exists: true})
	must(t, p.SetPassword(ctx, "root", "%", secret+"3", time.Hour))
	must(t, p.SetPassword(ctx, "root", "%", secret+"4", 0))
	state(p, secret+"4", declared.PasswordState{Exists: true, Current: true})

	monitor := protocol.DeclaredAccount{
		Name: "cnmsql_monitor", Host: "localhost", Password: secret, Grants: []protocol.DeclaredGrant{on("performance_schema.*", "SELECT")},
	}
	must(t, p.EnsureInternal(ctx, monitor))
	if !p.can(t, monitor.Name, "SELECT * FROM performance_schema.threads") {
		t.Error("an internal account cannot read a system schema")
	}
}

func gracePeriod(t *testing.T, c *cluster) {
	d := user("rotated")
	d.GracePeriod = time.Hour
	c.converge(t, d)

	stop, failed := make(chan struct{}), make(chan int)
	client := c.primary.Client(t, "rotated", secret)
	client.SetMaxIdleConns(0)
	go func() {
		for n := 0; ; {
			select {
			case <-stop:
				failed <- n
				return
			default:
				if client.PingContext(t.Context()) != nil {
					n++
				}
			}
		}
	}()
	d.Accounts[0].Password, d.Accounts[0].Limits.UserConnections = secret+"2", 50
	results := c.apply(t, d)
	close(stop)
	if n := <-failed; n > 0 || results[0].Outcome != protocol.ItemApplied {
		t.Errorf("%d logins with the old password failed: %+v", n, results)
	}
	c.unchanged(t, d, protocol.ItemApplied)
	c.caughtUp(t)
	for _, i := range []*instance{c.primary, c.replica} {
		if !i.logsIn(t, "rotated", secret) || !i.logsIn(t, "rotated", secret+"2") || i.logsIn(t, "rotated", "other") {
			t.Errorf("%s does not accept exactly the two passwords", i.Name)
		}
	}

	d.GracePeriod = 2 * time.Second
	if r := c.apply(t, d); r[0].Outcome != protocol.ItemApplied {
		t.Fatalf("shortening the grace period: %+v", r)
	}
	c.switchOver(t)
	eventually(t, "the new primary discards the old password", func() bool { return !c.replica.logsIn(t, "rotated", secret) })
	if !c.primary.logsIn(t, "rotated", secret+"2") {
		t.Error("the new password does not log in")
	}
	c.converge(t, d)

	d.GracePeriod, d.Accounts[0].Password = 0, secret+"3"
	c.converge(t, d)
	if c.primary.logsIn(t, "rotated", secret+"2") {
		t.Error("without a grace period, the old password still logs in")
	}
}
