package flavor

import "strings"

// WriterUser returns the account for the instance manager's logged writes on MariaDB. It has the control account's
// password and, unlike that account, cannot write while the server is read-only.
func WriterUser(control string) string { return control + "_writer" }

// MariaDB has no heartbeat table (ADR 18). The database holds the record of disabled events and the last
// acknowledgement request.
var mariadbHeartbeat = HeartbeatSQL{
	CreateDatabase: CreateHeartbeatDatabase,
	// WriterUser's sessions are logged, and it may not set the variable.
	Session: map[string]string{"sql_log_bin": ""},
	AckRequest: &AckRequestSQL{
		NoWait: "SET SESSION lock_wait_timeout = 0, innodb_lock_wait_timeout = 0",
		// Crash recovery can truncate an unacknowledged InnoDB transaction from the binary log, but not DDL.
		Write:       "REPLACE INTO heartbeat.ack_request VALUES (1, UTC_TIMESTAMP(6))",
		CreateTable: "CREATE TABLE IF NOT EXISTS heartbeat.ack_request (id TINYINT PRIMARY KEY, ts DATETIME(6) NOT NULL) ENGINE = InnoDB",
		Connects:    "Slave_connections",
	},
}

// mariadbProcess identifies the running server by its server_id and start time. The server_id alone would not do: a
// re-cloned or restored instance can have that of the server that wrote the record.
const mariadbProcess = "(SELECT CONCAT(@@global.server_id, '-', UNIX_TIMESTAMP() - CAST(VARIABLE_VALUE AS SIGNED))" +
	" FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME = 'UPTIME')"

var mariadbEvents = EventsSQL{
	List:           ReadEvents,
	FindRecord:     FindDisabledEvents,
	ReadRecord:     "SELECT BINARY server_uuid = " + mariadbProcess + ", events FROM heartbeat.disabled_events",
	CreateTable:    CreateDisabledEventsTable,
	WriteRecord:    WriteDisabledEvents,
	Read:           ReadEvent,
	Enable:         mariadbEnableEvent,
	Session:        EventSession,
	InCharacterSet: InCharacterSet,
	Identity:       "SELECT " + mariadbProcess,
	Writer:         WriterUser,
	// Setting the variable opens system tables, even if the value does not change.
	StartScheduler: "IF @@global.event_scheduler = 'OFF' AND CONCAT(@@global.read_only) IN ('0', 'OFF')" +
		" THEN SET GLOBAL event_scheduler = ON; END IF",
	StopScheduler: "IF @@global.event_scheduler = 'ON' THEN SET GLOBAL event_scheduler = OFF; END IF",
}

// mariadbEnableEvent is EnableEvent for a definer that may be a role, which the server lists without a host.
func mariadbEnableEvent(schema, name, definer string) string {
	role, isRole := strings.CutSuffix(definer, "@")
	if !isRole {
		return EnableEvent(schema, name, definer)
	}
	return "ALTER DEFINER = " + Quote(role) + " EVENT " + Identifier(schema) + "." + Identifier(name) + " ENABLE"
}

var mariadbMetrics = MetricsSQL{
	CustomLimits:   "SET autocommit = 1, max_statement_time = 6, sql_select_limit = 1001",
	CustomReadOnly: "SET SESSION TRANSACTION READ ONLY",

	Ping:      "SELECT 1",
	Status:    "SHOW GLOBAL STATUS",
	Variables: "SHOW GLOBAL VARIABLES",
	Replica:   "SHOW REPLICA STATUS",
	Binlogs:   "SHOW BINARY LOGS",
	InnoDB:    "SELECT name, subsystem, type, count FROM information_schema.innodb_metrics WHERE enabled",
	Isolation: "tx_isolation", // 10.11 has no other name for it
}

var mariadbMetricNames = MetricNames{
	Alias:     mariadbMetricAlias,
	Constants: map[string]float64{"rpl_semi_sync_source_wait_for_replica_count": 1},
}

var replicationTerms = strings.NewReplacer("master", "source", "slave", "replica")

func mariadbMetricAlias(name string) string {
	if alias := replicationTerms.Replace(name); alias != name {
		return alias
	}
	return ""
}
