package grantsql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// ShowPrivileges lists the server's privileges in its first column.
const ShowPrivileges = "SHOW PRIVILEGES"

// Target is what a privilege is granted on. The zero value is *.*.
type Target struct {
	// Schema is as GRANT takes it: without an Object it is a pattern, unless partial_revokes is on.
	Schema string
	// Object is a table or a routine. Kind is empty for a table, otherwise a keyword such as PROCEDURE.
	Object, Kind string
}

// Level returns the level of the target. A routine counts as a table.
func (t Target) Level() Level {
	switch {
	case t.Object != "":
		return Table
	case t.Schema != "":
		return Schema
	}
	return Global
}

// String returns the target as SQL.
func (t Target) String() string {
	switch t.Level() {
	case Table:
		return strings.TrimSpace(t.Kind + " " + flavor.Identifier(t.Schema) + "." + flavor.Identifier(t.Object))
	case Schema:
		return flavor.Identifier(t.Schema) + ".*"
	default:
		return "*.*"
	}
}

// ShowGrants returns the query for an account's grants.
func ShowGrants(n Name) string { return "SHOW GRANTS FOR " + n.SQL() }

// Grant returns a GRANT statement. GRANT OPTION is never listed as a privilege: on MySQL, that duplicates the account's
// dynamic privileges in memory, and they then survive a REVOKE.
func Grant(n Name, on Target, privileges []string, grantOption bool) string {
	named := slices.DeleteFunc(slices.Clone(privileges), func(p string) bool { return p == GrantOption })
	grantOption = grantOption || len(named) < len(privileges)
	statement := "GRANT " + cmp.Or(strings.Join(named, ", "), Usage) + " ON " + on.String() + " TO " + n.SQL()
	if grantOption {
		statement += " WITH GRANT OPTION"
	}
	return statement
}

// Revoke returns a REVOKE statement.
func Revoke(n Name, on Target, privileges []string) string {
	return "REVOKE " + strings.Join(privileges, ", ") + " ON " + on.String() + " FROM " + n.SQL()
}

// OnColumn returns a privilege on one column, for Revoke.
func OnColumn(privilege, column string) string {
	return privilege + " (" + flavor.Identifier(column) + ")"
}

// RevokeRole returns the statement that revokes a role.
func RevokeRole(n, role Name) string { return "REVOKE " + role.SQL() + " FROM " + n.SQL() }

// RevokeProxy returns the statement that revokes the right to act as another account.
func RevokeProxy(n, proxied Name) string {
	return "REVOKE PROXY ON " + flavor.Account(proxied.User, proxied.Host) + " FROM " + n.SQL()
}

// RevokeEverything returns the statement that revokes the privileges on all targets.
func RevokeEverything(n Name) string { return "REVOKE ALL PRIVILEGES, GRANT OPTION FROM " + n.SQL() }

// SetOptions returns the statement that sets all options.
func SetOptions(n Name, o Options) string {
	return fmt.Sprintf("ALTER USER %s REQUIRE %s WITH MAX_USER_CONNECTIONS %d MAX_QUERIES_PER_HOUR %d MAX_UPDATES_PER_HOUR %d MAX_CONNECTIONS_PER_HOUR %d",
		n.SQL(), o.Require, o.UserConnections, o.QueriesPerHour, o.UpdatesPerHour, o.ConnectionsPerHour)
}

// Unlock returns the statement that unlocks an account.
func Unlock(n Name) string { return "ALTER USER " + n.SQL() + " ACCOUNT UNLOCK" }

// Lock returns the statement that locks an account.
func Lock(n Name) string { return "ALTER USER " + n.SQL() + " ACCOUNT LOCK" }

// NeverExpire returns the statement that exempts an account from default_password_lifetime.
func NeverExpire(n Name) string { return "ALTER USER IF EXISTS " + n.SQL() + " PASSWORD EXPIRE NEVER" }

// DropUser returns the statement that drops an account.
func DropUser(n Name) string { return "DROP USER IF EXISTS " + n.SQL() }

// ReadSchema returns the query for a schema's name, character set and collation. It may match in another case.
func ReadSchema(name string) string {
	return "SELECT SCHEMA_NAME, DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = " +
		flavor.Quote(name) + allRows
}

// allRows overrides a user's sql_select_limit.
const allRows = " LIMIT 100000"

// CreateSchema returns the statement that creates a schema. The character set and the collation may be empty.
func CreateSchema(name, characterSet, collation string) string {
	return "CREATE DATABASE IF NOT EXISTS " + flavor.Identifier(name) + schemaOptions(characterSet, collation)
}

// AlterSchema returns the statement that sets a schema's defaults. One of them may be empty.
func AlterSchema(name, characterSet, collation string) string {
	return "ALTER DATABASE " + flavor.Identifier(name) + schemaOptions(characterSet, collation)
}

// DropSchema returns the statement that drops a schema.
func DropSchema(name string) string { return "DROP DATABASE IF EXISTS " + flavor.Identifier(name) }

func schemaOptions(characterSet, collation string) string {
	var s string
	if characterSet != "" {
		s += " CHARACTER SET " + flavor.Quote(characterSet)
	}
	if collation != "" {
		s += " COLLATE " + flavor.Quote(collation)
	}
	return s
}
