package declared_test

import (
	"fmt"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// logsInByTCP connects from 127.0.0.1, as a sidecar does.
func (i *instance) logsInByTCP(t *testing.T, user, password string) bool {
	t.Helper()
	db := i.Client(t, user, password)
	defer db.Close()
	return db.PingContext(t.Context()) == nil
}

func userAt(name, host string, grants ...protocol.DeclaredGrant) protocol.Declaration {
	d := user(name, grants...)
	d.Accounts[0].Host = host
	return d
}

func hostsWorkOrAreRefused(t *testing.T, c *cluster) {
	for n, host := range []string{"127.0.0.0/8", "127.0.0.0/22", "127.0.0.1/32", "127.0.3.9/16", "127.0.0.0/255.255.0.0", "127.%", "127.0.0._"} {
		d := userAt(fmt.Sprint("network", n), host)
		c.converge(t, d)
		if r := c.apply(t, d)[0]; r.Unusable != "" || !c.primary.logsInByTCP(t, d.Owner.Name, secret) {
			t.Errorf("%s does not log in: %+v", host, r)
		}
		d.Accounts[0].Absent = true
		if c.converge(t, d); c.primary.logsInByTCP(t, d.Owner.Name, secret) {
			t.Errorf("%s was not dropped", host)
		}
	}
	if c.converge(t, userAt("elsewhere", "10.244.0.0/16")); c.primary.logsInByTCP(t, "elsewhere", secret) {
		t.Error("a client outside the network logs in")
	}
	for _, host := range []string{"web.shop.svc", "%.shop.svc", "db", "0.0.0.0/0", "fd00::/8", "10.0.0.0/33", "10.0.0.1/255.0.0.0", "10.1", "fd00:0::1"} {
		c.unchanged(t, userAt("nowhere", host), protocol.ItemInvalid)
	}
	if mysqltest.IsMySQL(t) {
		return
	}
	c.primary.Exec(t, "CREATE USER older@'127.0.0.0/8'", `REPLACE INTO heartbeat.accounts VALUES ('older', '127.0.0.0/8', '{"cnmsql":{"owner":"DatabaseUser/older"}}')`)
	c.converge(t, userAt("older", "127.0.0.0/8"))
	if hosts := c.primary.Query(t, "SELECT GROUP_CONCAT(Host) FROM mysql.user WHERE User = 'older'"); hosts != "127.0.0.0/255.0.0.0" {
		t.Errorf("an older manager's account has become %s", hosts)
	}
}

func localhostIncludesLoopback(t *testing.T, c *cluster) {
	hosts := func(name string) string {
		return c.primary.Query(t, "SELECT GROUP_CONCAT(Host ORDER BY Host) FROM mysql.user WHERE User = "+flavor.Quote(name))
	}
	d := userAt("sidecar", "localhost", on("shop_1.*", "SELECT"))
	c.converge(t, d)
	if _, err := c.primary.Client(t, "sidecar", secret).ExecContext(t.Context(), "SELECT * FROM shop_1.t"); err != nil || !c.primary.logsIn(t, "sidecar", secret) {
		t.Errorf("the account does not work by TCP and by the socket: %v", err)
	}
	d.Accounts[0].Password = secret + "2"
	if c.converge(t, d); c.primary.logsInByTCP(t, "sidecar", secret) || !c.primary.logsInByTCP(t, "sidecar", secret+"2") {
		t.Error("the rotation did not reach the loopback address")
	}

	for _, action := range []string{"LOCK", "UNLOCK"} {
		c.primary.Exec(t, "ALTER USER sidecar@localhost ACCOUNT "+action)
		if c.converge(t, d); c.primary.logsInByTCP(t, "sidecar", secret+"2") != (action == "UNLOCK") {
			t.Errorf("%s did not reach the loopback address", action)
		}
	}

	// A declaration of the address itself has precedence, but only while it wants the account.
	explicit := userAt("sidecar", "127.0.0.1")
	explicit.Owner.Name, explicit.Accounts[0].Absent = "explicit", true
	c.unchanged(t, explicit, protocol.ItemApplied)
	explicit.Accounts[0].Absent = false
	c.converge(t, explicit)
	c.unchanged(t, d, protocol.ItemApplied)
	d.Accounts[0].Absent = true
	if c.converge(t, d); hosts("sidecar") != "127.0.0.1" || !c.primary.logsInByTCP(t, "sidecar", secret) {
		t.Errorf("the hosts %s remain", hosts("sidecar"))
	}

	c.primary.Exec(t, "CREATE USER both_hosts@localhost", "CREATE USER both_hosts IDENTIFIED BY 'any host'")
	d = userAt("both_hosts", "localhost")
	c.unchanged(t, d, protocol.ItemConflict)
	d.Adopt = true
	if c.converge(t, d); !c.primary.logsInByTCP(t, "both_hosts", "any host") {
		t.Errorf("an existing account lost its clients to %s", hosts("both_hosts"))
	}
}

func unusableAccounts(t *testing.T, c *cluster) {
	d := user("unusable")
	expect := func(after string, unusable bool) {
		t.Helper()
		if r := c.apply(t, d)[0]; r.Outcome != protocol.ItemApplied || (r.Unusable != "") != unusable {
			t.Errorf("after %s: %+v", after, r)
		}
	}
	expect("creation", false)
	for _, change := range []struct {
		clause   string
		unusable bool
	}{{"ACCOUNT LOCK", true}, {"ACCOUNT UNLOCK", false}, {"PASSWORD EXPIRE INTERVAL 1 DAY", false}, {"PASSWORD EXPIRE", true}} {
		c.primary.Exec(t, "ALTER USER unusable "+change.clause)
		expect(change.clause, change.unusable)
	}
	d.Accounts[0].Password = secret + "2"
	expect("a rotation", false)
	if mysqltest.IsMySQL(t) {
		c.primary.Exec(t, "UPDATE mysql.user SET password_last_changed = NOW() - INTERVAL 25 HOUR WHERE User = 'unusable'")
	} else {
		c.primary.Exec(t, "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.password_last_changed', 1000) WHERE User = 'unusable'")
	}
	expect("the password's lifetime", true)

	c.primary.Exec(t, "CREATE USER named@'web.shop.svc'")
	d = userAt("named", "web.shop.svc")
	d.Adopt = true
	expect("adopting a host name", true)
}

func monitoringGrants(t *testing.T, c *cluster) {
	d := user("monitor", on("performance_schema.*", "SELECT", "UPDATE", "DELETE", "DROP"), on("sys.*", "SELECT", "EXECUTE", "SHOW VIEW"),
		on("mysql.innodb_index_stats", "SELECT"), on("heartbeat.*", "SELECT"), on("performance_schema.threads", "SELECT"))
	for _, kind := range []string{protocol.OwnerDatabaseUser, protocol.OwnerCluster} {
		d.Owner.Kind, d.Adopt = kind, true
		c.converge(t, d)
		c.caughtUp(t)
		for table, want := range map[string]bool{
			"performance_schema.setup_instruments": true, "sys.version": true, "mysql.innodb_index_stats": true, "mysql.db": false,
		} {
			if c.replica.can(t, "monitor", "SELECT * FROM "+table) != want {
				t.Errorf("%s can read %s: want %t", kind, table, want)
			}
		}
	}
	d.Accounts[0].Grants = nil
	if c.converge(t, d); c.primary.can(t, "monitor", "SELECT * FROM performance_schema.setup_instruments") {
		t.Error("the grant was not revoked")
	}
}

func schemaPatterns(t *testing.T, c *cluster) {
	d := user("tenants", on("tenant_%.*", "SELECT"), on("`tenant\\_b%`.*", "DELETE"), on("tenant_b1.*", "INSERT"))
	c.converge(t, d)
	for schema, want := range map[string]string{"tenant_a": "SELECT", "tenant_b2": "SELECT DELETE", "tenant_b1": "SELECT DELETE INSERT", "tenantxa": ""} {
		c.primary.Exec(t, "CREATE DATABASE "+schema, "CREATE TABLE "+schema+".t (id INT PRIMARY KEY)")
		for _, statement := range []string{"SELECT * FROM %s.t", "DELETE FROM %s.t", "INSERT INTO %s.t VALUES (1)"} {
			if can := c.primary.can(t, "tenants", fmt.Sprintf(statement, schema)); can != strings.Contains(want, strings.Fields(statement)[0]) {
				t.Errorf("%q on %s is allowed: %t", statement, schema, can)
			}
		}
	}
	d.Accounts[0].Grants = nil
	if c.converge(t, d); c.primary.can(t, "tenants", "SELECT * FROM tenant_a.t") {
		t.Error("the pattern was not revoked")
	}
}

func inheritance(t *testing.T, c *cluster) {
	old, renamed := user("heir"), user("heir")
	c.converge(t, old)
	renamed.Owner.Name, renamed.Inherit, renamed.Rivals = "renamed", true, []protocol.Owner{old.Owner}
	c.unchanged(t, renamed, protocol.ItemConflict)
	renamed.Rivals, renamed.Accounts[0].Absent = nil, true
	c.unchanged(t, renamed, protocol.ItemConflict)
	renamed.Accounts[0].Absent, renamed.Accounts[0].Password = false, secret+"2"
	if c.converge(t, renamed); !c.primary.logsIn(t, "heir", secret+"2") {
		t.Error("the new owner's password does not log in")
	}
	c.unchanged(t, old, protocol.ItemConflict)

	c.primary.Exec(t, "CREATE USER by_hand")
	d := user("by_hand")
	d.Inherit = true
	c.unchanged(t, d, protocol.ItemConflict)
}

// operatorGrants counts the grants on schemas of the owner and of declared accounts that match a condition.
func (c *cluster) operatorGrants(t *testing.T, condition string) string {
	return c.primary.Query(t, "SELECT COUNT(*) FROM mysql.db JOIN mysql.user USING (User, Host) WHERE"+
		" (User = 'shop_owner' OR User_attributes->'$.metadata.cnmsql' IS NOT NULL) AND LOCATE('_', Db) > 0 AND "+condition)
}

// awaitLiteral waits until the Applier has adapted every grant to a primary with partial_revokes.
func (c *cluster) awaitLiteral(t *testing.T) {
	t.Helper()
	eventually(t, "no grant has an escape", func() bool { return c.operatorGrants(t, `LOCATE('\\', Db) > 0`) == "0" })
}

// awaitLiteralWhileChanging is for a primary that lacks partial_revokes so far. shop_1 keeps its escape there, because it
// would match shopx1.
func (c *cluster) awaitLiteralWhileChanging(t *testing.T) {
	t.Helper()
	eventually(t, "no other grant has an escape", func() bool { return c.operatorGrants(t, `LOCATE('\\', Db) > 0 AND Db <> 'shop\\_1'`) == "0" })
}

func (c *cluster) awaitEscaped(t *testing.T) {
	t.Helper()
	eventually(t, "no grant has a wildcard", func() bool { return c.operatorGrants(t, `LOCATE('\\', Db) = 0`) == "0" })
}

func accessSurvivesPartialRevokes(t *testing.T, c *cluster) {
	mysqltest.OnlyMySQL(t, "partial revokes")
	c.primary.Exec(t, "CREATE DATABASE shop_prod",
		"CREATE USER shop_owner IDENTIFIED BY '"+secret+"'", "CREATE USER unmanaged", "GRANT ALL ON `shop\\_prod`.* TO shop_owner, unmanaged")
	d := user("shop_reader", on("shop_prod.*", "SELECT", "GRANT OPTION"))
	c.converge(t, d)
	owner, unmanaged := c.primary.grants(t, "shop_owner"), c.primary.grants(t, "unmanaged")
	haveAccess := func(when string) {
		t.Helper()
		c.caughtUp(t)
		for _, i := range []*instance{c.primary, c.replica} {
			if !i.can(t, "shop_owner", "USE shop_prod") || !i.can(t, "shop_reader", "USE shop_prod") {
				t.Errorf("%s, access on %s is lost: %s", when, i.Name, i.grants(t, "shop_owner"))
			}
		}
	}
	converged := func(when string) {
		t.Helper()
		haveAccess(when)
		c.unchanged(t, d, protocol.ItemApplied)
	}

	c.primary.wantsPartialRevokes.Store(true)
	c.awaitLiteralWhileChanging(t)
	converged("before any server has changed")
	isolated := func() bool {
		c.caughtUp(t)
		return !c.replica.can(t, "shop_owner", "USE shopxprod") && !c.replica.can(t, "shop_reader", "USE shopxprod")
	}
	c.primary.Exec(t, "CREATE DATABASE shopxprod")
	eventually(t, "no grant matches a similar name", isolated)
	c.primary.Exec(t, "DROP DATABASE shopxprod")
	c.awaitLiteralWhileChanging(t)
	c.replica.Exec(t, "SET GLOBAL partial_revokes = ON")
	converged("after the replica")
	c.primary.Exec(t, "SET GLOBAL partial_revokes = ON")
	haveAccess("after the primary")
	c.awaitLiteral(t)
	converged("after the last grant")
	c.unchanged(t, user("pattern", on("shop%.*", "SELECT")), protocol.ItemInvalid)

	c.primary.Exec(t, "CREATE DATABASE shopxprod")
	c.primary.wantsPartialRevokes.Store(false)
	c.replica.Exec(t, "SET GLOBAL partial_revokes = OFF")
	eventually(t, "no grant matches a similar name before the primary changes", isolated)
	c.primary.Exec(t, "SET GLOBAL partial_revokes = OFF")
	c.awaitEscaped(t)
	converged("after turning it off")
	if c.primary.grants(t, "shop_owner") != owner || c.primary.grants(t, "unmanaged") != unmanaged || c.primary.can(t, "shop_reader", "USE shopxprod") {
		t.Errorf("the grants are not as before: %s", c.primary.grants(t, "shop_owner"))
	}
}
