package flavor

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
)

// Replay describes how archived transactions are applied under the rules of their source.
//
// A server variable that affects a logged statement is in one of three classes. The binary log carries it, as it does
// sql_mode. Or it can only refuse a statement, and Permissive turns it off. Or it changes the result, and a base backup
// records it.
type Replay struct {
	// Permissive are server options.
	Permissive []string
	// Recorded are variable names. A server need not have them all.
	Recorded []string

	// Engines is the variable that refuses storage engines, or substitutes InnoDB for them. It is recorded too.
	Engines string
	// SetEngines changes it. It is nil if that takes a restart.
	SetEngines func(value string) string
	// Restrict returns the source's value, extended by the engines with rows of their own that another value refuses.
	Restrict func(source, other string) string
	// Allow returns the value without the restriction that an applier's error may be due to.
	Allow func(value string, number uint16, message string) string

	// NotCopied is a condition on the column ENGINE: a base backup or a new replica lacks the rows of such a table.
	NotCopied string
	// Ignore makes the recovery channel skip the rows of these tables, given as schema and name. No name may have a comma.
	Ignore func(tables [][2]string) []string
	// LocalKeyring lists the keyring if it is a file, and Encrypted the tablespaces that depend on it. They are empty if
	// taking a copy generates no key.
	LocalKeyring, Encrypted string
	// AnyEncrypted returns a row if a tablespace that was opened is encrypted. It is empty if a server without the keys
	// does not start.
	AnyEncrypted string
}

// Replay returns the flavor's table. It is shared and must not be modified.
func (d *Dialect) Replay() *Replay {
	if d != nil && d == dialects[MariaDB] {
		return &mariadbReplay
	}
	return &mysqlReplay
}

var (
	sharedPermissive = []string{
		"--innodb-strict-mode=OFF", "--log-bin-trust-function-creators=ON", "--max-heap-table-size=1024G", "--max-sp-recursion-depth=255",
		"--max-allowed-packet=1G",
	}
	sharedRecorded = []string{
		"automatic_sp_privileges", "block_encryption_mode", "default_storage_engine", "default_week_format", "div_precision_increment",
		"group_concat_max_len", "innodb_autoinc_lock_mode", "innodb_default_row_format", "innodb_file_per_table", "max_sort_length",
	}
)

var mysqlReplay = Replay{
	Permissive: slices.Concat(sharedPermissive, []string{
		"--cte-max-recursion-depth=4294967295", "--mandatory-roles=", "--max-points-in-geometry=1048576", "--regexp-time-limit=0",
		"--table-encryption-privilege-check=OFF", "--loose-mysql-native-password=ON", "--loose-restrict-fk-on-non-standard-key=OFF",
		"--loose-connection-memory-limit=18446744073709551615", "--loose-global-connection-memory-tracking=OFF",
		"--loose-show-gipk-in-create-table-and-information-schema=ON",
	}),
	Recorded: slices.Concat(sharedRecorded, []string{
		"enable_cascade_triggers", "innodb_native_foreign_keys", "partial_revokes", "windowing_use_high_precision",
	}),
	Engines:   "disabled_storage_engines",
	Restrict:  disableEngines,
	Allow:     enableEngine,
	NotCopied: "ENGINE NOT IN ('InnoDB', 'BLACKHOLE', 'FEDERATED')",
	Ignore: func(tables [][2]string) []string {
		names := make([]string, len(tables))
		for i, t := range tables {
			names[i] = Identifier(t[0]) + "." + Identifier(t[1])
		}
		return []string{"CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (" + strings.Join(names, ", ") + ")" + forRecovery}
	},
	LocalKeyring: "SELECT 1 FROM performance_schema.keyring_component_status WHERE STATUS_KEY = 'Data_file' UNION" +
		" SELECT 1 FROM performance_schema.global_variables" +
		" WHERE VARIABLE_NAME IN ('keyring_file_data', 'keyring_encrypted_file_data', 'keyring_aws_storage_file')",
	Encrypted: "SELECT NAME AS name FROM information_schema.INNODB_TABLESPACES WHERE ENCRYPTION = 'Y'" +
		" UNION SELECT 'the redo log' FROM DUAL WHERE @@global.innodb_redo_log_encrypt ORDER BY 1",
}

var mariadbReplay = Replay{
	Permissive: slices.Concat(sharedPermissive, []string{
		"--secure-timestamp=NO", "--sql-safe-updates=OFF", "--system-versioning-alter-history=KEEP", "--innodb-read-only-compressed=OFF",
		"--innodb-instant-alter-column-allowed=add_drop_reorder", "--max-session-mem-used=9223372036854775807",
		"--loose-alter-algorithm=DEFAULT", "--loose-slave-max-statement-time=0",
		"--loose-max-tmp-session-space-usage=0", "--loose-max-tmp-total-space-usage=0",
		// Account statements are logged with their passwords.
		"--loose-simple-password-check=OFF", "--loose-cracklib-password-check=OFF", "--loose-password-reuse-check=OFF",
	}),
	Recorded: slices.Concat(sharedRecorded, []string{
		"default_regex_flags", "innodb_compression_default", "max_recursive_iterations", "mhnsw_default_distance", "mhnsw_default_m",
		"mysql56_temporal_format", "old_mode",
	}),
	Engines: "enforce_storage_engine",
	SetEngines: func(value string) string {
		if value == "" {
			return SetGlobal("enforce_storage_engine", "NULL")
		}
		return SetGlobal("enforce_storage_engine", Quote(value))
	},
	Restrict: func(source, other string) string {
		if source == "" {
			return other
		}
		return source
	},
	Allow:        func(string, uint16, string) string { return "" },
	NotCopied:    "ENGINE = 'MEMORY'",
	AnyEncrypted: "SELECT 1 FROM information_schema.INNODB_TABLESPACES_ENCRYPTION WHERE ENCRYPTION_SCHEME > 0 LIMIT 1",
	Ignore: func(tables [][2]string) []string {
		names := make([]string, len(tables))
		for i, t := range tables {
			names[i] = t[0] + "." + t[1]
		}
		return []string{"SET SESSION default_master_connection =" + recoveryName, SetGlobal("replicate_ignore_table", Quote(strings.Join(names, ",")))}
	},
}

// engineList reads disabled_storage_engines. The names are in upper case, and aliases are resolved.
func engineList(value string) []string {
	aliases := map[string]string{"HEAP": "MEMORY", "MERGE": "MRG_MYISAM"}
	names := strings.FieldsFunc(strings.ToUpper(value), func(r rune) bool { return r == ',' || r == ' ' })
	for i, name := range names {
		if real, is := aliases[name]; is {
			names[i] = real
		}
	}
	return names
}

func disableEngines(source, other string) string {
	disabled := engineList(source)
	for _, name := range engineList(other) {
		if slices.Contains([]string{"MYISAM", "MEMORY", "ARCHIVE", "CSV"}, name) && !slices.Contains(disabled, name) {
			disabled, source = append(disabled, name), source+","+name
		}
	}
	return strings.TrimPrefix(source, ",")
}

// enableEngine removes the first disabled engine that the message names. The statement, which may name others, follows it.
func enableEngine(value string, number uint16, message string) string {
	disabled := engineList(value)
	for word := range strings.FieldsSeq(strings.ToUpper(message)) {
		if number == errno.DisabledEngine && slices.Contains(disabled, word) {
			return strings.Join(slices.DeleteFunc(disabled, func(name string) bool { return name == word }), ",")
		}
	}
	return value
}
