package declared_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// session opens a connection by TCP, and returns whether it is still open.
func (i *instance) session(t *testing.T, user string) (open func() bool) {
	t.Helper()
	conn, err := i.Client(t, user, secret).Conn(t.Context())
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return func() bool {
		_, err := conn.ExecContext(t.Context(), "DO 1")
		return err == nil
	}
}

// removed returns the request that locks a declaration's account.
func removed(d protocol.Declaration) protocol.Declaration {
	a := d.Accounts[0]
	return protocol.Declaration{Owner: d.Owner, Accounts: []protocol.DeclaredAccount{{Name: a.Name, Host: a.Host, Removed: true}}}
}

// passwordWorks checks a login by TCP.
func (c *cluster) passwordWorks(t *testing.T, when, user, password string, want bool) {
	t.Helper()
	if got := c.primary.logsInByTCP(t, user, password); got != want {
		t.Errorf("%s, %s logs in with %q: got %t, want %t", when, user, password, got, want)
	}
}

func removal(t *testing.T, c *cluster) {
	stays, elsewhere, dropped := user("stays"), userAt("stays", "10.%"), user("dropped")
	for _, d := range []protocol.Declaration{stays, elsewhere, dropped} {
		c.converge(t, d)
	}
	c.caughtUp(t)
	untouched, ofDropped := c.primary.session(t, "stays"), c.replica.session(t, "dropped")
	stranger := removed(stays)
	stranger.Owner.Name = "another"
	c.unchanged(t, stranger, protocol.ItemApplied)
	c.unchanged(t, removed(user("missing")), protocol.ItemApplied)
	c.converge(t, removed(elsewhere))

	for name, host := range map[string]string{"leaver": "%", "local_leaver": "localhost", "network_leaver": "127.0.0.0/8"} {
		d := userAt(name, host, on("shop_1.*", "SELECT"))
		c.converge(t, d)
		c.caughtUp(t)
		onPrimary, onReplica := c.primary.session(t, name), c.replica.session(t, name)
		c.converge(t, removed(d))
		c.passwordWorks(t, "after the removal", name, secret, false)
		eventually(t, "the sessions of "+name+" end", func() bool { return !onPrimary() && !onReplica() })
		c.converge(t, d)
		c.passwordWorks(t, "declared again", name, secret, true)

		c.converge(t, removed(d))
		d.Accounts[0].Password, d.GracePeriod = secret+"2", time.Hour
		c.converge(t, d)
		c.passwordWorks(t, "declared with another password", name, secret, false)
		c.passwordWorks(t, "declared with another password", name, secret+"2", true)
	}

	dropped.Accounts[0].Absent = true
	c.converge(t, dropped)
	eventually(t, "the session of a dropped account ends", func() bool { return !ofDropped() })
	if !untouched() {
		t.Error("the session of an account that is still declared was ended")
	}
}

func formerHosts(t *testing.T, c *cluster) {
	for name, locked := range map[string]bool{"widened": false, "widened_later": true} {
		narrow, wide := userAt(name, "127.0.0.0/8"), user(name)
		wide.Owner.Name, wide.Inherit, wide.Accounts[0].Password = "wide", true, secret+"2"
		if c.converge(t, narrow); locked {
			c.converge(t, removed(narrow))
			if wide.Accounts[0].FormerHosts = c.apply(t, wide)[0].FormerHosts; len(wide.Accounts[0].FormerHosts) != 1 {
				t.Errorf("got the former hosts %q, want the locked one", wide.Accounts[0].FormerHosts)
			}
		} else {
			wide.Accounts[0].FormerHosts = []string{"127.0.0.0/8", "192.168.%"}
		}
		c.converge(t, wide)
		c.unchanged(t, removed(narrow), protocol.ItemApplied)
		c.passwordWorks(t, "with the wider host", name, secret+"2", true)
		c.passwordWorks(t, "with the wider host", name, secret, false)
	}
}

func keptPasswords(t *testing.T, c *cluster) {
	c.primary.Exec(t, "CREATE USER kept IDENTIFIED BY 'manual'", "CREATE USER kept_local@localhost IDENTIFIED BY 'manual'")
	d := user("kept", on("shop_1.*", "SELECT"))
	d.GracePeriod, d.Accounts[0].KeepPassword = time.Hour, true
	c.unchanged(t, d, protocol.ItemConflict)
	for _, step := range []struct {
		adopt    bool
		password protocol.Password
	}{{true, secret}, {true, ""}, {false, ""}, {false, secret}} {
		d.Adopt, d.Accounts[0].Password = step.adopt, step.password
		if c.converge(t, d); !c.apply(t, d)[0].KeptPassword {
			t.Errorf("with adopt %t, the result does not say that the password was kept", step.adopt)
		}
		c.passwordWorks(t, "after the adoption", "kept", secret, false)
		c.converge(t, removed(d))
		c.converge(t, d)
		c.passwordWorks(t, "after the adoption", "kept", "manual", true)
	}
	d.Accounts[0].KeepPassword = false
	c.converge(t, d)
	c.passwordWorks(t, "with a named Secret", "kept", secret, true)

	local := userAt("kept_local", "localhost")
	local.Adopt, local.Accounts[0].KeepPassword = true, true
	if c.converge(t, local); !c.primary.logsIn(t, "kept_local", "manual") {
		t.Error("the account at localhost lost its password")
	}
	c.passwordWorks(t, "at the loopback address", "kept_local", secret, false)
	c.passwordWorks(t, "at the loopback address", "kept_local", "", false)

	for _, host := range []string{"%", "localhost"} {
		missing := userAt("nothing_to_keep", host)
		missing.Adopt, missing.Accounts[0].KeepPassword, missing.Accounts[0].Password = true, true, ""
		c.unchanged(t, missing, protocol.ItemNeedsPassword)
	}
}
