package reload

import (
	"slices"
	"strings"
)

// The tables cover all flavors and series. A name that a server lacks has no effect.

// otherNames lists the variables that an option sets besides, or instead of, the one of its own name.
var otherNames = map[string][]string{
	"default_time_zone":     {"time_zone"},
	"table_cache":           {"table_open_cache"},
	"transaction_isolation": {"tx_isolation"},
	"transaction_read_only": {"tx_read_only"},
}

// whenUnset is the value of a variable whose option is not set, unless that is the empty string.
var whenUnset = map[string]string{"time_zone": "SYSTEM"}

// restartOnly are variables that SET GLOBAL accepts without the effect that they have at startup. A trailing * matches
// any suffix.
var restartOnly = []string{
	// The replication threads read these when they start.
	"replica_*", "slave_*",
	// Group Replication reads these when it starts.
	"group_replication_message_cache_size", "group_replication_communication_max_message_size", "group_replication_compression_threshold",
	// The TLS context reads these when it is created.
	"ssl_*", "tls_*", "admin_ssl_*", "admin_tls_*",
	// These are also the defaults of the client, connection and database character sets.
	"character_set_*", "collation_*",
	// SET GLOBAL accepts values with which the next start fails.
	"innodb_thread_concurrency",
	// Setting these starts an action.
	"innodb_buffer_pool_dump_now", "innodb_buffer_pool_load_now", "innodb_buffer_pool_load_abort", "innodb_monitor_*",
	"innodb_log_checkpoint_now", "innodb_max_purge_lag_wait", "innodb_truncate_temporary_tablespace_now",
}

// derived maps a variable to those that the server computes from it after it has listed its options. Such a variable
// can change live only if my.cnf sets the others.
var derived = map[string][]string{
	"innodb_io_capacity": {"innodb_io_capacity_max"},
	"table_open_cache":   {"innodb_open_files"},
}

// followConnections are the static options that the server derives from max_connections.
var followConnections = []string{"back_log", "open_files_limit"}

// connectionsThatFit is how many connections the default open_files_limit has room for, whatever max_connections was at
// startup: it allows two files for each cached table, and InnoDB opens at most one.
const connectionsThatFit = 4000

// automatic are the variables that the server computes after it has listed its options, unless they are set to a
// positive number.
var automatic = []string{
	"innodb_io_capacity_max", "innodb_redo_log_capacity", "innodb_buffer_pool_size_auto_min", "innodb_adaptive_hash_index_cells",
	"innodb_log_file_buffering",
	// The listing has a wrong default for these.
	"log_error_verbosity", "optimizer_trace",
}

// volatile are the variables that the server keeps changing by itself.
var volatile = []string{"innodb_thread_sleep_delay"}

// checkedAgainst maps a variable to another that limits it at startup only, unless that one is 0.
var checkedAgainst = map[string]string{"innodb_redo_log_capacity": "innodb_thread_concurrency"}

// upperLimits maps a variable to the one that it may never exceed, not even during one statement.
var upperLimits = map[string]string{
	"innodb_io_capacity":             "innodb_io_capacity_max",
	"innodb_max_dirty_pages_pct_lwm": "innodb_max_dirty_pages_pct",
}

// replicationState are the variables, besides flavor.Options.RoleVariables, that follow the role or the position.
var replicationState = []string{
	"rpl_semi_sync_*", "gtid_executed", "gtid_purged", "gtid_owned", "gtid_binlog_*", "gtid_current_pos", "gtid_slave_pos",
	"group_replication_group_seeds", "group_replication_bootstrap_group",
}

// durability are the variables that the role logic sets to 1 while semi-sync is enabled. It also manages syncRelayLog,
// unless the user sets a value other than 1.
var durability = []string{"sync_binlog", "innodb_flush_log_at_trx_commit"}

// groupSettings are managed options that take effect at run time. They come from spec.replication.groupReplication.
var groupSettings = []string{"group_replication_consistency", "group_replication_exit_state_action", "group_replication_autorejoin_tries"}

const syncRelayLog = "sync_relay_log"

func matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		stem, family := strings.CutSuffix(pattern, "*")
		return name == stem || family && strings.HasPrefix(name, stem)
	})
}
