// Package reserved recognizes the database and account names that the server or the operator uses. It ignores case in
// database names, as a server with lower_case_table_names does.
// It also names the system schemas.
package reserved

import (
	"regexp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

var (
	working  = regexp.MustCompile(`(?i)^` + protocol.RestoreLedger + `(_[0-9a-f]{16}(_\d+)?)?$`)
	replaced = regexp.MustCompile(`(?i)^cnmsql_replaced_[0-9a-f]{16}(_\d+)?$`)
)

// WorkingDatabase reports whether a database is the ledger of Restores or a staging database.
func WorkingDatabase(name string) bool { return working.MatchString(name) }

// RestoreDatabase reports whether only a Restore may create a database. That includes those with the user's replaced
// tables.
func RestoreDatabase(name string) bool { return WorkingDatabase(name) || replaced.MatchString(name) }

// Account reports whether a user name belongs to the operator, or to the server of either flavor.
func Account(name string) bool {
	return api.ReservedAccount(name) || name == "mariadb.sys" || slices.Contains(flavor.Default().Sessions.ServerUsers, name)
}
