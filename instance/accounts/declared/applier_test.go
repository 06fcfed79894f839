package declared_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// TestApplierOnPrimaryAndReplica runs all parts on one pair of servers. After each, the replica must have applied everything.
func TestApplierOnPrimaryAndReplica(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c := newCluster(t)
	for _, part := range []struct {
		name string
		test func(*testing.T, *cluster)
	}{
		{"a schema is created, changed and dropped", schemaLifecycle},
		{"an account is created, changed and dropped", accountLifecycle},
		{"every privilege converges at every level", everyPrivilege},
		{"drift is repaired", driftIsRepaired},
		{"a superuser has root's privileges", superuser},
		{"partial revokes", partialRevokes},
		{"access survives a change of partial_revokes", accessSurvivesPartialRevokes},
		{"a host works or is refused", hostsWorkOrAreRefused},
		{"localhost includes the loopback address", localhostIncludesLoopback},
		{"an account that cannot log in is reported", unusableAccounts},
		{"monitoring grants", monitoringGrants},
		{"schema patterns", schemaPatterns},
		{"an account passes to a renamed object", inheritance},
		{"a removed account is locked and its sessions end", removal},
		{"a former host follows the wider one", formerHosts},
		{"an adopted account keeps its password", keptPasswords},
		{"only the owner changes an account", ownership},
		{"bad input changes nothing", badInput},
		{"awkward passwords log in or are rejected", awkwardPasswords},
		{"generated passwords satisfy a password policy", passwordPolicy},
		{"other authentication plugins", otherPlugins},
		{"built-in accounts", builtInAccounts},
		{"a lock makes a change wait", lockedSchema},
		{"only the writable primary writes", onlyThePrimary},
		{"no login fails in the grace period, and the next primary ends it", gracePeriod},
		{"a slow server without semi-sync is not killed", slowWithoutSemiSync},
		{"semi-sync", withSemiSync},
		{"100 converged accounts cause no write", manyAccounts},
	} {
		t.Run(part.name, func(t *testing.T) { part.test(t, c) })
		c.caughtUp(t)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.Contains(c.output.String(), secret) {
		t.Errorf("a password is in the logs or results:\n%s", &c.output)
	}
	for _, i := range []*instance{c.primary, c.replica} {
		rows, err := mysql.Rows(t.Context(), i.SQL, "SHOW BINLOG EVENTS")
		must(t, err)
		if events := fmt.Sprint(rows); strings.Contains(events, secret) || !strings.Contains(events, "CREATE USER") {
			t.Errorf("the binary log of %s has a password, or no account statement", i.Name)
		}
	}
}

func schemaLifecycle(t *testing.T, c *cluster) {
	const name = "o'd`d \"é.-x"
	d := user("owner", on("", "ALL"))
	d.Schema = &protocol.DeclaredSchema{Name: name, CharacterSet: "UTF8", Collation: "utf8_bin"}
	collation := "SELECT MAX(DEFAULT_COLLATION_NAME) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = " + flavor.Quote(name)
	c.converge(t, d)
	if !c.primary.can(t, "owner", "CREATE TABLE "+flavor.Identifier(name)+".t (id INT PRIMARY KEY)") {
		t.Error("the default target is not the schema")
	}
	d.Schema = &protocol.DeclaredSchema{Name: name, Collation: "latin1_german1_ci"}
	c.converge(t, d)
	c.caughtUp(t)
	if got := c.replica.Query(t, collation); got != "latin1_german1_ci" {
		t.Errorf("the replica's collation is %q", got)
	}
	c.unchanged(t, protocol.Declaration{Schema: &protocol.DeclaredSchema{Name: name, CharacterSet: "nonsense"}}, protocol.ItemFailed)
	d.Schema.Absent, d.Accounts[0].Absent = true, true
	c.converge(t, d)
	if c.primary.Query(t, collation) != "" || c.primary.logsIn(t, "owner", secret) {
		t.Error("the schema or its account remains")
	}
}

func accountLifecycle(t *testing.T, c *cluster) {
	c.primary.Exec(t, "CREATE DATABASE shop_1", "CREATE TABLE shop_1.t (id INT PRIMARY KEY, v INT)",
		"CREATE DATABASE shopx1", "CREATE TABLE shopx1.t (id INT PRIMARY KEY)")
	const name = "é a@b;--"
	d := user(name, on("shop_1.*", "select"), on("shop_1.later", "insert"), on("*.*", "process"))
	a := &d.Accounts[0]
	a.Comment = "it's \"x\" \\ é 😀\n\x00"
	c.converge(t, d)
	if c.primary.can(t, name, "CREATE TABLE shop_1.later (id INT PRIMARY KEY)") {
		t.Error("the CREATE that a grant on a missing table needs has remained")
	}
	c.primary.Exec(t, "CREATE TABLE shop_1.later (id INT PRIMARY KEY)")
	c.caughtUp(t)
	if !c.primary.can(t, name, "INSERT INTO shop_1.later VALUES (1)") || !c.replica.can(t, name, "SELECT * FROM shop_1.t") {
		t.Errorf("privileges are missing: %s", c.primary.grants(t, name))
	}
	if c.primary.can(t, name, "SELECT * FROM shopx1.t") {
		t.Error("_ in a schema name is a wildcard")
	}

	a.Grants, a.Comment, a.RequireTLS = nil, "", "x509"
	a.Limits = protocol.AccountLimits{UserConnections: 1, QueriesPerHour: 2, UpdatesPerHour: 3, ConnectionsPerHour: 4}
	c.converge(t, d)
	got := c.primary.Query(t, "SELECT CONCAT_WS(' ', ssl_type, max_user_connections, max_questions, max_updates, max_connections)"+
		" FROM mysql.user WHERE User = "+flavor.Quote(name))
	if grants := c.primary.grants(t, name); got != "X509 1 2 3 4" || strings.Count(grants, "GRANT ") != 1 || !strings.Contains(grants, "USAGE") {
		t.Errorf("options %q, grants %s", got, grants)
	}
	a.RequireTLS = "ssl"
	c.converge(t, d)

	a.Absent = true
	c.converge(t, d)
	c.primary.Exec(t, "CREATE USER "+flavor.Account(name, "%"))
	c.unchanged(t, d, protocol.ItemConflict)
}

func everyPrivilege(t *testing.T, c *cluster) {
	rows, err := mysql.Rows(t.Context(), c.primary.SQL, "SHOW PRIVILEGES")
	must(t, err)
	for _, target := range []string{"*.*", "shop_1.*", "shop_1.t"} {
		var valid []string
		d := user("every")
		d.Owner.Kind = protocol.OwnerCluster
		for _, row := range rows {
			// The empty password keeps a valid privilege from being applied.
			d.Accounts[0].Grants, d.Accounts[0].Password = []protocol.DeclaredGrant{on(target, row[0])}, ""
			if strings.HasPrefix(c.apply(t, d)[0].Message, "the password") {
				valid = append(valid, row[0])
			} else if target == "*.*" && row[0] != "Proxy" && row[0] != "Read_only admin" {
				t.Errorf("the server's privilege %s cannot be declared", row[0])
			}
		}
		d.Accounts[0].Password = secret
		for _, privileges := range [][]string{valid, valid[1:], {"ALL"}, valid[:len(valid)/2], valid[len(valid)/2:], {"GRANT OPTION"}, {"USAGE"}} {
			d.Accounts[0].Grants = []protocol.DeclaredGrant{on(target, privileges...)}
			c.converge(t, d)
			c.caughtUp(t)
			if primary, replica := c.primary.grants(t, "every"), c.replica.grants(t, "every"); primary != replica {
				t.Errorf("the primary has %s\nthe replica has %s", primary, replica)
			}
		}
	}
}

func driftIsRepaired(t *testing.T, c *cluster) {
	c.primary.Exec(t, "CREATE PROCEDURE shop_1.p() SELECT 1", "CREATE ROLE reader")
	d := user("drift", on("shop_1.*", "SELECT"), on("shop_1.t", "UPDATE"))
	d.GracePeriod = time.Hour
	drifts := []string{
		"REVOKE SELECT ON `shop\\_1`.* FROM drift",
		"GRANT SELECT ON shop_1.* TO drift",
		"GRANT ALL ON `shop\\_1`.* TO drift WITH GRANT OPTION",
		"GRANT SUPER, FILE ON *.* TO drift WITH GRANT OPTION",
		"GRANT SELECT (id, v), UPDATE (v), DELETE ON shop_1.t TO drift",
		"GRANT EXECUTE, ALTER ROUTINE ON PROCEDURE shop_1.p TO drift WITH GRANT OPTION",
		"GRANT reader TO drift",
		"ALTER USER drift REQUIRE SUBJECT '/CN=x' WITH MAX_USER_CONNECTIONS 7",
		"ALTER USER drift IDENTIFIED BY 'by hand'",
		"ALTER USER drift IDENTIFIED BY ''",
		"DROP USER drift",
	}
	if mysqltest.IsMySQL(t) {
		d.Accounts[0].Grants = append(d.Accounts[0].Grants, on("*.*", "show_routine"))
		drifts = append(drifts, "GRANT SHOW_ROUTINE, BACKUP_ADMIN ON *.* TO drift WITH GRANT OPTION",
			"ALTER USER drift IDENTIFIED BY 'by hand' RETAIN CURRENT PASSWORD")
	} else {
		drifts = append(drifts, "ALTER USER drift IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('by hand')")
	}
	c.converge(t, d)
	want := c.primary.grants(t, "drift")
	repaired := func(drift string) {
		c.converge(t, d)
		if got := c.primary.grants(t, "drift"); got != want {
			t.Errorf("after %s:\n got %s\nwant %s", drift, got, want)
		}
		if !c.primary.logsIn(t, "drift", secret) || c.primary.logsIn(t, "drift", "by hand") || c.primary.logsIn(t, "drift", "") {
			t.Errorf("after %s, the declared password is not the only one", drift)
		}
	}
	for _, drift := range drifts {
		c.primary.Exec(t, drift)
		repaired(drift)
	}
	if !mysqltest.IsMySQL(t) {
		must(t, c.primary.SQL.ChangeAccountsLocally(t.Context(), "GRANT READ_ONLY ADMIN ON *.* TO drift"))
		repaired("GRANT READ_ONLY ADMIN")
	}
	c.primary.Exec(t, "ALTER USER drift ACCOUNT LOCK")
	c.unchanged(t, d, protocol.ItemApplied)
}

// Drift in the superuser's grant option is repaired although the privileges are equal.
func superuser(t *testing.T, c *cluster) {
	d := user("super")
	d.Accounts[0].Superuser = true
	c.converge(t, d)
	want := c.primary.grants(t, "super")
	for _, drift := range []string{"REVOKE GRANT OPTION ON *.* FROM super", "REVOKE FILE ON *.* FROM super"} {
		c.primary.Exec(t, drift)
		c.converge(t, d)
		if got := c.primary.grants(t, "super"); got != want || !strings.Contains(got, "WITH GRANT OPTION") {
			t.Errorf("after %s: %s", drift, got)
		}
	}
	c.caughtUp(t)
	if !c.primary.can(t, "super", "CREATE USER by_super") || c.replica.can(t, "super", "INSERT INTO shop_1.t VALUES (9, 9)") {
		t.Error("a superuser must manage accounts, and must not write on a replica")
	}
	if bypass := c.primary.facts(t).ReadOnlyBypassedBy; len(bypass) > 0 {
		t.Errorf("%v bypass read_only", bypass)
	}
	c.primary.Exec(t, "REVOKE GRANT OPTION ON *.* FROM super")
	d.Accounts[0].Superuser = false
	c.converge(t, d)
	if got := c.primary.grants(t, "super"); !strings.Contains(got, "GRANT USAGE") || strings.Count(got, "GRANT ") != 1 {
		t.Errorf("a former superuser has %s", got)
	}
}

func partialRevokes(t *testing.T, c *cluster) {
	d := user("partial", on("*.*", "SELECT", "INSERT"), on("shop_1.*", "DELETE"))
	a := &d.Accounts[0]
	a.Revokes = []protocol.DeclaredGrant{on("mysql.*", "ALL"), on("shop_1.*", "SELECT")}
	c.unchanged(t, d, protocol.ItemInvalid)
	mysqltest.OnlyMySQL(t, "partial revokes")
	set := func(value string) {
		c.caughtUp(t)
		c.replica.Exec(t, "SET GLOBAL partial_revokes = "+value)
		c.primary.Exec(t, "SET GLOBAL partial_revokes = "+value)
	}
	set("ON")
	c.awaitLiteral(t)
	c.converge(t, d)
	c.caughtUp(t)
	if c.replica.can(t, "partial", "SELECT * FROM shop_1.t") || !c.replica.can(t, "partial", "SELECT * FROM shopx1.t") ||
		!c.primary.can(t, "partial", "DELETE FROM shop_1.t") {
		t.Errorf("grants: %s", c.replica.grants(t, "partial"))
	}
	a.Revokes, a.Grants = a.Revokes[:1], append(a.Grants, on("shop_1.*", "SELECT"))
	c.converge(t, d)
	a.Revokes, a.Grants, a.Superuser = append(a.Revokes, on("shop_1.*", "SELECT", "DROP")), nil, true
	c.converge(t, d)
	if c.primary.can(t, "partial", "SELECT * FROM mysql.user") || c.primary.can(t, "partial", "SELECT * FROM shop_1.t") {
		t.Errorf("grants: %s", c.primary.grants(t, "partial"))
	}
	a.Revokes = nil
	c.converge(t, d)
	set("OFF")
	c.awaitEscaped(t)
}

func ownership(t *testing.T, c *cluster) {
	c.primary.Exec(t, "CREATE USER 'legacy'@'host.example' IDENTIFIED BY 'old'")
	d := user("legacy")
	d.Accounts[0].Host = "Host.Example"
	c.unchanged(t, d, protocol.ItemConflict)
	d.Adopt = true
	c.converge(t, d)
	d.Adopt = false
	c.unchanged(t, d, protocol.ItemApplied)
	d.Owner.Kind = protocol.OwnerDatabase
	c.unchanged(t, d, protocol.ItemConflict)
	d.Accounts[0].Absent = true
	c.unchanged(t, d, protocol.ItemConflict)

	d.Accounts = append(d.Accounts, user("beside").Accounts[0], user("beside").Accounts[0])
	if r := c.apply(t, d); r[1].Outcome != protocol.ItemApplied || r[2].Outcome != protocol.ItemInvalid {
		t.Errorf("beside a conflict, and declared twice: %+v", r)
	}
}

func badInput(t *testing.T, c *cluster) {
	for _, d := range []protocol.Declaration{
		user("root"), user("cnmsql_control"), user("a'b"), user(`a\`),
		user("bad", on("*.*", "SUPER")), user("bad", on("*.*", "ALL")), user("bad", on("mysql.*", "SELECT")),
		user("bad", on("*.*", "NO_SUCH_PRIVILEGE")), user("bad", on("a.*", "SELECT ON *.* TO x; --")), user("bad", on("a.* TO x", "SELECT")),
		{Schema: &protocol.DeclaredSchema{Name: "heartbeat", Absent: true}},
		{Schema: &protocol.DeclaredSchema{Name: "#mysql50#mysql", Absent: true}},
		{Schema: &protocol.DeclaredSchema{Name: "a", Collation: "x' y"}},
	} {
		d.Adopt = true
		c.unchanged(t, d, protocol.ItemInvalid)
	}
}

func lockedSchema(t *testing.T, c *cluster) {
	c.primary.Exec(t, "CREATE DATABASE locked", "CREATE TABLE locked.t (id INT PRIMARY KEY)")
	tx, err := c.primary.DB(t).BeginTx(t.Context(), nil)
	must(t, err)
	_, err = tx.ExecContext(t.Context(), "SELECT * FROM locked.t")
	must(t, err)
	d := protocol.Declaration{Schema: &protocol.DeclaredSchema{Name: "locked", Absent: true}}
	c.unchanged(t, d, protocol.ItemBusy)
	must(t, tx.Rollback())
	c.converge(t, d)
}

func onlyThePrimary(t *testing.T, c *cluster) {
	d := user("errant")
	d.Schema = &protocol.DeclaredSchema{Name: "errant"}
	d.Generation = c.primary.generation.Load() + 100 // no later switchover reuses it
	for _, i := range []*instance{c.primary, c.replica} {
		if _, err := i.Apply(t.Context(), d); !errors.Is(err, declared.ErrBusy) {
			t.Errorf("%s: %v", i.Name, err)
		}
	}
	// The server itself must refuse while the manager still believes that it is the primary.
	c.replica.generation.Store(d.Generation)
	defer c.replica.generation.Store(0)
	result, err := c.replica.Apply(t.Context(), d)
	must(t, err)
	if result.Schema.Outcome != protocol.ItemBusy || result.Accounts[0].Outcome != protocol.ItemBusy {
		t.Errorf("on a read-only server: %+v, %+v", result.Schema, result.Accounts)
	}
}

func manyAccounts(t *testing.T, c *cluster) {
	mysqltest.Extended(t)
	var all []protocol.Declaration
	for n := range 100 {
		all = append(all, user(fmt.Sprint("many", n), on("shop_1.*", "SELECT", "INSERT")))
		c.converge(t, all[n])
	}
	began := time.Now()
	for _, d := range all {
		c.unchanged(t, d, protocol.ItemApplied)
	}
	t.Logf("checking 100 accounts took %s", time.Since(began))
}
