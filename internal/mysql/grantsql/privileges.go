package grantsql

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Privilege names with a special meaning.
const (
	All         = "ALL"
	Usage       = "USAGE"
	GrantOption = "GRANT OPTION"
	Proxy       = "PROXY"
	// Create is the one privilege that can be granted on a table that does not exist.
	Create = "CREATE"
)

// Level is the kind of a target, from the widest to the narrowest.
type Level int

// The levels.
const (
	Global Level = iota
	Schema
	Table
)

// Privilege describes a privilege.
type Privilege struct {
	// Name is the spelling that SHOW GRANTS uses.
	Name string
	// Narrowest is the narrowest level at which it can be granted.
	Narrowest Level
	// Administrative privileges control the server, replication or other accounts' identity.
	Administrative bool
	// Dynamic privileges each have a grant option of their own.
	Dynamic bool
}

var (
	onTables = []string{
		All, Usage, GrantOption, "ALTER", Create, "CREATE VIEW", "DELETE", "DROP", "INDEX", "INSERT", "REFERENCES", "SELECT", "SHOW VIEW",
		"TRIGGER", "UPDATE",
	}
	onSchemas      = []string{"ALTER ROUTINE", "CREATE ROUTINE", "CREATE TEMPORARY TABLES", "EVENT", "EXECUTE", "LOCK TABLES"}
	onServer       = []string{"CREATE TABLESPACE", "CREATE USER", "PROCESS", "RELOAD", "SHOW DATABASES"}
	administrative = []string{"FILE", "REPLICATION SLAVE", "SHUTDOWN", "SUPER"}

	dynamicName           = regexp.MustCompile(`^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$`)
	administrativeDynamic = regexp.MustCompile(`^(GROUP_)?REPLICATION_|^BINLOG_|(VARIABLES|CONNECTION)_ADMIN$|` +
		`^(BACKUP_ADMIN|CLONE_ADMIN|INNODB_REDO_LOG_ENABLE|ROLE_ADMIN|SET_ANY_DEFINER|SET_USER_ID|SYSTEM_USER)$`)
)

// privileges adds a flavor's own privileges to the common ones.
func privileges(tables, schemas, server, admin []string) map[string]Privilege {
	all := map[string]Privilege{}
	add := func(p Privilege, names ...[]string) {
		for _, p.Name = range slices.Concat(names...) {
			all[p.Name] = p
		}
	}
	add(Privilege{Narrowest: Table}, onTables, tables)
	add(Privilege{Narrowest: Schema}, onSchemas, schemas)
	add(Privilege{}, onServer, server)
	add(Privilege{Administrative: true}, administrative, admin)
	return all
}

// Privilege looks a privilege up in any case and spacing. A dynamic one is recognized by its form alone: only the
// server knows whether it is registered.
func (d *Dialect) Privilege(text string) (Privilege, bool) {
	name := strings.ToUpper(strings.Join(strings.Fields(text), " "))
	if name == "ALL PRIVILEGES" {
		name = All
	}
	if canonical, ok := d.aliases[name]; ok {
		name = canonical
	}
	if p, ok := d.privileges[name]; ok {
		return p, true
	}
	if _, misspelled := d.privileges[strings.ReplaceAll(name, "_", " ")]; misspelled || !d.dynamic || !dynamicName.MatchString(name) {
		return Privilege{}, false
	}
	return Privilege{Name: name, Dynamic: true, Administrative: administrativeDynamic.MatchString(name)}, true
}

// Static returns the sorted names of the privileges that are not dynamic.
func (d *Dialect) Static() []string { return slices.Sorted(maps.Keys(d.privileges)) }
