package flavor

// activeSessions lists the sessions that work, and whether their transactions are large: they have changed many rows, or
// some and are in a slow statement. An idle transaction may never commit, and does not delay a step-down. InnoDB shows
// its times in the system's time zone.
const activeSessions = `SELECT p.ID, p.USER, p.COMMAND, IFNULL(p.STATE, ''), IFNULL(LEFT(p.INFO, 1024), ''),
 GREATEST(p.TIME, IFNULL(TIMESTAMPDIFF(SECOND, t.trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')), 0)),
 IFNULL(t.trx_rows_modified >= 10000 OR t.trx_rows_modified > 0 AND t.trx_state <> 'LOCK WAIT' AND p.COMMAND <> 'Sleep' AND p.TIME >= 2, 0)
 FROM information_schema.PROCESSLIST p LEFT JOIN information_schema.INNODB_TRX t ON t.trx_mysql_thread_id = p.ID
 WHERE p.COMMAND <> 'Sleep' OR p.TIME < 5 AND t.trx_rows_modified > 0 LIMIT 100000`

func setUserVariable(name, value string) string { return "SET @" + Quote(name) + " = " + Quote(value) }

func mysqlReplicaVariable(name string) string {
	return `SELECT v.VARIABLE_VALUE FROM performance_schema.user_variables_by_thread v JOIN performance_schema.threads t USING (THREAD_ID)
 WHERE v.VARIABLE_NAME = ` + Quote(name) + ` AND t.PROCESSLIST_TIME < 10
 AND t.PROCESSLIST_USER IN (SELECT PROCESSLIST_USER FROM performance_schema.threads WHERE PROCESSLIST_COMMAND LIKE 'Binlog Dump%')
 ORDER BY t.PROCESSLIST_TIME LIMIT 1`
}

func mariadbReplicaVariable(name string) string {
	return `SELECT v.VARIABLE_VALUE FROM performance_schema.user_variables_by_thread v
 JOIN performance_schema.threads t USING (THREAD_ID) JOIN information_schema.PROCESSLIST p ON p.ID = t.PROCESSLIST_ID
 WHERE v.VARIABLE_NAME = ` + Quote(name) + ` AND p.TIME < 10
 AND p.USER IN (SELECT USER FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%')
 ORDER BY p.TIME LIMIT 1`
}
