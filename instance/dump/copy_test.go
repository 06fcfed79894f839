package dump

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

const awkward = "`d'b``\"é`.`t%s 'a'``\\`"

func everyByte() string {
	var all strings.Builder
	for b := range 256 {
		fmt.Fprintf(&all, "%02x", b)
	}
	return "x'" + all.String() + "'"
}

func commonData() []string {
	return []string{
		"CREATE DATABASE app CHARACTER SET latin1", "USE app", "CREATE DATABASE `d'b``\"é`",
		"CREATE TABLE " + awkward + " (`a,``b` int PRIMARY KEY, `%d` enum('x') COMMENT 'it''s\n) AUTO_INCREMENT=3')", "INSERT INTO " + awkward + " VALUES (1, 'x')",
		`CREATE TABLE numbers (id int AUTO_INCREMENT PRIMARY KEY, u bigint unsigned, z int(6) zerofill, n decimal(65,30), f float, d double,
			f2 float(7,4), d2 double(20,5), b1 bit(1), b64 bit(64), y year)`,
		`INSERT INTO numbers VALUES (0, 18446744073709551615, 42, -1.000000000000000000000000000001, 1.2345678, 0.1e0 + 0.2e0, 123.4567, 1.00001, 1, ~0, 0),
			(1, 0, 0, 0, 3.4028234e38, 1.7976931348623157e308, -0.0001, 123456789012345.12345, 0, 0x5c0a09, 2155),
			(2, 1, 1, 1, 1.4e-45, 4.9e-324, 0, 0, 0, 0, 2000), (3, 1, 1, 1, 16777215, -0e0, 0, 0, 0, 0, 1901)`,
		"INSERT INTO numbers (id) VALUES (4), (99)", "DELETE FROM numbers WHERE id = 99",
		`CREATE TABLE strings (id int PRIMARY KEY, l varchar(300), u text CHARACTER SET utf8mb4, s varchar(9) CHARACTER SET sjis,
			w char(9) CHARACTER SET utf16, g varchar(9) CHARACTER SET gbk, b blob, fixed binary(4) DEFAULT x'ff00', p geometry)`,
		"INSERT INTO strings VALUES (1, " + everyByte() + ", '😀\\t\\\\N\\r\\n\\0 ', x'955c', 'a\\\\😀', x'815c', " + everyByte() + ", x'5c', ST_GeomFromText('POINT(1.1 2.2)', 4326))," +
			" (2, '', 'NULL', '\\\\N', '', '', '', '', ST_GeomFromText('LINESTRING(0 0, 1e-7 9)'))", "INSERT INTO strings (id) VALUES (3)",
		"CREATE TABLE times (ts timestamp(6) NULL, dt datetime(3), d date, t time(6), auto timestamp NOT NULL DEFAULT '2020-01-01 00:00:00' ON UPDATE CURRENT_TIMESTAMP)",
		`INSERT INTO times VALUES ('2021-10-31 00:30:00.000001', '2020-02-31 01:02:03.004', '2020-00-00', '-838:59:59', '2001-01-01'),
			(0, 0, 0, '-00:00:00.000001', 0), (NULL, NULL, NULL, NULL, '2038-01-19 03:14:07')`,
		"CREATE TABLE labels (e enum('2', '1', '', 'why?'), s set('2', '1', 'c'))",
		"INSERT INTO labels VALUES (1, 1), (2, 7), (3, 0), (4, 4), ('invalid', 2), ('invalid', 2), (NULL, NULL)",
		"CREATE TABLE derived (id int PRIMARY KEY, v int AS (id + 1) VIRTUAL, s int AS (id * 2) STORED, h int INVISIBLE DEFAULT 5, KEY (v))",
		"INSERT INTO derived (id, h) VALUES (1, 6), (2, NULL)",
		"CREATE TABLE defaults (id int, u varchar(9) CHARACTER SET utf8mb4 DEFAULT 'a😀', b varbinary(9) DEFAULT x'ff00fe', f float DEFAULT 1.5," +
			" v varchar(9) CHARACTER SET utf8mb4 AS (CONCAT(id, '😀')) VIRTUAL) CHARACTER SET utf8mb4", "INSERT INTO defaults (id) VALUES (1)",
		"CREATE TABLE unfilled (id int PRIMARY KEY, n char(3) NOT NULL DEFAULT '😀''?', q char(4) DEFAULT 'why?'," +
			" x varchar(9) DEFAULT (CONCAT('?', id)), t text DEFAULT ('😀')) CHARACTER SET utf8mb4",
		"CREATE TABLE parts (id int, k varchar(9), PRIMARY KEY (id, k)) PARTITION BY HASH (id) PARTITIONS 3", fill("parts", 1200, "n DIV 7 - 50, CONCAT('é', n)"),
		"CREATE TABLE words (k varchar(9) CHARACTER SET utf8mb4 PRIMARY KEY)", fill("words", 1000, "CONCAT(IF(n % 2, 'a', 'B'), n)"),
		"CREATE TABLE hashes (k binary(4) PRIMARY KEY)", fill("hashes", 700, "UNHEX(LPAD(HEX(n * 6000000), 8, '0'))"),
		"CREATE TABLE child (id int PRIMARY KEY, parent int, FOREIGN KEY (parent) REFERENCES numbers (id))", "INSERT INTO child VALUES (1, 0)",
		"CREATE TABLE quoted (`p``` int, CONSTRAINT `f``k` FOREIGN KEY (`p```) REFERENCES " + awkward + " (`a,``b`) ON DELETE CASCADE)",
		"CREATE TABLE documents (id int PRIMARY KEY, j json, note varchar(9) DEFAULT 'é', e enum('a') DEFAULT 'a', f float DEFAULT 1.5, at datetime DEFAULT '2020-01-01')",
		`INSERT INTO documents (id, j) VALUES (1, '{"a": [1, 2.5, "é😀\\n", null], "": {}}'), (2, 'null'), (3, NULL), (4, '"text"'),
			(5, JSON_OBJECT('price', 10.50, 'n', JSON_ARRAY(JSON_OBJECT('d', DATE '2020-01-02', 'e', JSON_ARRAY(1.0, true)), 'x', NULL, TIME '01:02:03'),
				'at', TIMESTAMP '2020-01-02 03:04:05.6', 'o', JSON_OBJECT('s', '2020-01-02', 'u', ~0), 'z', -1))`,
		fill("documents (id, j)", 200, "n + 100, JSON_ARRAY(RAND(n), RAND(n) * 1e-30)"),
	}
}

func commonObjects() []string {
	return []string{
		"CREATE ROLE reader", "GRANT SELECT ON app.* TO reader", "CREATE ROLE rds_superuser_role", "CREATE USER rdsadmin@localhost", "CREATE USER cnmsql_other@localhost",
		"CREATE USER 'o''w`ner'@'%' IDENTIFIED BY 'pass' REQUIRE SSL WITH MAX_USER_CONNECTIONS 9", "GRANT ALL ON app.* TO 'o''w`ner'@'%' WITH GRANT OPTION",
		"CREATE USER web@localhost IDENTIFIED BY 'web'", "GRANT reader TO web@localhost", "GRANT UPDATE (u, z) ON app.numbers TO web@localhost",
		"CREATE USER admin@localhost", "GRANT ALL ON *.* TO admin@localhost", "GRANT rds_superuser_role TO admin@localhost",
		"CREATE FUNCTION twice(n int) RETURNS int RETURN n * 2", "GRANT EXECUTE ON FUNCTION app.twice TO web@localhost",
		"CREATE DEFINER = 'o''w`ner'@'%' VIEW z_inner AS SELECT twice(id) AS n, 'é' AS e FROM numbers", "CREATE VIEW a_outer AS SELECT n FROM z_inner",
		"GRANT SHOW VIEW ON app.a_outer TO web@localhost",
		"CREATE DEFINER = rdsadmin@localhost SQL SECURITY INVOKER VIEW y_orphan AS SELECT 1 AS n",
		"GRANT SELECT ON app.* TO rdsadmin@localhost", "CREATE DEFINER = rdsadmin@localhost VIEW x_orphan AS SELECT id FROM numbers", "CREATE VIEW b_on_orphan AS SELECT id FROM x_orphan",
		"CREATE TABLE gone (id int)", "CREATE VIEW broken AS SELECT id FROM gone", "DROP TABLE gone",
		"CREATE TRIGGER a_second BEFORE INSERT ON child FOR EACH ROW SET NEW.id = NEW.id * 10",
		"CREATE TRIGGER z_first BEFORE INSERT ON child FOR EACH ROW PRECEDES a_second SET NEW.id = NEW.id + 1",
		"SET time_zone = '+05:00'", "CREATE EVENT running ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 00:00:00' COMMENT ' ON COMPLETION PRESERVE ENABLE' DO DELETE FROM child",
		"CREATE EVENT paused ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM child", "SET time_zone = '+00:00'",
		"SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES', character_set_client = latin1, collation_connection = latin1_german1_ci",
		"CREATE FUNCTION \"latin\"() RETURNS varchar(9) RETURN '\xe9\\'",
		"CREATE VIEW latin_view AS SELECT '\xe9' AS e",
		"SET sql_mode = " + session.LoadMode + ", character_set_client = utf8mb4, collation_connection = utf8mb4_general_ci",
		"CREATE PROCEDURE two() BEGIN SELECT 1; /* a comment; */ SELECT '😀'; END",
		"ALTER DATABASE app CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
	}
}

func flavorData(t *testing.T) []string {
	t.Helper()
	if !mysqltest.IsMySQL(t) {
		return []string{
			"CREATE SEQUENCE seq START WITH 10 CACHE 5", "CREATE TABLE own (id int PRIMARY KEY DEFAULT NEXTVAL(seq), u uuid, a inet6, c text COMPRESSED)",
			"INSERT INTO own (u, a, c) VALUES (UUID(), '::ffff:1.2.3.4', REPEAT('x', 999)), ('123e4567-e89b-42d3-a456-426614174000', '2001:db8::ff00:1', '')",
			"SET DEFAULT ROLE reader FOR web@localhost", "GRANT SELECT ON app.words TO PUBLIC",
			"SET sql_mode = ORACLE", "CREATE PACKAGE pack AS FUNCTION one RETURN int; END", "CREATE PACKAGE BODY pack AS FUNCTION one RETURN int AS BEGIN RETURN 1; END; END",
			"SET sql_mode = " + session.LoadMode,
		}
	}
	return []string{
		"SET sql_generate_invisible_primary_key = ON", "CREATE TABLE own (v int)", "SET sql_generate_invisible_primary_key = OFF",
		"INSERT INTO own VALUES (1), (2), (3)", "DELETE FROM own WHERE v = 2", "SET GLOBAL show_gipk_in_create_table_and_information_schema = OFF",
		"CREATE TABLE constant (c int AS (1) VIRTUAL)", "INSERT INTO constant VALUES (), ()",
		"CREATE TABLESPACE space", "CREATE TABLE spaced (id int) TABLESPACE space",
		"INSERT INTO documents (id, j) VALUES (6, CAST(1.50 AS JSON)), (7, JSON_ARRAY(x'00ff'))",
		"CREATE DATABASE frozen", "CREATE TABLE frozen.t (id int)", "INSERT INTO frozen.t VALUES (1)", "ALTER DATABASE frozen READ ONLY = 1",
		"SET DEFAULT ROLE reader TO web@localhost", "SET DEFAULT ROLE rds_superuser_role TO admin@localhost",
		"SET gtid_next = '29097d16-3f4e-5a7c-9eab-aac8df9156a3:1'", "BEGIN", "COMMIT", "SET gtid_next = AUTOMATIC",
	}
}

// sameAnswers are queries that do not use this package's encoding.
var sameAnswers = []string{
	"SELECT * FROM " + awkward, "SELECT *, CAST(f AS DOUBLE), CAST(f2 AS DOUBLE), CAST(d2 AS DOUBLE), y + 0 FROM app.numbers", "SELECT * FROM app.strings",
	"SELECT * FROM app.times", "SELECT e, e + 0, s, s + 0 FROM app.labels", "SELECT id, v, s, h FROM app.derived", "SELECT * FROM app.parts ORDER BY 1, 2",
	"SELECT * FROM app.words", "SELECT * FROM app.hashes", "SELECT * FROM app.child", "SELECT * FROM app.documents", "SELECT * FROM app.own",
	"SELECT JSON_TYPE(JSON_EXTRACT(j, '$.price')), JSON_TYPE(JSON_EXTRACT(j, '$.at')), JSON_TYPE(JSON_EXTRACT(j, '$.o.s')), JSON_TYPE(JSON_EXTRACT(j, '$.n[0].d')) FROM app.documents",
	"SELECT HEX(DEFAULT(u)), HEX(DEFAULT(b)), DEFAULT(f), HEX(v) FROM app.defaults",
	"SELECT * FROM app.a_outer ORDER BY 1", "SELECT HEX(e) FROM app.latin_view", "SELECT HEX(app.latin())",
	"SELECT AUTO_INCREMENT FROM information_schema.TABLES WHERE TABLE_NAME = 'numbers'",
	"SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN " + schema.SystemSchemas + " ORDER BY 1",
	"SELECT ROUTINE_NAME, ROUTINE_DEFINITION, DEFINER, SQL_MODE, CHARACTER_SET_CLIENT, COLLATION_CONNECTION, DATABASE_COLLATION" +
		" FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'app' ORDER BY 1, ROUTINE_TYPE",
	"SELECT TRIGGER_NAME, ACTION_ORDER, DEFINER FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = 'app' ORDER BY 1",
	"SELECT TABLE_NAME, DEFINER, SECURITY_TYPE FROM information_schema.VIEWS WHERE TABLE_SCHEMA = 'app' AND TABLE_NAME <> 'broken' ORDER BY 1",
	"SELECT EVENT_NAME, STARTS, TIME_ZONE, EVENT_COMMENT, DEFINER FROM information_schema.EVENTS ORDER BY 1",
	"SHOW GRANTS FOR 'o''w`ner'@'%'", "SHOW CREATE USER 'o''w`ner'@'%'", "SHOW GRANTS FOR web@localhost", "SHOW CREATE USER web@localhost",
}

const settings = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('local_infile', 'innodb_flush_log_at_trx_commit', 'log_bin_trust_function_creators')"

// sorted returns a result as text that does not depend on the order of its rows.
func (s server) sorted(t *testing.T, query string) string {
	t.Helper()
	rows := s.query(t, query)
	slices.SortFunc(rows, slices.Compare)
	return fmt.Sprintf("%q", rows)
}

func copiesEverything(t *testing.T, source origin) (server, outcome) {
	t.Helper()
	g, target := NewWithT(t), startTarget(t)
	source.do(t, slices.Concat(commonData(), commonObjects(), flavorData(t))...)
	before, position := target.query(t, settings), source.position(t)

	got, err := copyInto(t.Context(), t, source, target)
	check(t, err)

	g.Expect(got.position.String()).To(Equal(position.String()))
	g.Expect(target.position(t).String()).To(Equal(position.String()))
	g.Expect(source.position(t).String()).To(Equal(position.String()), "the source is unchanged")
	for _, query := range sameAnswers {
		if want, have := source.sorted(t, query), target.sorted(t, query); want != have {
			t.Errorf("%s\nsource: %.1500s\ntarget: %.1500s", query, want, have)
		}
	}
	g.Expect(checksums(t, target.db)).To(Equal(checksums(t, source.hosted)))
	target.do(t, "INSERT INTO app.unfilled (id) VALUES (1)")
	g.Expect(target.query(t, "SELECT n, q, x, t FROM app.unfilled")).To(Equal([][]string{{"😀'?", "why?", "?1", "😀"}}))
	g.Expect(target.query(t, "SELECT STATUS FROM information_schema.EVENTS ORDER BY EVENT_NAME")).To(HaveExactElements(
		[]string{"DISABLED"}, ConsistOf(HaveSuffix("SIDE_DISABLED"))))
	g.Expect(target.query(t, settings)).To(Equal(before))
	g.Expect(target.query(t, "SELECT User FROM mysql.user WHERE User IN ('rdsadmin', 'cnmsql_other')")).To(BeEmpty())
	g.Expect(got.names(schema.SkippedAccount)).To(ContainElement("`rdsadmin`@`localhost`"))
	g.Expect(target.sorted(t, "SHOW GRANTS FOR admin@localhost")).To(ContainSubstring("rds_superuser_role"))
	g.Expect(got.names(schema.SkippedView)).To(ConsistOf("`app`.`broken`"))
	g.Expect(got.names(schema.SkippedDefiner)).To(ConsistOf("view `app`.`x_orphan`", "view `app`.`y_orphan`"))
	g.Expect(slices.IsSorted(got.progress)).To(BeTrue())
	g.Expect(got.progress).To(ContainElement(int32(100)))
	if mysqltest.IsMySQL(t) {
		g.Expect(target.query(t, "SELECT my_row_id FROM app.own")).To(Equal([][]string{{"1"}, {"3"}}))
		g.Expect(target.query(t, "SHOW GLOBAL STATUS LIKE 'Innodb_redo_log_enabled'")[0][1]).To(Equal("ON"))
		g.Expect(target.query(t, "SHOW CREATE DATABASE frozen")[0][1]).To(HaveSuffix(readOnlyOption))
	} else {
		g.Expect(target.get(t, "SELECT NEXTVAL(app.seq)")).To(Equal("15"))
		g.Expect(target.get(t, "SHOW GRANTS FOR admin@localhost")).NotTo(Or(ContainSubstring("ALL PRIVILEGES"), ContainSubstring("READ_ONLY")))
	}
	return target, got
}

func TestCopyReproducesValuesObjectsAndAccounts(t *testing.T) {
	mysqltest.Extended(t)
	source := startSource(t)
	target, _ := copiesEverything(t, source)
	_, err := copyInto(t.Context(), t, source, target)
	NewWithT(t).Expect(err).To(MatchError(ContainSubstring("not empty")))
}

func TestCopyFromOlderSeries(t *testing.T) {
	mysqltest.Extended(t)
	for i, root := range olderRoots(t) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			g, socket := NewWithT(t), mysqltest.StartPlain(t, root, "--loose-mysql-native-password=ON", "--plugin-dir="+root+"/usr/lib/mysql/plugin")
			source := originOf(t, mysqltest.Connect(t, socket, "root", ""), socket)
			if !mysqltest.IsMySQL(t) {
				source.do(t, "INSTALL SONAME 'auth_ed25519'", "CREATE USER legacy@localhost IDENTIFIED VIA ed25519 USING PASSWORD('old') OR unix_socket")
			} else {
				source.do(t, "CREATE USER legacy@localhost IDENTIFIED WITH mysql_native_password BY 'old'")
			}
			source.do(t, "GRANT PROCESS ON *.* TO legacy@localhost", "INSERT INTO mysql.time_zone_name VALUES ('Europe/Paris', 1)")
			target, got := copiesEverything(t, source)
			g.Expect(got.names(schema.SkippedPassword)).To(ConsistOf("`legacy`@`localhost`"))
			g.Expect(target.get(t, "SHOW GRANTS FOR legacy@localhost")).To(HavePrefix("GRANT PROCESS"))
			g.Expect(target.get(t, "SELECT CONVERT_TZ('2020-01-01', 'UTC', 'Europe/Paris')")).To(HavePrefix("2020-01-01 01:00:00"))
			if mysqltest.IsMySQL(t) {
				g.Expect(target.query(t, "SELECT PRIV FROM mysql.global_grants WHERE USER = 'admin'")).To(ContainElements([]string{"SET_ANY_DEFINER"}, []string{"BACKUP_ADMIN"}))
			}
		})
	}
}

func TestCopyOfLargeRowsAndOfASplitTable(t *testing.T) {
	mysqltest.Extended(t)
	g, source, target := NewWithT(t), startSource(t), startTarget(t)
	source.do(t, "CREATE DATABASE app", "USE app", "CREATE TABLE large (id int PRIMARY KEY, a longblob, b longblob)",
		"INSERT INTO large VALUES (1, REPEAT(x'5c0a00ff', 5000000), REPEAT(x'5c', 30000000)), (2, '', NULL)",
		"CREATE TABLE wide (id bigint unsigned PRIMARY KEY, v varchar(1000))", fill("wide", 40_000, "~0 - n * 1000, REPEAT('x', 1000)"), "ANALYZE TABLE wide")
	_, err := copyInto(t.Context(), t, source, target)
	check(t, err)
	for _, query := range []string{"SELECT id, CRC32(a), CRC32(b) FROM app.large", "SELECT COUNT(*), SUM(id) FROM app.wide"} {
		g.Expect(target.query(t, query)).To(Equal(source.query(t, query)))
	}
}

func TestCopyRefusesWhatItCannotReproduce(t *testing.T) {
	mysqltest.Extended(t)
	type refusal struct {
		name       string
		statements []string
		names      string
	}
	cases := []refusal{
		{"a stored column that depends on the time zone", []string{
			"CREATE TABLE zoned (ts timestamp NULL, h datetime AS (ts) STORED)", "SET time_zone = '+05:00'", "INSERT INTO zoned (ts) VALUES ('2020-01-01')",
		}, "`app`.`zoned`"},
	}
	if mysqltest.IsMySQL(t) {
		cases = append(cases, refusal{"a partial revoke", []string{
			"SET GLOBAL partial_revokes = ON", "CREATE USER most", "GRANT SELECT ON *.* TO most", "REVOKE SELECT ON app.* FROM most",
		}, "partial_revokes"})
	} else {
		cases = append(cases,
			refusal{"system versioning", []string{"CREATE TABLE versioned (id int) WITH SYSTEM VERSIONING"}, "`app`.`versioned`"},
			refusal{"another engine", []string{"SET enforce_storage_engine = NULL", "CREATE TABLE old (id int) ENGINE=MyISAM"}, "`app`.`old`"})
	}
	source := startSource(t)
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g, target := NewWithT(t), startTarget(t)
			source.do(t, append([]string{"DROP DATABASE IF EXISTS app", "CREATE DATABASE app", "USE app"}, c.statements...)...)
			before := target.query(t, settings)
			_, err := copyInto(t.Context(), t, source, target)
			g.Expect(err).To(MatchError(ContainSubstring(c.names)))
			g.Expect(target.query(t, settings)).To(Equal(before))
		})
	}
}

func TestLoaderRejectsTruncatedAndMissingRows(t *testing.T) {
	mysqltest.Extended(t)
	g, target := NewWithT(t), startTarget(t)
	target.do(t, "SET GLOBAL local_infile = 1", "CREATE DATABASE app", "CREATE TABLE app.t (v varchar(2) PRIMARY KEY)")
	for _, values := range [][]string{{"long"}, {"a", "a"}} {
		l, err := rows.OpenLoader(t.Context(), target.db, rows.NewMeter(nil, nil), nil)
		check(t, err)
		defer l.Close()
		l.Begin(&schema.Table{Name: schema.Name{Schema: "app", Name: "t"}}, []rows.Field{rows.ValueField(schema.Column{Name: "v", DataType: "varchar"})})
		for _, v := range values {
			check(t, l.Add([]sql.RawBytes{[]byte(v)}))
		}
		g.Expect(l.Flush(t.Context())).To(MatchError(ContainSubstring("with 1 warnings")))
	}
}
