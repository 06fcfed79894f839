package session

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Dialect adds what a dump needs to a flavor.Dialect.
type Dialect struct {
	*flavor.Dialect
	// SnapshotPosition: a session can read the binary log position of its own snapshot.
	SnapshotPosition bool
	// BinaryJSON: JSON is a type of its own, whose values can hold more than their text shows.
	BinaryJSON bool
	// NamedRoles: a role has no host, is created by CREATE ROLE, and is granted to its creator.
	NamedRoles bool
	// TypedNames: the definition of a routine or trigger has its name in the character set of its client.
	TypedNames bool
	// SkipsChecks: a session can load rows without evaluating CHECK constraints.
	SkipsChecks bool
	// NeedsProviderTables: the source channel cannot skip a hosted service's tables, so they are copied. A filtered
	// transaction would be missing from the binary log, and the Cluster's replicas would never reach its GTID.
	NeedsProviderTables bool
	// Executed returns the GTID position of a server without writes.
	Executed string
	// Owned returns the GTIDs of the transactions that are committing, as far as the server shows them.
	Owned string
	// ListAccounts returns the user and host of each account, whether it is a role, and whether it has a second password.
	ListAccounts string
	// NoPassword is an IDENTIFIED clause that no password matches.
	NoPassword string
	// GrantMode is the sql_mode of account statements.
	GrantMode string
	// ReadOnlyBypass is a privilege that lets an account write on a read-only instance, or empty.
	ReadOnlyBypass string
	// DisableRedo and EnableRedo are empty if the redo log cannot be turned off.
	DisableRedo, EnableRedo string
}

// DialectOf returns the Dialect of a flavor; nil is MySQL.
func DialectOf(d *flavor.Dialect) Dialect {
	d = d.OrDefault()
	if d.IsMariaDB() {
		return Dialect{
			Dialect: d, SnapshotPosition: true, NeedsProviderTables: true, NamedRoles: true, SkipsChecks: true, TypedNames: true,
			Executed:       "SELECT @@global.gtid_current_pos",
			Owned:          "SELECT ''",
			ListAccounts:   "SELECT User, Host, is_role = 'Y', 0 FROM mysql.user ORDER BY 1, 2",
			NoPassword:     " IDENTIFIED VIA mysql_native_password USING 'invalid'",
			GrantMode:      "NO_AUTO_CREATE_USER",
			ReadOnlyBypass: "READ_ONLY ADMIN",
		}
	}
	return Dialect{
		Dialect: d, BinaryJSON: true,
		Executed:     "SELECT @@global.gtid_executed",
		Owned:        "SELECT @@global.gtid_owned",
		ListAccounts: "SELECT User, Host, 0, JSON_CONTAINS_PATH(User_attributes, 'one', '$.additional_password') FROM mysql.user ORDER BY 1, 2",
		// The hash of the server's own mysql.sys.
		NoPassword:  " IDENTIFIED WITH caching_sha2_password AS '$A$005$THISISACOMBINATIONOFINVALIDSALTANDPASSWORDTHATMUSTNEVERBRBEUSED'",
		DisableRedo: "ALTER INSTANCE DISABLE INNODB REDO_LOG",
		EnableRedo:  flavor.EnableRedoLog,
	}
}

// LoadMode accepts every value that a table can hold, and stores 0 in an AUTO_INCREMENT column as 0.
const LoadMode = "'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION'"

// CommonVariables make a session independent of the server's defaults. Each flavor has only some of them.
var CommonVariables = []string{
	"character_set_results = binary", "time_zone = '+00:00'", "autocommit = 1", "sql_quote_show_create = 1",
	"sql_select_limit = 18446744073709551615", "sql_big_selects = 1", "sql_buffer_result = 0", "sql_safe_updates = 0",
	"max_execution_time = 0", "max_statement_time = 0", "wait_timeout = 604800",
	"idle_transaction_timeout = 0", "idle_readonly_transaction_timeout = 0",
	"show_gipk_in_create_table_and_information_schema = ON",
	// With a cache, reading a table's size would write to the data dictionary.
	"information_schema_stats_expiry = 0",
}

// ReadVariables are those of a session that reads definitions or rows.
var ReadVariables = slices.Concat(CommonVariables, []string{
	"sql_mode = ''", "lock_wait_timeout = 30", "print_identified_with_as_hex = ON",
	// An ENUM has up to 65,535 labels; see definedLabels.
	"cte_max_recursion_depth = 70000", "max_recursive_iterations = 70000",
	// See jsonTypes57.
	"group_concat_max_len = 1048576",
	// A reader pauses while its last batch is loaded.
	"net_write_timeout = 600",
	// If the client vanishes, the server releases the snapshot.
	"wait_timeout = 3600",
})

// loadVariables are those of every session that loads.
var loadVariables = slices.Concat(CommonVariables, []string{
	"sql_mode = " + LoadMode, "sql_notes = 0", "max_error_count = 1024", "foreign_key_checks = 0", "check_constraint_checks = 0",
	"explicit_defaults_for_timestamp = ON", "sql_generate_invisible_primary_key = OFF", "restrict_fk_on_non_standard_key = OFF",
	"character_set_collations = ''", "net_read_timeout = 600", "net_write_timeout = 600",
})

// WriteVariables suit a server without clients or replicas.
var WriteVariables = slices.Concat(loadVariables, []string{
	"sql_log_bin = 0", "lock_wait_timeout = 600", "innodb_strict_mode = OFF", "sql_require_primary_key = OFF",
})

// LoggedVariables suit a server that has both. They relax nothing that a replica would enforce. A statement waits one
// second for a lock, because a waiting metadata lock blocks every later statement on its table.
var LoggedVariables = slices.Concat(loadVariables, []string{
	"lock_wait_timeout = 1", "innodb_lock_wait_timeout = 1",
	// A locking read gets the latest row, instead of failing.
	"innodb_snapshot_isolation = OFF",
})
