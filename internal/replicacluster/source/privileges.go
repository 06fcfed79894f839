package source

import (
	"cmp"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
)

// privileges are those of the account on the source.
type privileges struct {
	// account is its quoted name.
	account string
	global  []string
	// revoked has, by privilege, the schemas that a partial revoke excludes, apart from system schemas.
	revoked map[string][]string
	// hasRoles: roles are granted to it, active or not.
	hasRoles bool
}

// privilegeAliases give MariaDB's privileges the names that this package uses.
var privilegeAliases = map[string]string{"BINLOG MONITOR": "REPLICATION CLIENT", "REPLICA MONITOR": "SLAVE MONITOR"}

// parseGrants reads the results of CURRENT_USER() and SHOW GRANTS.
func parseGrants(user string, shown []string) privileges {
	at := max(strings.LastIndex(user, "@"), 0)
	p := privileges{account: flavor.Account(user[:at], strings.TrimPrefix(user[at:], "@")), revoked: map[string][]string{}}
	for _, line := range shown {
		row := grants.ParseRow(line)
		p.hasRoles = p.hasRoles || row.Kind == grants.Roles
		for _, privilege := range row.Privileges {
			switch name := cmp.Or(privilegeAliases[privilege.Name], privilege.Name); {
			case row.IsGlobal():
				p.global = append(p.global, name)
			case row.Kind == grants.PartialRevoke && !reserved.ServerSchemas().Contains(row.On.Schema):
				p.revoked[name] = append(p.revoked[name], row.On.Schema)
			}
		}
	}
	return p
}

func followPrivileges(d *flavor.Dialect, v flavor.Version) []string {
	list := []string{"REPLICATION SLAVE", "REPLICATION CLIENT"}
	if d.IsMariaDB() && v.AtLeast(10, 5, 9) {
		list = append(list, "SLAVE MONITOR")
	}
	return list
}

func seedPrivileges(f facts, method api.SeedMethod) []string {
	switch {
	case method == api.SeedDump:
		return []string{"SELECT", "SHOW VIEW", "TRIGGER", "EVENT", "LOCK TABLES"}
	case method != api.SeedClone || f.dialect.IsMariaDB() || !f.version.AtLeast(8, 0, 0):
		return nil
	case managed(f.variables):
		return []string{"BACKUP_ADMIN"}
	}
	// SELECT shows the tables that a clone would leave empty, and EVENT the events to enable after the promotion.
	return []string{"BACKUP_ADMIN", "SELECT", "EVENT"}
}

// lacking returns a problem with the statements that grant what is missing, or nil.
func (p privileges) lacking(needed []string) []protocol.SourceProblem {
	var missing, statements []string
	for _, name := range needed {
		if !slices.Contains(p.global, name) && !slices.Contains(p.global, "ALL PRIVILEGES") {
			missing = append(missing, name)
		}
		for _, schema := range p.revoked[name] {
			statements = append(statements, "GRANT "+name+" ON "+flavor.Identifier(schema)+".* TO "+p.account+";")
		}
	}
	if len(missing) > 0 {
		statements = slices.Insert(statements, 0, "GRANT "+strings.Join(missing, ", ")+" ON *.* TO "+p.account+";")
	}
	if len(statements) == 0 {
		return nil
	}
	text := "The account lacks privileges on the source. Run there: " + strings.Join(statements, " ")
	if p.hasRoles {
		text += " A role counts only if it is a default role of the account (SET DEFAULT ROLE)."
	}
	if slices.Contains(missing, "BACKUP_ADMIN") {
		text += " If the provider does not grant BACKUP_ADMIN, set spec.replica.seed to dump."
	}
	return []protocol.SourceProblem{{Reason: api.ReasonSourcePrivileges, Message: text}}
}
