package activity

import (
	"fmt"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	// maxSessions limits the results that have statement text, and maxRows the others.
	maxSessions = 200
	maxRows     = 10000
)

// queries are the statements that differ between the flavors.
type queries struct {
	timeout, executed, processes, rowWaits string
	// idleWorkers counts the applier workers that have no work, but are in Threads_running.
	idleWorkers string
	// undigested read the totals of the statements that get no digest.
	undigested []string
	// tableLocks has the tables that each thread works on.
	tableLocks string
	// noWait precedes a statement that would otherwise wait for DDL.
	noWait string
}

var queriesOf = map[flavor.Flavor]queries{
	flavor.MySQL: {
		timeout:  "max_execution_time = 2000",
		executed: "@@global.gtid_executed",
		// Unlike the process list, this table takes no global mutex.
		processes: `SELECT processlist_id id, name REGEXP '/(replica|slave)_(sql|worker)$' applier, processlist_user user,
			processlist_host host, processlist_db db, processlist_command command, processlist_time time, processlist_state state,
			processlist_info info FROM performance_schema.threads`,
		// data_locks would name the table, but reading it visits every locked row.
		rowWaits:    "SELECT 'rowWait', requesting_engine_transaction_id, blocking_engine_transaction_id FROM performance_schema.data_lock_waits",
		idleWorkers: "0",
		tableLocks:  "(SELECT * FROM performance_schema.metadata_locks WHERE object_type = 'TABLE' AND lock_type = 'SHARED_WRITE')",
	},
	flavor.MariaDB: {
		timeout:  "max_statement_time = 2",
		executed: "''",
		processes: `SELECT id, command IN ('Slave_SQL', 'Slave_worker') applier, user, host, db, command, time, state, info
			FROM information_schema.processlist`,
		rowWaits:    "SELECT 'rowWait', requesting_trx_id, blocking_trx_id FROM information_schema.innodb_lock_waits",
		idleWorkers: "(SELECT COUNT(*) FROM information_schema.processlist WHERE state = 'Waiting for work from SQL thread')",
		undigested: []string{`SELECT 'digest', 'prepared', '', '', count_star, sum_timer_wait DIV 1000000, sum_rows_examined
			FROM performance_schema.events_statements_summary_global_by_event_name WHERE event_name = 'statement/com/Execute'`},
		// Metadata locks are not instrumented by default. These last only for a statement.
		tableLocks: "performance_schema.table_handles",
		noWait:     "SET STATEMENT lock_wait_timeout = 0 FOR ",
	},
}

// setup overrides the server's defaults. InnoDB reports a transaction's start in the system's time zone.
func (q queries) setup() []string {
	return []string{
		"SET SESSION autocommit = 1, sql_mode = '', time_zone = 'SYSTEM', sql_big_selects = 1, sql_select_limit = 100, " +
			"lock_wait_timeout = 1, wait_timeout = 120, " + q.timeout,
		"SET SESSION TRANSACTION READ ONLY",
	}
}

func (q queries) server() string {
	return "SELECT 'server', FLOOR(@@timestamp * 1000), @@max_connections, " + q.executed + ", " + q.idleWorkers
}

const (
	// With WHERE, MariaDB waits for the grant lock.
	status = "SHOW GLOBAL STATUS LIKE 'Threads_%';\nSHOW GLOBAL STATUS LIKE 'Binlog_commits'"

	transactions = `SELECT 'transaction', trx_id, trx_mysql_thread_id, trx_state = 'LOCK WAIT', TIMESTAMPDIFF(SECOND, trx_started, NOW()),
		trx_rows_locked, trx_rows_modified FROM information_schema.innodb_trx ORDER BY trx_started`

	// instrumentedTransactions has no row counts, and IDs only for transactions in a lock wait. The thread of a writer's
	// lock may be that of its waiter.
	instrumentedTransactions = `SELECT 'transaction', w.id, processlist_id, w.waits, timer_wait DIV 1000000000000
		FROM performance_schema.events_transactions_current JOIN performance_schema.threads USING (thread_id) LEFT JOIN (
		SELECT requesting_thread_id thread_id, requesting_engine_transaction_id id, 1 waits FROM performance_schema.data_lock_waits UNION
		SELECT blocking_thread_id, blocking_engine_transaction_id, 0 FROM performance_schema.data_lock_waits) w USING (thread_id)
		WHERE state = 'ACTIVE' AND processlist_id <> CONNECTION_ID() ORDER BY w.waits DESC`

	// metadataLocks are the locks on the objects that a session waits for.
	metadataLocks = `SELECT 'metadataLock', owner_thread_id, object_type, CONCAT_WS('.', object_schema, object_name), lock_type, lock_status
		FROM performance_schema.metadata_locks WHERE CONCAT_WS('.', object_type, object_schema, object_name) IN (
		SELECT CONCAT_WS('.', object_type, object_schema, object_name) FROM performance_schema.metadata_locks WHERE lock_status = 'PENDING')`
	// lockers last ran a statement whose locks outlast it without a transaction.
	lockers = `SELECT 'locker', thread_id FROM performance_schema.events_statements_current
		WHERE event_name IN ('statement/sql/lock_tables', 'statement/sql/flush', 'statement/sql/backup')`
	threads = "SELECT 'thread', thread_id, processlist_id FROM performance_schema.threads WHERE processlist_id IS NOT NULL"

	waitsForMetadata = "(state LIKE 'Waiting for % lock' OR state IN ('Waiting for table flush', 'User lock'))"
	committing       = "(state LIKE '%semi-sync%' OR state IN ('waiting for handler commit', 'Commit'))"
	queued           = "(applier AND state REGEXP '^Waiting for (preceding|prior|dependent) transaction')"
	// An idle applier can keep the text of its last statement.
	busy = waitsForMetadata + " OR info IS NOT NULL AND command NOT IN ('Sleep', 'Daemon', 'Connect', 'Binlog Dump', 'Binlog Dump GTID') " +
		"AND NOT (applier AND (state LIKE 'Waiting for an event%' OR state LIKE '% has read all relay log%'))"
)

func limited(query string, rows int) string { return query + " LIMIT " + strconv.Itoa(rows) }

func (q queries) sessions(where string) string {
	return fmt.Sprintf(`SELECT 'session', id, applier, user, host, db, command = 'Sleep', time, state, LEFT(info, 1024), %s, %s, %s
		FROM (%s) p WHERE id <> CONNECTION_ID() AND (%s) ORDER BY applier DESC, time DESC`, waitsForMetadata, committing, queued, q.processes, where)
}

func lastStatements(ids []int64) string {
	return limited(`SELECT 'last', processlist_id, LEFT(sql_text, 1024) FROM performance_schema.threads
		JOIN performance_schema.events_statements_current USING (thread_id) WHERE processlist_id `+in(ids), len(ids))
}

// transactionAges reads transactions from the performance schema, which MariaDB does not record them in by default.
func transactionAges(ids []int64) string {
	return limited(`SELECT 'age', processlist_id, timer_wait DIV 1000000000000 FROM performance_schema.threads
		JOIN performance_schema.events_transactions_current USING (thread_id) WHERE state = 'ACTIVE' AND processlist_id `+in(ids), len(ids))
}

// digests reads the totals that changed since a Unix time. With 0 it reads all as a baseline, which needs no text.
func digests(since int64) string {
	text, recent := "''", ""
	if since > 0 {
		text, recent = "LEFT(digest_text, 512)", fmt.Sprintf(" AND UNIX_TIMESTAMP(last_seen) >= %d", since-1)
	}
	return limited(`SELECT 'digest', LEFT(digest, 16), schema_name, `+text+`, count_star, sum_timer_wait DIV 1000000, sum_rows_examined
		FROM performance_schema.events_statements_summary_by_digest WHERE NOT schema_name <=> 'information_schema'`+recent, 10*maxRows)
}

func in(ids []int64) string {
	list := make([]string, len(ids))
	for n, id := range ids {
		list[n] = strconv.FormatInt(id, 10)
	}
	return "IN (" + strings.Join(list, ", ") + ")"
}
