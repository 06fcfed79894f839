package grants

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// maxGrantedDatabases keeps the number of GRANT statements small. A Restore with more gets its privileges on all.
const maxGrantedDatabases = 16

// RestoreAccounts returns the account of a Restore's Job, once for each spelling of its privileges. A server refuses the
// ones that it cannot have as invalid, and changes nothing then.
func RestoreAccounts(job *protocol.RestoreJob) []protocol.DeclaredAccount {
	var all []protocol.DeclaredAccount
	spellings := definerPrivileges
	if job.Undo != nil {
		spellings = undoPrivileges
	}
	for _, definer := range spellings {
		all = append(all, restoreAccount(job, definer))
	}
	return all
}

// definerPrivileges let an account create a trigger, view or routine with its original definer, set the session
// variables of the load, and use a general tablespace. Their names differ by flavor and series.
var definerPrivileges = [][]string{
	{"SET_ANY_DEFINER", "ALLOW_NONEXISTENT_DEFINER", "SYSTEM_USER", "SESSION_VARIABLES_ADMIN", "CREATE TABLESPACE"},
	{"SET_USER_ID", "SYSTEM_USER", "SESSION_VARIABLES_ADMIN", "CREATE TABLESPACE"},
	{"SET USER"},
}

// undoPrivileges let an account lock any row, run BINLOG statements and set the session variables, on each flavor. Such
// statements can change any table.
var undoPrivileges = [][]string{{"LOCK TABLES", "BINLOG_ADMIN", "SESSION_VARIABLES_ADMIN"}, {"LOCK TABLES", "BINLOG REPLAY", "BINLOG ADMIN"}}

// writePrivileges are what a restore needs in the databases that it changes.
var writePrivileges = []string{
	"ALTER", "ALTER ROUTINE", "CREATE", "CREATE ROUTINE", "CREATE VIEW", "DELETE", "DROP", "EVENT", "INSERT", "LOCK TABLES", "TRIGGER", "UPDATE",
}

// restoreAccount may write only to the destinations and to the restore's own databases. It reads all, because foreign keys and
// views cross databases.
func restoreAccount(job *protocol.RestoreJob, definer []string) protocol.DeclaredAccount {
	databases := []string{protocol.RestoreLedger}
	for n, name := range job.Destinations() {
		databases = append(databases, name, job.StagingDatabase(n), job.ReplacedDatabase(n))
	}
	if job.Undo != nil && job.Into == "" {
		databases = append(databases, job.StagingDatabase(0))
	}
	write := writePrivileges
	if job.Exact { // It grants again what the server revokes when a routine is dropped.
		write = slices.Concat(write, []string{grantsql.GrantOption})
	}
	global := slices.Concat([]string{"SELECT", "REFERENCES", "SHOW VIEW", "EXECUTE"}, definer)
	if len(databases) > maxGrantedDatabases || slices.ContainsFunc(databases, func(name string) bool { return CheckSchema(name) != nil }) {
		global, databases = append(global, write...), nil
	}
	a := protocol.DeclaredAccount{
		Name: job.Cluster.User, Password: job.Cluster.Password, RequireTLS: "ssl", Comment: "the Job of Restore " + job.Name,
		Grants: []protocol.DeclaredGrant{{Privileges: global, On: "*.*"}},
	}
	for _, name := range databases {
		a.Grants = append(a.Grants, protocol.DeclaredGrant{Privileges: write, On: flavor.Identifier(name) + ".*"})
	}
	return a
}
