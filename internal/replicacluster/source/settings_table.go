package source

import "cnmsql.co/operator/internal/mysql/flavor"

// effect is what a difference in a setting does.
type effect uint8

const (
	// answers: statements give other results.
	answers effect = iota
	// limits: statements fail or are cut short if the Cluster's value is lower.
	limits
	// stores: the copy or replication computes other values or index entries.
	stores
)

// setting is a global variable that applications depend on.
type setting struct {
	name   string
	effect effect
	// standard returns a Cluster's default, or absent.
	standard func(flavor.Server) string
}

// absent is the default of a setting that a server lacks, or that the operator manages.
const absent = "\x00"

func always(value string) func(flavor.Server) string { return byFlavor(value, value) }

func byFlavor(mysql, mariadb string) func(flavor.Server) string {
	return func(s flavor.Server) string {
		if s.Dialect().IsMariaDB() {
			return mariadb
		}
		return mysql
	}
}

// since takes an unknown version for the newest.
func since(s flavor.Server, major, minor int, then, before string) string {
	if s.Version == (flavor.Version{}) || s.Version.AtLeast(major, minor, 0) {
		return then
	}
	return before
}

// comparedSettings leaves out the time zone and lower_case_table_names, which have their own checks.
var comparedSettings = [...]setting{
	{"sql_mode", answers, byFlavor(
		"ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION",
		"STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION")},
	{"old_mode", answers, byFlavor(absent, "UTF8_IS_UTF8MB3")},
	{"character_set_server", answers, always("utf8mb4")},
	{"collation_server", answers, func(s flavor.Server) string {
		return byFlavor("utf8mb4_0900_ai_ci", since(s, 11, 5, "utf8mb4_uca1400_ai_ci", "utf8mb4_general_ci"))(s)
	}},
	{"transaction_isolation", answers, always("REPEATABLE-READ")},
	{"innodb_snapshot_isolation", answers, func(s flavor.Server) string { return byFlavor(absent, since(s, 11, 6, "ON", "OFF"))(s) }},
	{"autocommit", answers, always("ON")},
	{"completion_type", answers, always("NO_CHAIN")},
	{"init_connect", answers, always("")},
	{"innodb_rollback_on_timeout", answers, always("OFF")},
	{"auto_increment_increment", answers, always("1")},
	{"auto_increment_offset", answers, always("1")},
	{"innodb_autoinc_lock_mode", answers, byFlavor("2", "1")},
	{"explicit_defaults_for_timestamp", answers, always("ON")},
	{"innodb_strict_mode", answers, always("ON")},
	{"sql_generate_invisible_primary_key", answers, byFlavor("OFF", absent)},
	{"sql_require_primary_key", answers, byFlavor("OFF", absent)},
	{"system_versioning_alter_history", answers, byFlavor(absent, "ERROR")},
	{"block_encryption_mode", answers, always("aes-128-ecb")},
	{"max_sort_length", answers, always("1024")},
	{"windowing_use_high_precision", answers, byFlavor("ON", absent)},

	{"event_scheduler", limits, byFlavor("ON", absent)},
	{"local_infile", limits, byFlavor("OFF", "ON")},
	{"max_allowed_packet", limits, byFlavor("67108864", "16777216")},
	{"group_concat_max_len", limits, byFlavor("1024", "1048576")},
	{"max_sp_recursion_depth", limits, always("0")},
	{"cte_max_recursion_depth", limits, byFlavor("1000", absent)},
	{"max_recursive_iterations", limits, byFlavor(absent, "1000")},
	{"innodb_page_size", limits, always("16384")},

	{"div_precision_increment", stores, always("4")},
	{"default_week_format", stores, always("0")},
	{"lc_time_names", stores, always("en_US")},
	{"innodb_ft_min_token_size", stores, always("3")},
	{"innodb_ft_max_token_size", stores, always("84")},
	{"innodb_ft_enable_stopword", stores, always("ON")},
	{"innodb_ft_server_stopword_table", stores, always("")},
	{"ngram_token_size", stores, byFlavor("2", absent)},
}

// removedModes are the SQL modes of MySQL 5.7 that later versions refuse. The server also shows the parts of each.
var removedModes = []string{
	"DB2", "MAXDB", "MSSQL", "MYSQL323", "MYSQL40", "ORACLE", "POSTGRESQL", "NO_FIELD_OPTIONS", "NO_KEY_OPTIONS", "NO_TABLE_OPTIONS", "NO_AUTO_CREATE_USER",
}
