package flavor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
)

const mysqlReadGlobals = "SELECT @@global.gtid_owned AS owned, " + mysqlGlobals

const mysqlGlobals = `@@global.server_uuid AS uuid, @@global.read_only AS ro, @@global.super_read_only AS sro, @@global.offline_mode AS offline,
 @@global.gtid_executed AS executed, @@global.gtid_purged AS purged`

// mysqlReadFacts reads the executed set before the received set, so that a transaction that is applied in between is
// in at least one of them. For the same reason, it reads the owned set first.
const mysqlReadFacts = mysqlReadGlobals + `;
SELECT SERVICE_STATE AS state, RECEIVED_TRANSACTION_SET AS received, COUNT_RECEIVED_HEARTBEATS AS beats,
 LAST_QUEUED_TRANSACTION AS queued, QUEUEING_TRANSACTION <> '' AS queueing,
 LEAST(
  COALESCE(TIMESTAMPDIFF(MICROSECOND, NULLIF(LAST_HEARTBEAT_TIMESTAMP, 0), NOW(6)), ` + Never + `),
  COALESCE(TIMESTAMPDIFF(MICROSECOND, NULLIF(LAST_QUEUED_TRANSACTION_END_QUEUE_TIMESTAMP, 0), NOW(6)), ` + Never + `),
  COALESCE(TIMESTAMPDIFF(MICROSECOND, NULLIF(QUEUEING_TRANSACTION_START_QUEUE_TIMESTAMP, 0), NOW(6)), ` + Never + `)) AS age
 FROM performance_schema.replication_connection_status WHERE CHANNEL_NAME = '';
` + ShowReplicaStatus

var mysqlFacts = FactsSQL{
	Version:        "SELECT VERSION()",
	ServerUUID:     "SELECT @@global.server_uuid",
	Read:           mysqlReadFacts,
	Globals:        mysqlReadGlobals,
	SemiSyncStatus: `SHOW GLOBAL STATUS WHERE Variable_name LIKE 'Rpl\_semi\_sync\_%'`,
	Executed:       "SELECT @@global.gtid_executed",
}

// allRows overrides a user's sql_select_limit.
const allRows = " LIMIT 100000"

var mysqlVariables = VariablesSQL{
	Select: selectVariables,
	Show: func(names ...string) string {
		return "SHOW GLOBAL VARIABLES WHERE Variable_name IN (" + quoteAll(names, ", ") + ")"
	},
	Status: func(names ...string) string {
		return "SHOW GLOBAL STATUS WHERE Variable_name IN (" + quoteAll(names, ",") + ")"
	},
	SQLMode:        "SELECT @@session.sql_mode",
	BinlogSettings: "SELECT @@GLOBAL.binlog_expire_logs_seconds, @@GLOBAL.max_binlog_size",
	All:            "SELECT VARIABLE_NAME, IFNULL(VARIABLE_VALUE, '') FROM performance_schema.global_variables" + allRows,
	SetBy:          "SELECT VARIABLE_NAME, IFNULL(SET_USER, '') FROM performance_schema.variables_info WHERE VARIABLE_SOURCE = 'DYNAMIC'" + allRows,
	Persisted:      "SELECT VARIABLE_NAME, IFNULL(VARIABLE_VALUE, '') FROM performance_schema.persisted_variables" + allRows,
	Plugins:        "SELECT PLUGIN_LIBRARY, '' FROM information_schema.PLUGINS WHERE PLUGIN_LIBRARY IS NOT NULL AND PLUGIN_STATUS = 'ACTIVE'" + allRows,
	Components:     "SELECT component_urn, '' FROM mysql.component" + allRows,
}

func selectVariables(names, switches []string) string {
	rows := make([]string, len(names))
	for i, name := range names {
		value := "CAST(@@global." + name + " AS CHAR)"
		if slices.Contains(switches, name) {
			value = "IF(@@global." + name + ", 'ON', 'OFF')"
		}
		rows[i] = "SELECT " + Quote(name) + " AS Variable_name, " + value + " AS Value"
	}
	return strings.Join(rows, " UNION ALL ")
}

func quoteAll(texts []string, separator string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = Quote(text)
	}
	return strings.Join(quoted, separator)
}

var mysqlWrites = WritesSQL{
	Close:         CloseForWrites,
	Open:          OpenForWrites,
	RefuseClients: RefuseClients,
	AdmitClients:  AdmitClients,
	ReadOnly:      "SELECT @@global.read_only, @@global.super_read_only",
	SuperReadOnly: "SELECT @@global.super_read_only",
}

var mysqlReplication = ReplicationSQL{
	Start:         "START REPLICA",
	Stop:          "STOP REPLICA",
	Reset:         "RESET REPLICA",
	ResetAll:      "RESET REPLICA ALL FOR CHANNEL ''",
	ChangeSource:  mysqlChangeSource,
	StartRejected: StartStranger,
	EndDelay:      EndDelay,
	SetDelay: func(seconds int) string {
		return fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_DELAY = %d FOR CHANNEL ''", seconds)
	},
	ShowReplicas: ShowReplicas,
	WorkerError: `SELECT LAST_ERROR_MESSAGE FROM performance_schema.replication_applier_status_by_worker
 WHERE CHANNEL_NAME = '' AND LAST_ERROR_NUMBER <> 0 ORDER BY LAST_ERROR_TIMESTAMP LIMIT 1`,
	ConnectingThreads: `SELECT THREAD_OS_ID FROM performance_schema.threads
 WHERE NAME = 'thread/sql/replica_io' AND LOWER(PROCESSLIST_STATE) LIKE '%connecting%' AND THREAD_OS_ID IS NOT NULL`,
	ApplierInTransaction: `SELECT t.PROCESSLIST_ID
 FROM performance_schema.replication_applier_status_by_coordinator c JOIN performance_schema.threads t USING (THREAD_ID)
 WHERE c.CHANNEL_NAME = '' AND c.PROCESSING_TRANSACTION <> ''`,
	// A replica requests semi-sync by a user variable with the new name, the old name, or both.
	Acknowledgers: `SELECT STRAIGHT_JOIN t.PROCESSLIST_USER, t.PROCESSLIST_HOST
 FROM performance_schema.threads t JOIN performance_schema.user_variables_by_thread v ON v.THREAD_ID = t.THREAD_ID
 WHERE t.PROCESSLIST_COMMAND LIKE 'Binlog Dump%' AND v.VARIABLE_NAME IN ('rpl_semi_sync_replica', 'rpl_semi_sync_slave') AND v.VARIABLE_VALUE = '1'
 GROUP BY t.THREAD_ID, t.PROCESSLIST_USER, t.PROCESSLIST_HOST`,
	Purge:     func(before string) string { return "PURGE BINARY LOGS TO " + Quote(before) },
	ReloadTLS: ReloadTLS,
	Columns: ReplicaColumns{
		Channel:       "Channel_Name",
		SourceHost:    "Source_Host",
		SourceUUID:    "Source_UUID",
		IORunning:     "Replica_IO_Running",
		IOErrno:       "Last_IO_Errno",
		IOError:       "Last_IO_Error",
		SQLRunning:    "Replica_SQL_Running",
		SQLErrno:      "Last_SQL_Errno",
		SQLError:      "Last_SQL_Error",
		Delay:         "SQL_Delay",
		SecondsBehind: "Seconds_Behind_Source",
		ReplicaHost:   "Host",
	},
}

var mysqlRelayLog = RelayLogSQL{
	UseGTIDs: "CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION = 1",
	Reset:    "RESET REPLICA",
	// EE_FILENOTFOUND, ER_CONNECTION_METADATA, ER_RELAY_LOG_FAIL, ER_RELAY_LOG_INIT, ER_REPLICA_AM_INIT_REPOSITORY, and the
	// applier's: it cannot open the relay log, cannot read an event, or cannot be initialized.
	Unusable: []uint16{
		errno.OpenFile, errno.ConnectionMetadata, errno.RelayLogPurge, errno.RelayLogInit, errno.ApplierMetadata,
		errno.ReplicaFatal, errno.ApplierReading, errno.NoApplier,
	},
}

func mysqlChangeSource(to Source, reposition bool) string {
	options := []string{
		"SOURCE_HOST = " + Quote(to.Host),
		fmt.Sprintf("SOURCE_PORT = %d", to.Port),
		"SOURCE_USER = " + Quote(to.User),
		"SOURCE_PASSWORD = " + Quote(to.Password),
		"SOURCE_SSL = 1",
		"SOURCE_SSL_CA = " + Quote(to.CA),
		"SOURCE_SSL_CERT = " + Quote(to.Cert),
		"SOURCE_SSL_KEY = " + Quote(to.Key),
		"SOURCE_SSL_VERIFY_SERVER_CERT = 1",
		"SOURCE_CONNECT_RETRY = 1",
		fmt.Sprintf("SOURCE_RETRY_COUNT = %d", reconnectAttempts),
		fmt.Sprintf("SOURCE_HEARTBEAT_PERIOD = %g", HeartbeatPeriod.Seconds()),
	}
	if reposition {
		options = append(options, "SOURCE_AUTO_POSITION = 1")
	}
	return "CHANGE REPLICATION SOURCE TO " + strings.Join(options, ", ")
}

func mysqlKill(id uint64) string { return "KILL " + strconv.FormatUint(id, 10) }

var mysqlSessions = SessionsSQL{
	Connected:      "SHOW GLOBAL STATUS LIKE 'Threads_connected'",
	MaxConnections: "SELECT @@global.max_connections",

	ID:          "SELECT CONNECTION_ID()",
	IDAndServer: "SELECT CONNECTION_ID(), @@global.server_id",
	List:        "SHOW PROCESSLIST",
	Kill:        mysqlKill, KillSoftly: mysqlKill,
	ServerUsers: []string{"system user", "event_scheduler", "unauthenticated user"},
	ApplierUser: "system user",
	SetVariable: setUserVariable, ReplicaVariable: mysqlReplicaVariable,
	// 1290 is also the error for what other options forbid.
	RefusedWriters: `SELECT DISTINCT t.PROCESSLIST_ID
 FROM performance_schema.events_statements_history h JOIN performance_schema.threads t USING (THREAD_ID)
 WHERE h.MYSQL_ERRNO = 1290 AND h.MESSAGE_TEXT LIKE '%read-only%' AND t.CONNECTION_TYPE IN ('TCP/IP', 'SSL/TLS')`,
	BriefLocks: "SET SESSION lock_wait_timeout = 1, innodb_lock_wait_timeout = 1",
	// In a replication group, the other levels hold or refuse statements while a member catches up.
	Variables: map[string]string{"group_replication_consistency": "'EVENTUAL'"},
}

var mysqlHeartbeat = HeartbeatSQL{
	CreateDatabase: CreateHeartbeatDatabase,
	CreateTable:    CreateHeartbeatTable,
	Probe:          TryHeartbeatTable,
	AddGeneration:  AddHeartbeatGeneration,
	Read:           ReadHeartbeats,
	Clear:          "DELETE FROM heartbeat.heartbeat",
	Write:          Stamp,
	Session:        HeartbeatSession,
	Number:         NumberStamp,
	Automatic:      NumberAutomatically,
	Commit:         "COMMIT",
	Rollback:       Rollback,
}

var mysqlEvents = EventsSQL{
	List:           ReadEvents,
	FindRecord:     FindDisabledEvents,
	ReadRecord:     ReadDisabledEvents,
	CreateTable:    CreateDisabledEventsTable,
	WriteRecord:    WriteDisabledEvents,
	Read:           ReadEvent,
	Enable:         EnableEvent,
	Session:        EventSession,
	InCharacterSet: InCharacterSet,
}

var mysqlClone = CloneSQL{
	Variables: func(donor Source) []Setting {
		return []Setting{
			{"clone_valid_donor_list", donor.Host + ":" + strconv.Itoa(int(donor.Port))},
			{"clone_ssl_ca", donor.CA},
			{"clone_ssl_cert", donor.Cert},
			{"clone_ssl_key", donor.Key},
		}
	},
	Start: func(donor Source) string {
		return fmt.Sprintf("CLONE INSTANCE FROM %s@%s:%d IDENTIFIED BY %s REQUIRE SSL",
			Quote(donor.User), Quote(donor.Host), donor.Port, Quote(donor.Password))
	},
	Charsets: "SELECT @@global.collation_server, @@global.character_set_filesystem",
	Status:   "SELECT STATE, ERROR_NO, ERROR_MESSAGE FROM performance_schema.clone_status",
	Progress: `SELECT COUNT(*), COALESCE(SUM(GREATEST(ESTIMATE, DATA)), 0), COALESCE(SUM(DATA), 0)
 FROM performance_schema.clone_progress WHERE STAGE LIKE '%COPY'`,
	CopyingPages: "SELECT COUNT(*) FROM performance_schema.clone_progress WHERE STAGE = 'PAGE COPY' AND STATE = 'In Progress'",
	Dropped:      "SELECT COUNT(*) FROM performance_schema.clone_progress WHERE STAGE = 'DROP DATA' AND STATE <> 'Not Started'",
}

var mysqlMetrics = MetricsSQL{
	CustomLimits:   "SET autocommit = 1, max_execution_time = 6000, sql_select_limit = 1001",
	CustomReadOnly: "SET SESSION TRANSACTION READ ONLY",

	Ping:      "SELECT 1",
	Status:    "SHOW GLOBAL STATUS",
	Variables: "SHOW GLOBAL VARIABLES",
	Replica:   ShowReplicaStatus,
	Binlogs:   "SHOW BINARY LOGS",
	InnoDB:    "SELECT name, subsystem, type, count FROM information_schema.innodb_metrics WHERE status = 'enabled'",
	// The session's time zone is UTC, like the stored times.
	Heartbeat: "SELECT server_id, UNIX_TIMESTAMP(NOW(6)), UNIX_TIMESTAMP(ts) FROM heartbeat.heartbeat",
	Isolation: "transaction_isolation",
}
