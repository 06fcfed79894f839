package flavor

// stopReplicaSeconds is how long STOP REPLICA waits. An applier may take a minute to stop, because it waits for the
// rest of a partly received transaction. The manager retries instead.
const stopReplicaSeconds = "5"

var mysqlOptions = Options{
	Startup: []Setting{
		{"offline_mode", "ON"},
		{"super_read_only", "ON"},
		{"read_only", "ON"},
		{"skip_replica_start", "ON"},
		{"persisted_globals_load", "OFF"},
	},
	GTID: []Setting{{"gtid_mode", "ON"}, {"enforce_gtid_consistency", "ON"}},
	Replica: []Setting{
		{"relay_log_recovery", "OFF"},
		{"relay_log_purge", "ON"},
		{"replica_preserve_commit_order", "ON"},
		{"rpl_stop_replica_timeout", stopReplicaSeconds},
		// A former primary that lost the end of its binary log gets its own transactions back from its new source.
		{"replicate_same_server_id", "ON"},
	},
	Network:           []Setting{{"mysqlx", "OFF"}},
	Files:             []Setting{{"secure_file_priv", "NULL"}},
	LogReplicaUpdates: "log_replica_updates",
	NetTimeout:        "replica_net_timeout",
	// Tables of these engines are empty in a clone, or differ between servers by nature: a MEMORY table is empty after a
	// restart, and the server then logs a transaction of its own.
	Defaults:      []Setting{{"disabled_storage_engines", "MyISAM,MRG_MyISAM,ARCHIVE,CSV,MEMORY,BLACKHOLE,FEDERATED"}},
	Managed:       mysqlManaged,
	OwnValues:     mysqlOwnValues,
	RoleVariables: []string{"read_only", "super_read_only", "offline_mode"},
	// Some builds read the section of the NDB engine, and each version reads its own, such as mysqld-8.4.
	Sections: []string{"mysqld", "mysqld-*", "server", "mysql_cluster"},
	// 480 MiB were measured with the performance schema on.
	BaseMemory: 512 << 20,
	Lean: []Setting{
		// The default is 64 MiB from 8.4.
		{"innodb_log_buffer_size", "8M"},
		// A replica queues 128 MiB of events by default. A larger event is still applied, once the workers are idle.
		{"replica_pending_jobs_size_max", "16M"},
		// These tables take 40 MiB at the start, although their consumers are off.
		{"performance_schema_events_statements_history_long_size", "1000"},
		{"performance_schema_events_transactions_history_long_size", "1000"},
		{"performance_schema_events_stages_history_long_size", "1000"},
		{"performance_schema_events_waits_history_long_size", "1000"},
	},
	PoolInstances: true,
	Components:    true,
}

const (
	leaveOut        = "remove it"
	useStatus       = "remove it; to change the primary, run kubectl cnmsql promote"
	useCertificates = "remove it and provide your own certificates in spec.certificates"
	useSemiSync     = "use spec.mysql.semiSync and minSyncReplicas"
	usePlugins      = "remove it and list the libraries in spec.mysql.plugins, which every instance loads"
	decidesPrimary  = "the operator decides which instance accepts writes"
	identityOf      = "it identifies the instance in replication, so the operator sets it"
	sameData        = "replicas could silently diverge from the primary"
	positions       = "replication and failover rely on GTIDs in every binary log"
	received        = "the operator manages the relay log so that acknowledged transactions are not lost"
	where           = "the operator manages the paths on the instance's volumes"
	startsDiff      = "it changes how mysqld starts, which the operator manages"
	reachable       = "the Services and the instance manager rely on it"
	certificates    = "certificates are issued and rotated by the operator"
	plugins         = "the list of plugins to load is managed, and a second list could replace it"
)

// mysqlManaged lists what a user may not set. It is one list for all versions: an option that a version does not know would
// keep it from starting anyway.
var mysqlManaged = []ManagedOption{
	{Name: "server_id", Reason: identityOf, Remedy: leaveOut},
	{Name: "server_id_bits", Reason: identityOf, Remedy: leaveOut},
	{Name: "server_uuid", Reason: identityOf, Remedy: leaveOut},
	{Name: "report_*", Reason: identityOf, Remedy: leaveOut},

	{Name: "gtid_mode", Reason: positions, Remedy: leaveOut},
	{Name: "enforce_gtid_consistency", Reason: positions, Remedy: leaveOut},
	{Name: "log_bin", Reason: positions, Remedy: leaveOut},
	{Name: "log_bin_index", Reason: positions, Remedy: leaveOut},
	{Name: "log_replica_updates", Reason: positions, Remedy: leaveOut},
	{Name: "binlog_error_action", Reason: "mysqld must stop after a binary log error, or its later commits would not replicate", Remedy: leaveOut, Harmless: "ABORT_SERVER"},
	{Name: "binlog_format", Reason: "it has its own field in the spec", Remedy: "remove it and use spec.mysql.binlogFormat"},
	{Name: "replica_preserve_commit_order", Reason: "replicas must commit in the primary's order", Remedy: leaveOut},
	{Name: "replica_parallel_type", Reason: "replicas must commit in the primary's order", Remedy: leaveOut},
	{Name: "rpl_stop_replica_timeout", Reason: "the operator sets it so that STOP REPLICA cannot delay a failover", Remedy: leaveOut},
	{Name: "binlog_do_db", Reason: sameData, Remedy: leaveOut},
	{Name: "binlog_ignore_db", Reason: sameData, Remedy: leaveOut},
	{Name: "replicate_*", Reason: sameData, Remedy: leaveOut},
	{Name: "replica_skip_errors", Reason: sameData, Remedy: leaveOut},
	{Name: "replica_exec_mode", Reason: sameData, Remedy: leaveOut},
	{Name: "init_replica", Reason: sameData, Remedy: leaveOut},
	{Name: "init_file", Reason: "its statements would also run on replicas", Remedy: "remove it and run them once on the primary, or use spec.bootstrap.initdb.postInitSQL in a new Cluster"},

	{Name: "read_only", Reason: decidesPrimary, Remedy: useStatus},
	{Name: "super_read_only", Reason: decidesPrimary, Remedy: useStatus},
	{Name: "innodb_read_only", Reason: decidesPrimary, Remedy: useStatus},
	{Name: "transaction_read_only", Reason: "it blocks all writes, including the instance manager's", Remedy: leaveOut, Harmless: "OFF,FALSE,0"},
	{Name: "offline_mode", Reason: decidesPrimary, Remedy: useStatus},
	{Name: "skip_replica_start", Reason: "the instance manager starts replication when it is safe", Remedy: leaveOut},
	{Name: "persisted_globals_load", Reason: "persisted variables could make a restarted instance writable", Remedy: "remove it and use spec.mysql.parameters instead of SET PERSIST"},
	{Name: "group_replication*", Reason: "the Cluster does not use Group Replication", Remedy: "remove it, or create a Cluster with spec.replication.mode groupReplication"},

	{Name: "relay_log*", Reason: received, Remedy: leaveOut},
	{Name: "rpl_semi_sync_*", Reason: "semi-synchronous replication is managed", Remedy: useSemiSync},
	{Name: "rpl_semi_sync", Reason: "semi-synchronous replication is managed", Remedy: useSemiSync},
	{Name: "sync_binlog", Reason: "with semi-sync an acknowledged commit must be on disk", Remedy: "remove it or set it to 1", SemiSync: true},
	{Name: "innodb_flush_log_at_trx_commit", Reason: "with semi-sync an acknowledged commit must be on disk", Remedy: "remove it or set it to 1", SemiSync: true},
	{Name: "innodb_force_recovery", Reason: "it hides corruption and would apply to all instances", Remedy: "remove it and re-clone the damaged instance with kubectl cnmsql reinit"},
	{Name: "tc_heuristic_recover", Reason: "it would commit or roll back prepared transactions on all instances", Remedy: "remove it; resolve prepared transactions with XA RECOVER on the primary, or re-clone a replica with kubectl cnmsql reinit"},

	{Name: "datadir", Reason: where, Remedy: leaveOut},
	{Name: "basedir", Reason: where, Remedy: leaveOut},
	{Name: "tmpdir", Reason: where, Remedy: leaveOut},
	{Name: "replica_load_tmpdir", Reason: where, Remedy: leaveOut},
	{Name: "pid_file", Reason: where, Remedy: leaveOut},
	{Name: "log_error", Reason: "the error log goes to the Pod's log", Remedy: leaveOut},
	{Name: "secure_file_priv", Reason: "the server must not read or write files for its clients", Remedy: leaveOut},
	{Name: "plugin_dir", Reason: where, Remedy: leaveOut},
	{Name: "innodb_data_home_dir", Reason: where, Remedy: leaveOut},
	{Name: "innodb_log_group_home_dir", Reason: where, Remedy: leaveOut},
	{Name: "innodb_undo_directory", Reason: where, Remedy: leaveOut},
	{Name: "innodb_doublewrite_dir", Reason: where, Remedy: leaveOut},
	{Name: "innodb_temp_tablespaces_dir", Reason: where, Remedy: leaveOut},
	{Name: "innodb_directories", Reason: "data outside the data directory is not cloned to new instances", Remedy: leaveOut},
	{Name: "chroot", Reason: where, Remedy: leaveOut},
	{Name: "user", Reason: "the Pod's security context sets the user", Remedy: "use spec.podSecurityContext"},

	{Name: "port", Reason: reachable, Remedy: leaveOut},
	{Name: "bind_address", Reason: reachable, Remedy: leaveOut},
	{Name: "socket", Reason: reachable, Remedy: leaveOut},
	{Name: "networking", Reason: reachable, Remedy: leaveOut},
	{Name: "skip_networking", Reason: reachable, Remedy: leaveOut},
	{Name: "grant_tables", Reason: "anyone could log in without a password", Remedy: leaveOut},
	{Name: "skip_grant_tables", Reason: "anyone could log in without a password", Remedy: leaveOut},
	{Name: "mysqlx*", Reason: "the operator does not manage X Protocol connections", Remedy: leaveOut},

	{Name: "ssl", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_ca", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_capath", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_cert", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_key", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_crl", Reason: certificates, Remedy: useCertificates},
	{Name: "ssl_crlpath", Reason: certificates, Remedy: useCertificates},

	{Name: "plugin_load", Reason: plugins, Remedy: usePlugins},
	{Name: "plugin_load_add", Reason: plugins, Remedy: usePlugins},
	{Name: "clone", Reason: "the operator needs the clone plugin to create replicas", Remedy: leaveOut},
	{Name: "performance_schema", Reason: "the operator needs it to monitor clones and replication", Remedy: "remove it; to save memory set the performance_schema_* sizes"},
	{Name: "innodb", Reason: "the operator relies on InnoDB", Remedy: leaveOut},
	{Name: "terminology_use_previous", Reason: "the instance manager relies on the source and replica terminology", Remedy: leaveOut},

	{Name: "initialize", Reason: startsDiff, Remedy: leaveOut},
	{Name: "initialize_insecure", Reason: startsDiff, Remedy: leaveOut},
	{Name: "validate_config", Reason: startsDiff, Remedy: leaveOut},
	{Name: "help", Reason: startsDiff, Remedy: leaveOut},
	{Name: "version", Reason: startsDiff, Remedy: leaveOut},
	{Name: "daemonize", Reason: startsDiff, Remedy: leaveOut},
	{Name: "gdb", Reason: startsDiff, Remedy: leaveOut},
	{Name: "no_defaults", Reason: startsDiff, Remedy: leaveOut},
	{Name: "print_defaults", Reason: startsDiff, Remedy: leaveOut},
	{Name: "defaults_*", Reason: startsDiff, Remedy: leaveOut},
}

const (
	on  = "ON,TRUE,1"
	off = "OFF,FALSE,0"
)

// mysqlOwnValues omits options that change with the role, such as read_only, or that differ between instances.
var mysqlOwnValues = map[string]string{
	"gtid_mode":                            "ON",
	"enforce_gtid_consistency":             on,
	"log_replica_updates":                  on,
	"replica_preserve_commit_order":        on,
	"replica_parallel_type":                "LOGICAL_CLOCK",
	"replica_exec_mode":                    "STRICT",
	"replicate_same_server_id":             on,
	"rpl_stop_replica_timeout":             stopReplicaSeconds,
	"skip_replica_start":                   on,
	"persisted_globals_load":               off,
	"relay_log_recovery":                   off,
	"relay_log_purge":                      on,
	"rpl_semi_sync_source_wait_point":      "AFTER_SYNC",
	"rpl_semi_sync_source_wait_no_replica": on,
	"sync_binlog":                          "1",
	"innodb_flush_log_at_trx_commit":       "1",
	"innodb_force_recovery":                "0",
	"innodb_read_only":                     off,
	"port":                                 "3306",
	"report_port":                          "3306",
	"bind_address":                         "*",
	"mysqlx":                               off,
	"secure_file_priv":                     "NULL",
	"performance_schema":                   on,
}
