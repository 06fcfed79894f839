package generate

import "strings"

const application = User + "@localhost"

// everythingIn is the level of a grant on a database, whose name is a pattern there.
func everythingIn(database string) string { return strings.ReplaceAll(database, `\`, `\\`) + ".*" }

// application creates a definer and the application's account, which may have its write privileges through two roles.
func (g *generator) application() {
	owner, writer := g.name("owner")+"@`%`", application
	g.definers = []string{"root@localhost", owner}
	g.add(Access, "CREATE USER %s IDENTIFIED BY '%s', %s", application, Password, owner)
	if g.oneIn(2) {
		outer := g.name("role")
		writer = g.name("role")
		g.add(Access, "CREATE ROLE %s, %s", outer, writer)
		g.add(Access, "GRANT %s TO %s", writer, outer)
		g.add(Access, "GRANT %s TO %s", outer, application)
		g.add(Access, "SET DEFAULT ROLE %s %s %s", outer, g.byFlavor("TO", "FOR"), application)
	}
	g.add(Access, "GRANT SELECT ON *.* TO %s", application)
	for _, database := range g.databases {
		g.add(Access, "GRANT INSERT, UPDATE, DELETE, EXECUTE ON %s TO %s", everythingIn(database), writer)
		g.add(Access, "GRANT ALL ON %s TO %s", everythingIn(database), owner)
	}
}

// account creates a user with options, and with grants at every level.
func (g *generator) account() {
	user := g.name("user") + "@" + g.pick("localhost", "'%'", "'192.0.2.0/255.255.255.0'", "'::1'")
	g.add(Access, "CREATE USER %s%s%s%s%s", user, g.sometimes(2, " IDENTIFIED BY "+g.text()),
		g.sometimes(3, " REQUIRE SSL", " REQUIRE X509", " REQUIRE SUBJECT '/CN=a b' AND ISSUER '/O=c'", " REQUIRE SUBJECT '/CN=O''Neil'"),
		g.sometimes(3, " WITH MAX_USER_CONNECTIONS 3 MAX_QUERIES_PER_HOUR 9"),
		g.sometimes(2, " ACCOUNT LOCK", " PASSWORD EXPIRE", " PASSWORD EXPIRE INTERVAL 9 DAY",
			g.byFlavor(" FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME 2", " PASSWORD EXPIRE NEVER"), g.byFlavor(" COMMENT "+g.text(), "")))
	table, column, procedure, role := g.qualified("t"), g.name("c"), g.qualified("p"), g.name("role")
	g.add(Data, "CREATE TABLE %s (id int PRIMARY KEY, %s int)", table, column)
	g.add(Data, "CREATE PROCEDURE %s() DO 1", procedure)
	for _, grant := range []string{
		"PROCESS, RELOAD ON *.*", "SELECT ON `a\\_%`.*", "DELETE ON " + table, "SELECT (id, " + column + "), UPDATE (" + column + ") ON " + table,
		"EXECUTE ON PROCEDURE " + procedure, g.byFlavor("XA_RECOVER_ADMIN", "BINLOG MONITOR") + " ON *.*",
	} {
		if g.oneIn(2) {
			g.add(Access, "GRANT %s TO %s%s", grant, user, g.sometimes(3, " WITH GRANT OPTION"))
		}
	}
	g.add(Access, "CREATE ROLE %s", role)
	g.add(Access, "GRANT %s TO %s%s", role, user, g.sometimes(2, " WITH ADMIN OPTION"))
	g.add(Probe, "TRUNCATE TABLE %s", table) // must stay denied
}
