package flavor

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
