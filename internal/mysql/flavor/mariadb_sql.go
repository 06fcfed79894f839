package flavor

import (
	"fmt"
	"strings"
)

// mariadbReadFacts reads the executed position before the received one, like mysqlReadFacts. It never reads
// gtid_current_pos, which omits what the binary log has of other servers.
const mariadbReadFacts = `SELECT @@global.server_id AS uuid, @@global.read_only AS ro, @@global.max_user_connections < 0 AS offline,
 @@global.gtid_binlog_pos AS logged, @@global.gtid_slave_pos AS applied;
SHOW ALL SLAVES STATUS`

// mariadbStatus uses LIKE where it can. With WHERE, the server computes every variable, and the Acl counters need the
// grant lock. CREATE USER holds that while it waits for a semi-sync acknowledgement, and KILL does not end the query.
func mariadbStatus(names ...string) string {
	if len(names) == 1 {
		return "SHOW GLOBAL STATUS LIKE " + Quote(names[0])
	}
	return mysqlVariables.Status(names...)
}

// readOnlyAdmin is the bit of READ ONLY ADMIN in mysql.global_priv. SUPER does not imply it in a supported version.
const readOnlyAdmin = "8589934592"

var mariadbFacts = FactsSQL{
	Version:        mysqlFacts.Version,
	ServerUUID:     "SELECT @@global.server_id",
	Read:           mariadbReadFacts,
	SemiSyncStatus: `SHOW GLOBAL STATUS LIKE 'Rpl\_semi\_sync\_%'`,
	Executed:       "SELECT @@global.gtid_binlog_pos",
	Positions: &PositionSQL{
		Read:          "SELECT @@global.gtid_binlog_pos, @@global.gtid_slave_pos",
		SetApplied:    func(position string) string { return "SET GLOBAL gtid_slave_pos = " + Quote(position) },
		ForgetApplied: "SET GLOBAL gtid_slave_pos = @@global.gtid_binlog_pos",
		AcceptOwn:     "SET GLOBAL rpl_semi_sync_slave_enabled = ON",
		BinaryLogs:    "SHOW BINARY LOGS",
		Before:        func(file string) string { return "SELECT BINLOG_GTID_POS(" + Quote(file) + ", 4)" },
		Received:      "Gtid_IO_Pos", SourceFile: "Master_Log_File", SourceOffset: "Read_Master_Log_Pos", Heartbeats: "Slave_received_heartbeats",
		Forked: []string{"not in the master's binlog", "is missing the GTID"},
		Purged: []string{"Could not find GTID state requested by slave"},
		// A role is a row of global_priv without a host. Roles that no account can activate are left out.
		ReadOnlyAdmins: `WITH RECURSIVE holder AS (
 SELECT User, Host FROM mysql.global_priv WHERE CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) & ` + readOnlyAdmin + `
 UNION SELECT m.User, m.Host FROM mysql.roles_mapping m JOIN holder h ON m.Role = h.User AND h.Host = '')
 SELECT IF(Host = '', User, CONCAT(User, '@', Host)) AS account FROM holder
 WHERE (Host <> '' OR User = 'PUBLIC') AND CONCAT(User, '@', Host) <> CURRENT_USER() ORDER BY account LIMIT 20`,
	},
}

// noRows is a list of two columns that MariaDB does not have.
const noRows = "SELECT '', '' LIMIT 0"

var mariadbVariables = VariablesSQL{
	Select:         selectVariables,
	Show:           mysqlVariables.Show,
	Status:         mariadbStatus,
	SQLMode:        mysqlVariables.SQLMode,
	BinlogSettings: mysqlVariables.BinlogSettings,
	All:            "SELECT LOWER(VARIABLE_NAME), IFNULL(VARIABLE_VALUE, '') FROM information_schema.GLOBAL_VARIABLES" + allRows,
	// MariaDB does not record who set a variable.
	SetBy:      "SELECT LOWER(VARIABLE_NAME), '' FROM information_schema.SYSTEM_VARIABLES WHERE GLOBAL_VALUE_ORIGIN = 'SQL'" + allRows,
	Persisted:  noRows,
	Plugins:    mysqlVariables.Plugins,
	Components: noRows,
}

// MariaDB has no super_read_only: read_only binds every account without READ ONLY ADMIN, and shows as set only once
// the statement has returned. It has no offline_mode either: max_user_connections = -1 refuses every account that has
// neither CONNECTION ADMIN nor a limit of its own. ownLimitCheck refuses the latter.
var mariadbWrites = WritesSQL{
	Close:         "SET GLOBAL read_only = ON",
	Open:          "SET GLOBAL read_only = OFF",
	RefuseClients: setUserConnections("-1", withOwnLimitCheck),
	AdmitClients:  setUserConnections("0", withoutOwnLimitCheck),
	LimitLogins:   "IF @@global.max_user_connections = 0 THEN " + setUserConnections("1", withOwnLimitCheck) + "; END IF",
	UnlimitLogins: "IF @@global.max_user_connections = 1 THEN " + setUserConnections("0", withoutOwnLimitCheck) + "; END IF",
	LoginCheck:    ownLimitCheck,
	ReadOnly:      "SELECT @@global.read_only, " + mariadbReadOnly,
	SuperReadOnly: "SELECT " + mariadbReadOnly,
}

// ownLimitCheck precedes the user's init_connect while logins are refused or limited. It fails for an account with its own
// MAX_USER_CONNECTIONS, unless that is an internal one. The server skips init_connect for CONNECTION ADMIN.
const ownLimitCheck = "IF @@session.max_user_connections NOT IN (@@global.max_user_connections, " + InternalMaxConnections + ")" +
	" THEN SIGNAL SQLSTATE '08004' SET MESSAGE_TEXT = 'this instance does not accept clients now'; END IF;"

var (
	withoutOwnLimitCheck = "REPLACE(@@global.init_connect, " + Quote(ownLimitCheck) + ", '')"
	withOwnLimitCheck    = "CONCAT(" + Quote(ownLimitCheck) + ", " + withoutOwnLimitCheck + ")"
)

func setUserConnections(limit, initConnect string) string {
	return "SET GLOBAL max_user_connections = " + limit + ", GLOBAL init_connect = " + initConnect
}

// mariadbReadOnly is 0 or 1, also where read_only has further levels.
const mariadbReadOnly = "CAST(@@global.read_only AS CHAR) NOT IN ('0', 'OFF')"

var mariadbReplication = ReplicationSQL{
	Start:        "START SLAVE",
	Stop:         "STOP SLAVE",
	Reset:        "RESET SLAVE",
	ResetAll:     "RESET SLAVE ALL",
	SetDelay:     func(seconds int) string { return fmt.Sprintf("CHANGE MASTER TO MASTER_DELAY = %d", seconds) },
	ChangeSource: mariadbChangeSource,
	ShowReplicas: "SHOW SLAVE HOSTS",
	// A semi-sync receiver that stops connects to its source once more, so every receiver is listed.
	ConnectingThreads: `SELECT TID FROM information_schema.PROCESSLIST
 WHERE USER = 'system user' AND COMMAND IN ('Connect', 'Slave_IO')`,
	AckReceiver: &AckReceiver{
		Name:   "Ack_receiver",
		Thread: "SELECT THREAD_OS_ID FROM performance_schema.threads WHERE NAME = 'thread/sql/Ack_receiver' AND THREAD_OS_ID IS NOT NULL",
	},
	Purge: mysqlReplication.Purge,
	// Without LOCAL the statement is logged, and becomes an errant transaction on a replica.
	ReloadTLS: "FLUSH LOCAL SSL",
	Columns: ReplicaColumns{
		Channel:       "Connection_name",
		SourceHost:    "Master_Host",
		SourceUUID:    "Master_Server_Id",
		IORunning:     "Slave_IO_Running",
		IOErrno:       "Last_IO_Errno",
		IOError:       "Last_IO_Error",
		SQLRunning:    "Slave_SQL_Running",
		SQLErrno:      "Last_SQL_Errno",
		SQLError:      "Last_SQL_Error",
		Delay:         "SQL_Delay",
		SecondsBehind: "Seconds_Behind_Master",
		ReplicaHost:   "Host",
	},
}

// mariadbChangeSource always repositions, because the server deletes the relay log either way. It does not use
// MASTER_DEMOTE_TO_SLAVE, which starts from gtid_current_pos: see PositionSQL.SetApplied.
func mariadbChangeSource(to Source, _ bool) string {
	return "CHANGE MASTER TO " + strings.Join([]string{
		"MASTER_HOST = " + Quote(to.Host),
		fmt.Sprintf("MASTER_PORT = %d", to.Port),
		"MASTER_USER = " + Quote(to.User),
		"MASTER_PASSWORD = " + Quote(to.Password),
		"MASTER_SSL = 1",
		"MASTER_SSL_CA = " + Quote(to.CA),
		"MASTER_SSL_CERT = " + Quote(to.Cert),
		"MASTER_SSL_KEY = " + Quote(to.Key),
		"MASTER_SSL_VERIFY_SERVER_CERT = 1",
		"MASTER_CONNECT_RETRY = 1",
		fmt.Sprintf("MASTER_HEARTBEAT_PERIOD = %g", HeartbeatPeriod.Seconds()),
		"MASTER_USE_GTID = slave_pos",
	}, ", ")
}

var mariadbSessions = SessionsSQL{
	Connected:      mysqlSessions.Connected,
	MaxConnections: mysqlSessions.MaxConnections,

	ID:          mysqlSessions.ID,
	IDAndServer: mysqlSessions.IDAndServer,
	List:        mysqlSessions.List,
	Kill:        mysqlSessions.Kill,
	ServerUsers: mysqlSessions.ServerUsers,
	ApplierUser: mysqlSessions.ApplierUser,
	SetVariable: setUserVariable, ReplicaVariable: mariadbReplicaVariable,
	// It finds none unless performance_schema and its consumer events_statements_history are on.
	RefusedWriters: mysqlSessions.RefusedWriters,
	BriefLocks:     mysqlSessions.BriefLocks,
	// MariaDB would write the password of CHANGE MASTER to the general log and the slow query log.
	Variables:    map[string]string{"sql_log_bin": "0", "max_statement_time": "0", "sql_log_off": "1", "slow_query_log": "0"},
	BlockCommits: []string{mysqlSessions.BriefLocks, "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"},
	KillSoftly:   func(id uint64) string { return fmt.Sprintf("KILL SOFT CONNECTION %d", id) },
}
