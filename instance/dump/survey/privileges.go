package survey

import (
	"cmp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/tablecompare"
)

const granted = "granted"

// public is MariaDB's role for everyone.
var public = hosted.Account{User: "PUBLIC"}

// privilege is global without a database. The database is a pattern unless there is an object, which is quoted.
type privilege struct {
	name, database, object string
	// restricted is a global privilege with partial revokes. It is also listed for each database that it covers.
	restricted bool
}

func (p privilege) String() string {
	switch {
	case p.restricted:
		return p.name + " on new databases"
	case p.database == "":
		return p.name + " on *.*"
	}
	return p.name + " on " + qualified(p.database) + "." + cmp.Or(p.object, "*")
}

var dataPrivileges = strings.Split("SELECT,INSERT,UPDATE,DELETE,CREATE,DROP,REFERENCES,INDEX,ALTER,CREATE TEMPORARY TABLES,LOCK TABLES,"+
	"EXECUTE,CREATE VIEW,SHOW VIEW,CREATE ROUTINE,ALTER ROUTINE,EVENT,TRIGGER,DELETE HISTORY,GRANT OPTION", ",")

// onData reports whether the privilege is one on the user's data. The others differ between series, and a migration
// withholds some.
func (p privilege) onData() bool {
	return !p.restricted && slices.Contains(dataPrivileges, p.name) && !reserved.AllSchemas().Contains(strings.ReplaceAll(p.database, `\`, ""))
}

var privilegeNames = map[string]string{
	"CREATE TMP TABLE": "CREATE TEMPORARY TABLES", "GRANT": "GRANT OPTION", "SHOW DB": "SHOW DATABASES",
	"REPL SLAVE": "REPLICATION SLAVE", "REPL CLIENT": "REPLICATION CLIENT", "DELETE VERSIONING ROWS": "DELETE HISTORY",
}

// privilegeName converts a name in the grant tables to that in GRANT.
func privilegeName(stored string) string {
	name := strings.ToUpper(strings.ReplaceAll(stored, "_", " "))
	return cmp.Or(privilegeNames[name], name)
}

func (a *account) grantColumns(r row, database string) {
	for column, value := range r {
		// MariaDB 11 adds SHOW CREATE ROUTINE to each GRANT ALL.
		if name, is := strings.CutSuffix(column, "_PRIV"); is && value == "Y" && name != "SHOW_CREATE_ROUTINE" {
			a.privileges = append(a.privileges, privilege{name: privilegeName(name), database: database})
		}
	}
}

func (a *account) grantSet(names, database, object string) {
	for name := range strings.SplitSeq(names, ",") {
		if name != "" {
			a.privileges = append(a.privileges, privilege{name: privilegeName(name), database: database, object: object})
		}
	}
}

const roleSettings = "SHOW GLOBAL VARIABLES WHERE Variable_name IN" +
	" ('partial_revokes', 'mandatory_roles', 'activate_all_roles_on_login', 'activate_mandatory_roles')"

func (all *accounts) setVariable(r row) {
	switch on := r["VALUE"] == "ON"; r["VARIABLE_NAME"] {
	case "partial_revokes":
		all.partialRevokes = on
	case "activate_all_roles_on_login":
		all.activateAll = on
	case "activate_mandatory_roles":
		all.activateMandatory = on
	case "mandatory_roles":
		all.mandatory = parseRoles(r["VALUE"])
	}
}

func parseRoles(list string) (roles []hosted.Account) {
	r := sqltoken.Mode{}.Reader(list)
	part := func() (value string) {
		for ; !r.Done() && !r.Is("@", ","); r.Advance() {
			value += r.Value()
		}
		return value
	}
	for ; !r.Done(); r.Advance() {
		role := hosted.Account{User: part(), Host: "%"}
		if r.Take("@") {
			role.Host = strings.ToLower(part())
		}
		roles = append(roles, role)
	}
	return roles
}

var escapeWildcards = strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`)

// pattern returns what the database of a grant matches. With partial_revokes it has no wildcards.
func (all *accounts) pattern(database string) string {
	if all.partialRevokes {
		return escapeWildcards.Replace(database)
	}
	return database
}

// addEffectivePrivileges adds what an account may do, whichever grant or role allows it.
func (all *accounts) addEffectivePrivileges(a *account) {
	available := slices.Concat(a.roles, all.mandatory)
	active := slices.DeleteFunc(slices.Clone(available), func(role hosted.Account) bool {
		return !all.activateAll && !slices.Contains(a.defaultRoles, role) && !(all.activateMandatory && slices.Contains(all.mandatory, role))
	})
	if a.Value("account_locked") != "" && a.Value("password_expired") != "" { // a role, which has no session of its own
		available, active = a.roles, a.roles
	}
	atLogin := all.through(a, active)
	for p := range all.through(a, available) {
		value, flags := granted, tablecompare.Minor
		if !atLogin[p] {
			value = "granted after SET ROLE"
		}
		if p.onData() {
			flags = 0
		}
		a.Add(p.String(), value, flags)
	}
}

// through returns the privileges of an account with these roles, and with the roles of those.
func (all *accounts) through(a *account, roles []hosted.Account) map[privilege]bool {
	held, seen := map[privilege]bool{}, map[*account]bool{}
	all.collect(a, held)
	for queue := slices.Clone(roles); len(queue) > 0; queue = queue[1:] {
		if role := all.byName[queue[0]]; role != nil && !seen[role] {
			seen[role], queue = true, append(queue, role.roles...)
			all.collect(role, held)
		}
	}
	return held
}

func (all *accounts) collect(a *account, held map[privilege]bool) {
	for _, p := range a.privileges {
		p.restricted = p.database == "" && slices.ContainsFunc(a.revoked, func(r privilege) bool { return r.name == p.name })
		if held[p] = true; !p.restricted {
			continue
		}
		for _, database := range all.databases {
			if !slices.Contains(a.revoked, privilege{name: p.name, database: database}) {
				held[privilege{name: p.name, database: escapeWildcards.Replace(database)}] = true
			}
		}
	}
}
