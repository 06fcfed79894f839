package flavor

import "slices"

var mariadbOptions = Options{
	Startup: []Setting{
		// Only accounts with CONNECTION ADMIN can log in. The variable cannot be changed at run time if it starts as 0.
		{"max_user_connections", "-1"},
		{"read_only", "ON"},
		{"skip_slave_start", "ON"},
		// Without it, a former primary silently skips its own transactions that it lost and receives back.
		{"rpl_semi_sync_slave_enabled", "ON"},
		// The scheduler ignores read_only, so the instance manager runs it on the writable primary only.
		{"event_scheduler", "OFF"},
	},
	GTID: []Setting{{"gtid_strict_mode", "ON"}, {"gtid_domain_id", "0"}},
	Replica: []Setting{
		{"relay_log_recovery", "OFF"}, {"relay_log_purge", "ON"}, {"master_retry_count", "4294967295"},
		// A stopping semi-sync receiver connects to its source once more. The default waits 5 s for a lost one.
		{"rpl_semi_sync_slave_kill_conn_timeout", "1"},
	},
	// MariaDB has no value that disables file access. No file can be below this path.
	Files:             []Setting{{"secure_file_priv", "/dev/null"}},
	LogReplicaUpdates: "log_slave_updates",
	NetTimeout:        "slave_net_timeout",
	Defaults: []Setting{
		// MariaDB would otherwise accept an abbreviated option name, which the checks of values do not recognize.
		{"getopt_prefix_matching", "OFF"},
		// The server's defaults are 0 and, before 11.6, latin1.
		{"sync_binlog", "1"},
		{"character_set_server", "utf8mb4"},
		// Other engines do not recover together with the binary log. After a restart, a MEMORY table is empty and the
		// server logs a transaction of its own.
		{"enforce_storage_engine", "InnoDB"},
		// The instance manager sets passwords by their hash, which a validation plugin would otherwise refuse.
		{"strict_password_validation", "OFF"},
		// The instance manager scans the relay log files after a restart.
		{"max_relay_log_size", "64M"},
		// Statement history is how the instance manager finds stale client sessions that write to a replica.
		{"performance_schema", "ON"},
		{"performance_schema_consumer_events_statements_current", "ON"},
		{"performance_schema_consumer_events_statements_history", "ON"},
		// From 11.4 on, binary logs would otherwise never expire on a server without replicas.
		{"loose_slave_connections_needed_for_purge", "0"},
	},
	Managed:       slices.Concat(mariadbManaged, sharedManaged()),
	OwnValues:     mariadbOwnValues,
	RoleVariables: []string{"read_only", "max_user_connections", "event_scheduler"},
	Sections:      []string{"mysqld", "mysqld-*", "server", "mariadb", "mariadb-1*", "mariadbd", "mariadbd-1*", "client-server", "galera"},
	// About 200 MiB for the server with performance_schema, and the rest for its Aria cache and for mariadb-backup.
	BaseMemory: 384 << 20,
}

const (
	noGalera    = "Galera is not supported: the operator manages replication"
	readsBinlog = "the instance manager reads binary and relay log files, and cannot read this format"
)

// mariadbManaged lists what a user may not set on MariaDB, besides sharedManaged.
var mariadbManaged = []ManagedOption{
	{Name: "wsrep*", Reason: noGalera, Remedy: leaveOut},
	{Name: "binlog_storage_engine", Reason: readsBinlog, Remedy: leaveOut},
	{Name: "binlog_directory", Reason: where, Remedy: "remove it and use spec.binlogStorage"},
	{Name: "encrypt_binlog", Reason: readsBinlog, Remedy: "remove it and use an encrypted storage class", Harmless: off},
	{Name: "log_bin_compress", Reason: readsBinlog, Remedy: leaveOut, Harmless: off},
	{Name: "binlog_alter_two_phase", Reason: "a failover between the two phases would leave the ALTER unfinished", Remedy: leaveOut, Harmless: off},
	{Name: "flashback", Reason: "it overrides the binary log format", Remedy: "remove it and use spec.mysql.binlogFormat"},
	{Name: "expire_logs_days", Reason: "the operator sets the same expiry in seconds", Remedy: "use binlog_expire_logs_seconds"},
	{Name: "gtid_domain_id", Reason: "failover compares positions in domain 0", Remedy: leaveOut},
	{Name: "gtid_strict_mode", Reason: sameData, Remedy: leaveOut},
	{Name: "gtid_ignore_duplicates", Reason: sameData, Remedy: leaveOut, Harmless: off},
	{Name: "replica_run_triggers_for_rbr", Reason: sameData, Remedy: leaveOut, Harmless: "NO"},
	{Name: "init_rpl_role", Reason: "it makes crash recovery discard transactions, which the operator allows only when it is safe", Remedy: leaveOut},
	{Name: "max_user_connections", Reason: "the operator uses it to keep clients out of an instance that is not ready", Remedy: "remove it and use ALTER USER ... WITH MAX_USER_CONNECTIONS"},
	{Name: "getopt_prefix_matching", Reason: "the operator checks options by their full names", Remedy: leaveOut, Harmless: off},
	{Name: "event_scheduler", Reason: "the operator runs the event scheduler on the primary only", Remedy: "remove it; to stop an event, use ALTER EVENT ... DISABLE"},
	{Name: "log_basename", Reason: where, Remedy: leaveOut},
	{Name: "aria_log_dir_path", Reason: where, Remedy: leaveOut},
	{Name: "source_info_file", Reason: where, Remedy: leaveOut},
	{Name: "source_retry_count", Reason: "a replica must keep reconnecting to its primary", Remedy: leaveOut},
	{Name: "bootstrap", Reason: startsDiff, Remedy: leaveOut},
}

// sharedManaged is MySQL's list without the options that only MySQL has or needs.
func sharedManaged() []ManagedOption {
	onlyMySQL := []string{"performance_schema", "clone", "persisted_globals_load", "binlog_error_action", "terminology_use_previous"}
	return slices.DeleteFunc(slices.Clone(mysqlManaged), func(o ManagedOption) bool { return slices.Contains(onlyMySQL, o.Name) })
}

var mariadbOwnValues = map[string]string{
	"gtid_strict_mode":                   on,
	"gtid_domain_id":                     "0",
	"log_replica_updates":                on,
	"replica_exec_mode":                  "STRICT",
	"skip_replica_start":                 on,
	"relay_log_recovery":                 off,
	"relay_log_purge":                    on,
	"rpl_semi_sync_master_wait_point":    "AFTER_SYNC",
	"rpl_semi_sync_master_wait_no_slave": on,
	"sync_binlog":                        "1",
	"innodb_flush_log_at_trx_commit":     "1",
	"innodb_force_recovery":              "0",
	"innodb_read_only":                   off,
	"port":                               "3306",
	"report_port":                        "3306",
	"bind_address":                       "*",
}
