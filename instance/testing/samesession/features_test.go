package samesession

import (
	"fmt"
	"slices"
	"strings"
)

type trait uint8

const (
	// mayClose is outside the promise.
	mayClose trait = 1 << iota
	// reinterprets changes the meaning of statement text, so a session that has a prepared statement may be closed.
	reinterprets
	onlyMariaDB
	// rare is too expensive to combine often.
	rare
)

// A feature is one kind of state or protocol exchange. Each variant creates the state, and then observes it.
// $a and $b stand for the session's two schemas.
type feature struct {
	name     string
	traits   trait
	variants []script
}

func define(name string, traits trait, variants ...script) feature {
	return feature{name, traits, variants}
}

const (
	insert = "INSERT INTO t (v) VALUES ('x')"
	rows   = "SELECT * FROM t ORDER BY id"
)

// schema is created in both $a and $b.
var schema = []string{
	"CREATE TABLE t (id BIGINT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(40), n INT NOT NULL DEFAULT 0)",
	"CREATE TABLE fired (id INT PRIMARY KEY)",
	"INSERT INTO fired VALUES (1), (2), (3)",
	`CREATE TRIGGER fire BEFORE UPDATE ON fired FOR EACH ROW
		CASE NEW.id WHEN 1 THEN SET @v = 7; WHEN 2 THEN DO GET_LOCK('$a', 0); ELSE SET SESSION lock_wait_timeout = 99; END CASE`,
	"CREATE FUNCTION take() RETURNS INT NO SQL RETURN GET_LOCK('$a', 0)",
	"CREATE FUNCTION remember() RETURNS INT NO SQL BEGIN SET @v = 8; RETURN 1; END",
	"CREATE FUNCTION scratch() RETURNS INT NO SQL BEGIN CREATE TEMPORARY TABLE tmp (i INT); RETURN 1; END",
	"CREATE PROCEDURE results() BEGIN SELECT 1; " + insert + "; " + rows + "; END",
	"CREATE PROCEDURE outputs(INOUT a INT, OUT b TEXT) BEGIN SELECT a; SET a = a + 1, b = 'out'; END",
	`CREATE PROCEDURE act(n INT) CASE n
		WHEN 1 THEN SELECT 9 INTO @v;
		WHEN 2 THEN CREATE TEMPORARY TABLE tmp (i INT);
		WHEN 3 THEN PREPARE s FROM 'SELECT 1';
		WHEN 4 THEN SET SESSION lock_wait_timeout = 98;
		WHEN 5 THEN START TRANSACTION; ` + insert + `; SIGNAL SQLSTATE '45000';
		WHEN 6 THEN SET TRANSACTION READ ONLY;
		WHEN 7 THEN SET timestamp = 1000;
		WHEN 8 THEN SET SESSION TRANSACTION READ ONLY;
		WHEN 9 THEN SELECT SQL_CALC_FOUND_ROWS * FROM t LIMIT 1;
		WHEN 10 THEN SET collation_connection = latin1_bin;
		WHEN 11 THEN SAVEPOINT s;
	END CASE`,
}

// spellings sends a statement in each way that a scan of its text could miss, and then observes its effect.
func spellings(statement string, observe script) []script {
	return followedBy(observe,
		q(statement),
		q("DO 'it''s \\\\'; "+statement+"; DO 1"),
		q("/*!50000 "+statement+" */"),
		q("-- '\n# \"\n/* ` */"+strings.Replace(strings.ToLower(statement), " ", "/**/\t", 1)),
		q("/*"+strings.Repeat("-", 70_000)+"*/"+statement))
}

func prepared(statement string) script { return do(prepare(statement), execute()) }

func followedBy(observe script, starts ...script) (out []script) {
	for _, s := range starts {
		out = append(out, do(s, observe))
	}
	return out
}

// state is a feature with all spellings of a statement, and other ways to the same state.
func state(name string, traits trait, statement string, observe script, others ...script) feature {
	return feature{name, traits, append(spellings(statement, observe), followedBy(observe, others...)...)}
}

// settings sets and reads each variable, given as "name = value".
func settings(assignments ...string) (out []script) {
	for _, a := range assignments {
		name, _, _ := strings.Cut(a, " ")
		out = append(out, q("SET SESSION "+a, fmt.Sprintf("SELECT @@session.%s, 1/3, 'é' LIMIT 1", name)))
	}
	return out
}

var (
	characterSets = q("SELECT @@character_set_client, @@character_set_results, @@collation_connection, HEX('é'), 'a' = 'A'")
	whoAmI        = q("SELECT CURRENT_USER(), CURRENT_ROLE(), DATABASE(), @@time_zone, @@collation_connection, @@character_set_client, LAST_INSERT_ID()")
	insertValue   = prepare("INSERT INTO t (v, n) VALUES (?, ?)")
	reset         = com(comReset, "")
	ping          = com(comPing, "")
	unknownColumn = failing(q("SELECT missing FROM t"))
	// Without USE, MySQL 8.0 forgets the account's own privileges on the current schema.
	dropRole = pipelined(q("SET ROLE NONE", "USE $a"))
)

var features = slices.Concat(movableState, otherState, protocolFeatures)

var movableState = []feature{
	define("reads", 0, q(rows), q("SELECT NULL, '', 1.5, x'feff', JSON_OBJECT('a', 1), POINT(1, 2)"), q("SELECT * FROM t WHERE 0"),
		q("SELECT ''"), q("SELECT 1"+strings.Repeat(", 1", 300)), q("SELECT REPEAT('x', 70000) FROM t")),
	define("writes", 0, q(insert, "UPDATE t SET n = n + 1"), q("UPDATE t SET n = n"), q("DELETE FROM t ORDER BY id LIMIT 1", rows)),
	define("errors and warnings", 0, do(unknownColumn, q(insert)), failing(q("SELEC", "")), q("SELECT 1/0", insert),
		failing(q("SELECT (SELECT id FROM fired WHERE id <= f.id) FROM fired f"))),
	define("harmless text", 0, q("SELECT 'ROW_COUNT() @v := 1; SET TRANSACTION READ ONLY; KILL 1' /* SHOW WARNINGS */", insert),
		q("SELECT 1 AS warnings, 2 AS `found_rows`, 3 AS row_count, 4 AS lastval, 5 AS `kill`", insert),
		q("CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY)", insert)),
	define("transaction", 0, q("BEGIN", insert, "COMMIT"), q("BEGIN", insert, "ROLLBACK", rows),
		q("BEGIN", "SAVEPOINT s", insert, "ROLLBACK TO s", "COMMIT AND CHAIN", insert, "ROLLBACK"),
		do(q("START TRANSACTION READ ONLY"), failing(q(insert)), q("COMMIT", insert)), q("BEGIN", insert)),
	define("transaction opened by a failure", 0, followedBy(q(insert, "ROLLBACK", rows), failing(q("CALL act(5)")),
		failing(q("BEGIN; SELEC")), do(q("SET autocommit = 0"), failing(q("INSERT INTO fired VALUES (1)"))))...),
	define("savepoint before the first statement", 0, q("SET autocommit = 0", "SAVEPOINT s", insert, "ROLLBACK TO s", "COMMIT")),
	state("autocommit", 0, "SET autocommit = 0", q(insert, "COMMIT", insert, "ROLLBACK")),
	define("XA", 0, q("XA START '$a'", insert, "XA END '$a'", "XA COMMIT '$a' ONE PHASE")),
	define("insert ID", 0, followedBy(q("SELECT LAST_INSERT_ID(), @@identity"), q(insert), q("CALL results()"),
		q("DO LAST_INSERT_ID(4000000000000)"), q("DO LAST_INSERT_ID(18446744073709551615)"))...),
	state("time zone", reinterprets, "SET time_zone = '+03:00'", q("SELECT FROM_UNIXTIME(1)")),
	state("variable set indirectly", 0, "SET lock_wait_timeout = 97", q("SELECT @@lock_wait_timeout"),
		q("UPDATE fired SET id = id WHERE id = 3"), q("CALL act(4)"), prepared("SET lock_wait_timeout = 96")),
	define("variables", 0, settings("foreign_key_checks = 0", "sql_select_limit = 0", "sql_select_limit = 1", "sql_safe_updates = 1",
		"long_query_time = 0.25", "lc_messages = en_GB",
		"optimizer_switch = 'index_merge=off'", "auto_increment_increment = 3", "wait_timeout = 999", "max_join_size = 1",
		"default_storage_engine = MEMORY", "tmp_table_size = 1024", "sql_notes = 0", "innodb_lock_wait_timeout = 3", "sql_buffer_result = 1")...),
	define("variable back to its default", reinterprets, q("SET time_zone = '+01:00'", "SET time_zone = DEFAULT", "SELECT @@time_zone"),
		q("SET max_join_size = 100000", "SET sql_big_selects = 1", "SELECT @@max_join_size, @@sql_big_selects")),
	state("session characteristics", 0, "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE, READ ONLY", failing(q(insert)), q("CALL act(8)")),
	define("isolation level", 0, followedBy(q("SHOW VARIABLES LIKE 't%isolation'"), q("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"),
		q("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED"), q("SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE"))...),
	define("variables that a prepared statement keeps", reinterprets, settings("group_concat_max_len = 4", "lc_time_names = en_GB")...),
	define("sql_mode", reinterprets, settings("sql_mode = ''", "sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'", "sql_mode = 'TRADITIONAL,PAD_CHAR_TO_FULL_LENGTH'")...),
	define("MariaDB's variables", onlyMariaDB|reinterprets, append(settings("sql_mode = ORACLE", "sql_mode = EMPTY_STRING_IS_NULL",
		"max_statement_time = 100.5", "old_mode = ''", "default_tmp_storage_engine = MEMORY", "system_versioning_asof = '2020-01-01 00:00:00'"),
		q("SET STATEMENT div_precision_increment = 1 FOR SELECT 1/3", "SELECT 1/3"), q("/*M!100100 SET time_zone = '+02:00' */", "SELECT @@time_zone"))...),
	state("character set", reinterprets, "SET NAMES latin1 COLLATE latin1_bin", characterSets, q("SET NAMES utf8mb4"), q("SET NAMES binary"),
		q("SET NAMES gbk"), q("SET CHARACTER SET latin1"), q("SET character_set_results = NULL"), q("SET character_set_results = utf16"),
		q("SET character_set_connection = utf16"), q("CALL act(10)")),
	state("schema", reinterprets, "USE $b", q(insert, "SELECT DATABASE(), @@collation_database"), com(comInitDB, "$b"), failing(com(comInitDB, "mysql"))),
	state("role", 0, "SET ROLE reader", q("SELECT CURRENT_ROLE(), COUNT(*) FROM guarded.t")),
	define("no role", 0, do(dropRole, whoAmI), do(q("SET ROLE reader"), dropRole, failing(q("SELECT * FROM guarded.t")))),
	define("trackers", reinterprets, followedBy(q("SET time_zone = '+04:00'", insert), q("SET session_track_state_change = 1"),
		q("SET session_track_system_variables = 'time_zone,sql_mode'"), q("SET session_track_system_variables = ''"), q("SET session_track_schema = 0"))...),
}

var otherState = []feature{
	state("user variable", mayClose, "SET @v = 1", q("SELECT @v"), q("SELECT @v := 2"), q("SELECT 3 INTO @`v`"), q("CALL act(1)"),
		q("DO remember()"), q("UPDATE fired SET id = id WHERE id = 1"), prepared("SET @v = 4"), q("CALL outputs(@w, @v)")),
	state("temporary table", mayClose, "CREATE TEMPORARY TABLE tmp (i INT)", q("SELECT * FROM tmp"), q("CALL act(2)"), q("DO scratch()"),
		prepared("CREATE TEMPORARY TABLE tmp (i INT)"), q("CREATE TEMPORARY TABLE tmp LIKE t"), q("CREATE TABLE IF NOT EXISTS t (i INT PRIMARY KEY); CALL act(2)")),
	state("named lock", mayClose, "DO GET_LOCK('$a', 0)", q("SELECT RELEASE_LOCK('$a')"), q("SELECT take()"),
		q("UPDATE fired SET id = id WHERE id = 2"), prepared("DO take()")),
	state("table lock", mayClose, "LOCK TABLES t READ", do(failing(q(insert)), q("UNLOCK TABLES", insert)),
		q("FLUSH TABLES t WITH READ LOCK"), q("FLUSH TABLES t FOR EXPORT"), q("UNLOCK TABLES; LOCK TABLE t READ")),
	define("savepoint in a procedure", mayClose, q("SET autocommit = 0", "CALL act(11)", insert, "ROLLBACK TO s", "COMMIT")),
	state("SQL PREPARE", mayClose, "PREPARE s FROM 'SELECT 1'", q("EXECUTE s"), q("CALL act(3)")),
	define("dropped temporary table", mayClose, q("CREATE TEMPORARY TABLE tmp (i INT); DROP TABLE tmp", insert),
		q("BEGIN", "CREATE TEMPORARY TABLE tmp (i INT)", "DROP TEMPORARY TABLE IF EXISTS tmp", "COMMIT", insert)),
	define("deallocated statement", mayClose, q("PREPARE s FROM 'SELECT 1'; DEALLOCATE PREPARE s", insert),
		q("BEGIN", "PREPARE s FROM 'SELECT 1'", "EXECUTE s", "DROP PREPARE s", "COMMIT", insert)),
	state("HANDLER", mayClose, "HANDLER t OPEN", q("HANDLER t READ FIRST", "HANDLER t CLOSE")),
	// On MySQL, this would also close the other workers' sessions.
	define("cleared counters", mayClose|onlyMariaDB, q("CALL act(2); FLUSH STATUS", "SELECT * FROM tmp"), q("CALL act(3); FLUSH STATUS", "EXECUTE s")),
	state("next transaction", mayClose, "SET TRANSACTION READ ONLY", failing(q("BEGIN; "+insert, "COMMIT")), q("CALL act(6)"),
		prepared("SET TRANSACTION READ ONLY"), failing(q("SET @@transaction_read_only = 1")), failing(q("SET @@tx_read_only = 1")),
		q("BEGIN; COMMIT; SET TRANSACTION READ ONLY"), q("BEGIN", "COMMIT; SET TRANSACTION READ ONLY")),
	state("timestamp", mayClose, "SET timestamp = 1000.5", q("SELECT LEAST(@@timestamp, 2000)"), q("CALL act(7)")),
	define("last inserted row", mayClose, q("SET sql_auto_is_null = 1", insert, "SELECT v FROM t WHERE id IS NULL", "SELECT v FROM t WHERE id IS NULL")),
	define("schema of a role", mayClose, q("SET ROLE reader; USE guarded", "SELECT * FROM t", "USE guarded; SET ROLE NONE", "SELECT DATABASE()")),
	define("next insert ID", mayClose, q("SET insert_id = 5", insert)),
	define("random seed", mayClose, q("SET rand_seed1 = 1, rand_seed2 = 2", "SELECT RAND() < 1e-7")),
	define("transaction tracker", mayClose, q("SET session_track_transaction_info = CHARACTERISTICS", insert, "BEGIN", insert, "COMMIT")),
	define("ROW_COUNT", mayClose, do(q(insert), q("SELECT ROW_COUNT()")), q(insert, "SELECT /*!50000 row_count */ ( )"), failing(q(rows, "SELECT `ROW_COUNT`()")),
		do(prepare("SELECT ROW_COUNT()"), q(insert), execute()), do(unknownColumn, q("SELECT ROW_COUNT()")), q(insert+"; SELECT ROW_COUNT()"),
		do(q("BEGIN"), unknownColumn, q("SELECT ROW_COUNT()", "COMMIT")), do(q(insert), prepared("SELECT ROW_COUNT()"))),
	define("FOUND_ROWS", mayClose, followedBy(q("SELECT FOUND_ROWS()"), q("SELECT SQL_CALC_FOUND_ROWS * FROM t LIMIT 1"), q(rows), q("CALL act(9)"),
		q(rows, "BEGIN"), do(q(rows, "BEGIN"), unknownColumn), q(rows, "BEGIN", "SHOW WARNINGS"), q(rows, "BEGIN", insert))...),
	define("diagnostics", mayClose, q("DO 1/0", "SHOW WARNINGS"), q("DO 1/0", "SELECT @@session.warning_count"), do(unknownColumn, q("SHOW ERRORS")),
		do(unknownColumn, q("SHOW COUNT(*) ERRORS")), q("DO 1/0", "GET DIAGNOSTICS @n = NUMBER; SELECT @n"), q("DO 1/0", "BEGIN", "SHOW WARNINGS"),
		do(q("DO 1/0"), pipelined(ping, q("SHOW WARNINGS"))), q("DO 1/0", "SELECT 1; SHOW WARNINGS"), q(insert, "SHOW WARNINGS"),
		q(insert, "GET DIAGNOSTICS @n = ROW_COUNT; SELECT @n")),
	define("sequence", mayClose|onlyMariaDB, q("DO NEXTVAL(seq)", "SELECT LASTVAL(seq)"), q("SELECT NEXT VALUE FOR seq", "SELECT PREVIOUS VALUE FOR seq"),
		q("SET sql_mode = ORACLE", "SELECT seq.nextval", "SELECT seq.currval"), q("DO NEXTVAL(seq)", "EXECUTE IMMEDIATE 'SELECT LASTVAL(seq)'")),
	define("MariaDB's statements", mayClose|onlyMariaDB, q("BEGIN NOT ATOMIC SET @v = 1; END", "SELECT @v"),
		q("CREATE TEMPORARY SEQUENCE ts", "SELECT NEXTVAL(ts)"), q("EXECUTE IMMEDIATE 'CREATE TEMPORARY TABLE tmp (i INT)'", "SELECT * FROM tmp"),
		failing(q("EXECUTE IMMEDIATE 'SET TRANSACTION READ ONLY'", insert))),
	define("statement from another context", mayClose, do(prepare(rows), q("USE $b"), execute()),
		do(prepare("SELECT 1 || 0"), q("SET sql_mode = ANSI"), execute()), do(prepare("SELECT CHAR_LENGTH('é')"), q("SET NAMES latin1"), execute()),
		do(prepare("SELECT 1/3"), q("SET div_precision_increment = 9"), execute()), do(prepare("SELECT 'a' = 'A'"), q("CALL act(10)"), execute()),
		failing(do(prepare("SELECT TIMESTAMP '2020-01-01 00:00:00+02:00', UNIX_TIMESTAMP('2020-01-01')"), q("SET time_zone = '+03:00'"), execute())),
		do(q("BEGIN", "USE $b"), prepare(rows), q("USE $a", "COMMIT"), execute()),
		do(q("BEGIN", "SET sql_mode = ANSI"), prepare("SELECT 1 || 0"), q("SET sql_mode = DEFAULT", "COMMIT"), execute())),
}

var protocolFeatures = []feature{
	define("prepared statement", 0, do(insertValue, execute(text("p"), integer(1)), execute(null, text("2"))),
		do(prepare(rows), second(prepare("SELECT 2")), com(comClose, ""), second(execute()), failing(execute())),
		failing(do(prepare("SELEC"), execute(), com(comResetStmt, ""), fetch(1))), do(prepared(rows), com(comResetStmt, ""), execute())),
	define("prepared write in a read-only session", 0, do(prepare(insert), q("SET SESSION TRANSACTION READ ONLY", "SET SESSION TRANSACTION READ WRITE"), execute())),
	define("execute without types", 0, do(insertValue, execute(text("p"), integer(1)), executeUntyped(text("q"), integer(2)), executeUntyped(null, integer(3))),
		do(prepare("SELECT ?"+strings.Repeat(", ?", 8)), execute(slices.Repeat([]parameter{integer(1)}, 9)...), executeUntyped(slices.Repeat([]parameter{integer(2)}, 9)...)),
		do(prepare("SELECT LENGTH(?)"), execute(text("")), executeUntyped(text(strings.Repeat("x", 70_000))))),
	define("cursor", 0, do(prepare(rows), openCursor(), fetch(1), fetch(1000), openCursor(), fetch(1000)), do(prepare(rows), openCursor(), com(comResetStmt, ""), failing(fetch(1))),
		do(prepare(rows), openCursor(), q(insert), fetch(1), com(comClose, "")), do(prepare(insert), openCursor()), do(prepare(rows), openCursor(), openCursor(), fetch(1000))),
	define("long data", 0, do(insertValue, longData("a"), longData("b"), execute(streamed, integer(1)), longData("c"), executeUntyped(streamed, integer(2))),
		do(insertValue, longData("a"), com(comResetStmt, ""), execute(text("p"), integer(1))), do(insertValue, longData("a"), com(comClose, ""))),
	define("multiple results", 0, q("CALL results()"), q(insert+";"+rows+"; DO 1"), failing(q(insert+"; SELEC; "+insert)), prepared("CALL results()")),
	define("OUT parameters", 0, do(prepare("CALL outputs(?, ?)"), execute(integer(1), null), execute(integer(2), null))),
	define("pipelining", 0, pipelined(q(insert, rows), ping, unknownColumn, q(insert)), pipelined(q("BEGIN", insert, "COMMIT", insert)),
		do(q("BEGIN"), pipelined(q("COMMIT", insert, rows))), do(prepare(insert), pipelined(execute(), execute(), com(comClose, ""), q(rows)))),
	define("execute of the last statement", onlyMariaDB, pipelined(prepare(insert), execute().with(func(m *command) { m.last = true })),
		do(prepare(insert), failing(pipelined(second(prepare("SELEC")), execute().with(func(m *command) { m.last = true }))))),
	define("LOCAL INFILE", 0, load("a\nb", "\n\x03c\n"), load(), load(slices.Repeat([]string{"\x01\n"}, 300)...),
		load("a\n").with(func(m *command) { m.body = "DO 1;" + m.body + ";" + rows })),
	define("COM_CHANGE_USER", reinterprets, followedBy(whoAmI, changeUser(identity{user: "other", password: password, schema: "$b", collation: 8}),
		do(q("SET time_zone = '+01:00'; SET ROLE reader"), changeUser(identity{user: "app", password: password})),
		do(changeUser(identity{user: "other", password: password, collation: 47}), changeUser(app), reset),
		do(q("BEGIN", insert), prepare(rows), changeUser(identity{user: "app", password: password, schema: "$a"}), failing(execute())))...),
	define("COM_RESET_CONNECTION", reinterprets, followedBy(whoAmI, do(q("SET time_zone = '+01:00';"+insert), reset), do(q("SET NAMES latin1; USE $b; SET ROLE reader"), reset),
		do(prepare(rows), reset, failing(execute())), do(q("BEGIN", insert), reset))...),
	define("reset of unmovable state", mayClose, do(q("BEGIN", "SET @v = take(); CALL act(2)"), reset, q("SELECT @v"))),
	define("COM_SET_OPTION", 0, do(com(comSetOption, "\x01\x00"), failing(q("DO 1; DO 2")), com(comSetOption, "\x00\x00"), q("DO 1; DO 2")),
		failing(com(comSetOption, "\x09\x00"))),
	define("COM_FIELD_LIST", 0, com(comFieldList, "t\x00"), failing(com(comFieldList, "missing\x00"))),
	define("other commands", 0, ping, com(comStatistics, "")),
	define("unknown command", mayClose, failing(com(0x60, ""))),
	define("large request", rare, padded(q(insert), maxFrame), padded(q(insert), maxFrame-1), padded(q(insert), maxFrame+9), largeExecute(maxFrame-3)),
	define("large execute without types", rare|mayClose, largeExecute(maxFrame-2), largeExecute(maxFrame)),
	define("large row", rare, q("SELECT REPEAT(x'fe', 16777216)"), q("SELECT REPEAT(x'ff', 16777211)"), q("SELECT REPEAT(x'ff', 16777215)"),
		prepared("SELECT REPEAT(x'fe', 16777214)")),
}

// largeExecute has an execute of this size without types. Adding them can add a frame.
func largeExecute(size int) script {
	const header = 21
	length := parameter{0xfd, le.AppendUint64([]byte{0xfe}, uint64(size-header))}
	return do(prepare("SELECT CRC32(?)"), execute(text("")), padded(executeUntyped(length), size))
}
