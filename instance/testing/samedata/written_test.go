package samedata

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// written returns a case in the database d. A semicolon at the end of a line separates statements.
func written(settings generate.Settings, data, probes string) generate.Case {
	c := generate.Case{Settings: settings}
	add := func(kind generate.Kind, script string) {
		for text := range strings.SplitSeq(script, ";\n") {
			c.Statements = append(c.Statements, generate.Statement{Kind: kind, Text: strings.TrimSpace(text)})
		}
	}
	add(generate.Access, "CREATE USER app@localhost IDENTIFIED BY '"+generate.Password+"';\nGRANT ALL ON d.* TO app@localhost")
	add(generate.Data, "CREATE DATABASE d;\nUSE d;\n"+data)
	add(generate.Probe, probes)
	return c
}

func requireAccepted(t *testing.T, whole, accepted generate.Case) {
	t.Helper()
	for _, statement := range whole.SQL(generate.Data) {
		if !slices.Contains(accepted.SQL(generate.Data), statement) {
			t.Fatalf("the source rejected %s", statement)
		}
	}
}

const (
	virtualDay = "CREATE TABLE t (id int PRIMARY KEY, ts timestamp(6) NULL, day date AS (DATE(ts)) VIRTUAL, KEY (day));\n"
	storedDay  = "CREATE TABLE t (id int PRIMARY KEY, ts timestamp(6) NULL, day date AS (ts) STORED);\n"
	hourIndex  = "CREATE TABLE t (id int PRIMARY KEY, ts timestamp(6) NULL, KEY ((HOUR(ts))));\n"
	nights     = "INSERT INTO t (id, ts) VALUES (1, '2020-01-02 00:30:00.5'), (2, '2020-07-02 00:30'), (3, '2020-07-02 23:30'), (4, NULL), (5, 0)"
	hideDay    = "ALTER TABLE t ALTER INDEX day /*!80000 INVISIBLE */ /*M! IGNORED */"
	showDay    = "ALTER TABLE d.t ALTER INDEX day /*!80000 VISIBLE */ /*M! NOT IGNORED */"
	inUTC      = "SET time_zone = '+00:00';\n"
)

// regressions are the smallest inputs of fixed faults. They do not change with the generator.
var regressions = []struct {
	name, zone, mode, data, probes string
	only                           flavor.Flavor
	refused                        bool
	// seriesMayRefuse: some series compute other values than their predecessors.
	seriesMayRefuse bool
}{
	{
		name: "labels that the server does not show",
		data: `CREATE TABLE t (e enum('why?', '😀', 'it''s,)') NOT NULL DEFAULT '😀', s set('😀', '😁', '?') COLLATE utf8mb4_bin DEFAULT '😁,?',
			w enum('a', '😀') CHARACTER SET utf16, b enum('a', x'ff') CHARACTER SET binary, j enum('a', x'ed40') CHARACTER SET cp932);
			INSERT INTO t VALUES (2, 7, 2, 2, 2), (1, 1, 1, 1, 1)`,
	},
	{name: "an unused four-byte label", data: "CREATE TABLE t (e enum('a', '😀'))", probes: "INSERT INTO d.t VALUES (2)"},
	{name: "an unused question mark", data: "CREATE TABLE t (e enum('y', 'n', '?'))", probes: "INSERT INTO d.t VALUES (3)"},
	{name: "float defaults", data: "CREATE TABLE t (a float DEFAULT 139.6917, b float NOT NULL DEFAULT -3.4028234e38, c float unsigned DEFAULT 16777215)"},
	{name: "string defaults", data: `CREATE TABLE t (a char(3) CHARACTER SET cp932 DEFAULT x'ed40', b char(3) CHARACTER SET sjis DEFAULT x'815f',
		c char(3) CHARACTER SET utf16 NOT NULL DEFAULT '😀', d binary(3) DEFAULT x'ff3f', e char(4) NOT NULL DEFAULT 'why?' COMMENT ' DEFAULT 1')`},
	{name: "a virtual column in the server's zone", zone: "+09:00", data: virtualDay + nights},
	{name: "a virtual column in a named zone", zone: generate.NamedZone, data: virtualDay + nights},
	{name: "a virtual column in UTC", zone: "+09:00", data: virtualDay + inUTC + nights},
	{name: "a virtual column in an unknown zone", data: virtualDay + "SET time_zone = '+05:00';\n" + nights, refused: true},
	{name: "a stored column in the server's zone", zone: "+09:00", data: storedDay + nights},
	{name: "a stored column in UTC", zone: "+09:00", data: storedDay + inUTC + nights},
	{name: "a stored column in an unknown zone", data: storedDay + "SET time_zone = '+05:00';\n" + nights, refused: true},
	{name: "a functional index in the server's zone", zone: "+09:00", data: hourIndex + nights, only: flavor.MySQL},
	{name: "a functional index in UTC", zone: "+09:00", data: hourIndex + inUTC + nights, only: flavor.MySQL},
	{name: "an invisible index in UTC", zone: "+09:00", data: virtualDay + inUTC + nights + ";\n" + hideDay, probes: showDay},
	{name: "an invisible index in the server's zone", zone: "+09:00", data: virtualDay + nights + ";\n" + hideDay, probes: showDay},
	{name: "an invisible index in an unknown zone", data: virtualDay + "SET time_zone = '+05:00';\n" + nights + ";\n" + hideDay, refused: true},
	{
		name: "a later part of a functional index in UTC", zone: "+09:00", only: flavor.MySQL,
		data:   "CREATE TABLE t (id int, b binary(2) DEFAULT x'ff00', ts timestamp(6) NULL, KEY k (id, b, (HOUR(ts))));\n" + inUTC + nights,
		probes: inUTC + "SELECT id FROM d.t FORCE INDEX (k) WHERE id = 3 AND b = x'ff00' AND HOUR(ts) = 23",
	},
	{
		name: "a local time in a check and a column", zone: "+09:00",
		data:   "CREATE TABLE t (ts timestamp NULL, late int AS (ts > '2020-01-02') VIRTUAL, CHECK (ts >= '2020-01-01 02:30'));\nINSERT INTO t (ts) VALUES ('2020-01-02 01:00')",
		probes: "INSERT INTO d.t (ts) VALUES ('2020-01-01 02:00')",
	},
	{name: "a local time in a default", zone: "+09:00", only: flavor.MariaDB, refused: true, data: "CREATE TABLE t (ts timestamp DEFAULT (COALESCE('2020-01-02')))"},
	{name: "the present in a default", zone: "+09:00", data: "CREATE TABLE t (ts timestamp DEFAULT (NOW() + INTERVAL 1 DAY), n int DEFAULT (UNIX_TIMESTAMP()))"},
	{
		name: "a negative difference of unsigned numbers", mode: "NO_UNSIGNED_SUBTRACTION", only: flavor.MySQL,
		data: "CREATE TABLE t (u int unsigned, s bigint AS (u - 3) STORED, v bigint AS (u - 4), KEY (v));\nINSERT INTO t (u) VALUES (1)",
	},
	{
		name: "an index of a negative difference", mode: "NO_UNSIGNED_SUBTRACTION", only: flavor.MySQL, refused: true,
		data: "CREATE TABLE t (u int unsigned, KEY ((u - 3)))",
	},
	{
		name: "a stored padded string", mode: "PAD_CHAR_TO_FULL_LENGTH", only: flavor.MySQL,
		data: "CREATE TABLE t (c char(5), g varchar(5) AS (UPPER(c)) STORED);\nINSERT INTO t (c) VALUES ('a')",
	},
	{
		name: "parameters with the collation of another database", probes: "SELECT d.f(1, 'a', 'b')",
		data: `CREATE DATABASE other COLLATE latin1_bin;
USE other;
CREATE FUNCTION d.f(n decimal(5,2), a text, b text CHARSET ascii) RETURNS text DETERMINISTIC RETURN CONCAT(COLLATION(a), COLLATION(b))`,
	},
	{name: "a check with one of two codes", only: flavor.MariaDB, refused: true, data: "CREATE TABLE t (c char(1) CHARSET cp932, CHECK (c >= x'ed40'))"},
	{name: "a check with a character of one code", data: "CREATE TABLE t (c char(1) CHARSET cp932, CHECK (c >= '表'))"},
	{name: "a virtual quotient", seriesMayRefuse: true, data: "CREATE TABLE t (n int, q double AS (n / 7));\nINSERT INTO t (n) VALUES (2)"},
	{name: "a rounded quotient", data: "CREATE TABLE t (n int, q double AS (ROUND(n / 7, 2)) STORED);\nINSERT INTO t (n) VALUES (2)"},
	{
		name: "the signs of integers in JSON", probes: "SELECT j, JSON_TYPE(j), JSON_TYPE(JSON_EXTRACT(j, '$.a[0]')) FROM d.t",
		data: `CREATE TABLE t (j json);
INSERT INTO t VALUES (JSON_OBJECT('a', CAST(1 AS UNSIGNED))), (JSON_OBJECT('a', JSON_ARRAY(4294967296, NULL))), ('{"a": 4294967296}'),
(JSON_EXTRACT(JSON_ARRAY(CAST(1 AS UNSIGNED)), '$[0]')), (JSON_OBJECT('a', 1.5))`,
	},
	{name: "a view's strings with a character set", data: `CREATE VIEW v AS SELECT _latin1 x'e9' AS a, _utf8mb4'é\\' AS b`},
	{name: "a check in the server's zone", zone: "+09:00", data: "CREATE TABLE t (ts timestamp NULL, CHECK (HOUR(ts) < 5));\nINSERT INTO t VALUES ('2020-01-01')"},
	{
		name: "the hour that occurs twice", zone: generate.NamedZone, refused: true,
		data: virtualDay + nights + ";\n" + inUTC + "INSERT INTO t (id, ts) VALUES (6, '2021-10-31 00:30'), (7, '2021-10-31 01:30')",
	},
	{
		name: "the hour that occurs twice, where the zone does not matter", zone: generate.NamedZone,
		data: "CREATE TABLE t (ts timestamp NULL, live int AS (ts IS NULL), KEY (live));\n" + inUTC + "INSERT INTO t (ts) VALUES ('2021-10-31 00:30'), ('2021-10-31 01:30')",
	},
	{name: "a compressed column's default", data: "CREATE TABLE t (c varchar(99) COMPRESSED DEFAULT '😀?')", only: flavor.MariaDB},
	{name: "an unreadable default", data: "CREATE TABLE t (c varchar(99) COMPRESSED NOT NULL DEFAULT '😀')", only: flavor.MariaDB, refused: true},
	{
		name: "a whole decimal in JSON", data: "CREATE TABLE t (j json);\nINSERT INTO t VALUES (JSON_ARRAY(CAST(5 AS DECIMAL)))",
		probes: "SELECT JSON_TYPE(JSON_EXTRACT(j, '$[0]')) FROM d.t",
	},
	{name: "quotes in a certificate's subject", data: `CREATE USER u REQUIRE SUBJECT '/CN=O''Neil' AND ISSUER '/O=a\\, b'`},
	{
		name: "an index of padded strings", mode: "PAD_CHAR_TO_FULL_LENGTH", only: flavor.MySQL,
		data: "CREATE TABLE t (c char(5), g int AS (CHAR_LENGTH(c)), KEY (g));\nINSERT INTO t (c) VALUES ('a')",
	},
	{name: "an index of a zero date", mode: "NO_ZERO_DATE", data: virtualDay + nights},
	{
		name: "stored columns that convert their values", mode: "TRADITIONAL", only: flavor.MySQL, seriesMayRefuse: true,
		data: `CREATE TABLE t (ts timestamp(6) NULL, a datetime AS (ts) STORED, b float AS (DAY(ts) / 7) STORED, c json AS (JSON_ARRAY(DAY(ts))) STORED,
e enum('x', 'y') AS (IF(ts IS NULL, 'x', 'y')) STORED, s varchar(9) COLLATE utf8mb4_unicode_ci AS (CONCAT('é', DAY(ts))) STORED);
INSERT INTO t (ts) VALUES ('2020-01-02 00:00:00.7'), (NULL)`,
	},
	{name: "the limit of a float with a scale", data: "CREATE TABLE t (f float(14,4));\nINSERT INTO t VALUES (1e30)"},
	{name: "an event with a high NOT", mode: "HIGH_NOT_PRECEDENCE", data: "CREATE EVENT e ON SCHEDULE AT '2037-01-01' DO DO 1"},
	{name: "an event's definer with an at sign", data: "CREATE USER 'a@b';\nCREATE DEFINER = 'a@b' EVENT e ON SCHEDULE AT '2037-01-01' DO DO 1"},
	{
		name: "a view on a function of another definer",
		data: "CREATE DEFINER = app@localhost FUNCTION f() RETURNS int DETERMINISTIC RETURN 1;\nCREATE VIEW v AS SELECT f() AS f",
	},
	{name: "programs of a latin1 client", mode: "ANSI_QUOTES", data: `SET NAMES latin1;
CREATE TABLE t (id int);
CREATE FUNCTION "fé"("aé" enum('é')) RETURNS enum('é') DETERMINISTIC COMMENT 'é' RETURN 'é';
CREATE EVENT "eé" ON SCHEDULE AT '2037-01-01' COMMENT 'é' DO SET @a = 'é';
CREATE TRIGGER "ré" BEFORE INSERT ON t FOR EACH ROW SET @a = 'é'`},
	{
		name: "programs that are older than their database's collation", probes: "SELECT d.f('a')",
		data: `ALTER DATABASE d COLLATE latin1_swedish_ci;
CREATE TABLE t (c varchar(64));
CREATE FUNCTION f(a varchar(9)) RETURNS varchar(64) DETERMINISTIC RETURN COLLATION(a);
CREATE TRIGGER r BEFORE INSERT ON t FOR EACH ROW BEGIN DECLARE v char(1) DEFAULT ''; SET NEW.c = COLLATION(v); END;
CREATE EVENT e ON SCHEDULE AT '2037-01-01' DO DO 1;
ALTER DATABASE d COLLATE utf8mb4_bin`,
	},
	{
		name: "an index that was computed without backslash escapes", only: flavor.MySQL, mode: "NO_BACKSLASH_ESCAPES", refused: true,
		data: `CREATE TABLE t (c char(9), KEY ((LOCATE('\\', c))));
INSERT INTO t VALUES ('a'), ('\\N')`,
	},
	{name: "an index of a backslash", only: flavor.MySQL, data: `CREATE TABLE t (c char(9), KEY ((LOCATE('\\', c))));
INSERT INTO t VALUES ('a'), ('\\N')`},
	{name: "unnamed checks of two tables", data: "CREATE TABLE t (a int, CHECK (a > 0));\nCREATE TABLE u (a int, CHECK (a > 0))"},
	{
		name: "a latin1 trigger on a table with an accent",
		data: "SET NAMES latin1;\nCREATE TABLE `té` (id int);\nCREATE TRIGGER r BEFORE INSERT ON `té` FOR EACH ROW SET @a = 'é'",
	},
	{name: "databases with names like the system's", data: `CREATE DATABASE Sys;
CREATE TABLE Sys.t AS SELECT 1 AS n;
CREATE DATABASE MySQL;
CREATE TABLE MySQL.user AS SELECT 1 AS n;
CREATE DATABASE cnmsql_restored;
CREATE TABLE cnmsql_restored._cnmsql_new_1 AS SELECT 1 AS n`},
	// On MariaDB the target of a Restore also has the operator's heartbeat.accounts, which the judge would report.
	{name: "a user's tables in heartbeat", only: flavor.MySQL, data: `CREATE DATABASE heartbeat;
CREATE TABLE heartbeat.pulse AS SELECT 1 AS n;
CREATE TABLE heartbeat.heartbeat AS SELECT 1 AS ts`},
	{name: "a foreign key to a key that is not unique", data: `SET foreign_key_checks = 1 /*!80400 , restrict_fk_on_non_standard_key = OFF */;
CREATE TABLE p (a int, KEY (a));
CREATE TABLE t (a int, KEY (a), FOREIGN KEY (a) REFERENCES p (a))`},
	{name: "an expression that warns", data: "CREATE TABLE t (d date, g date AS (d - INTERVAL 1 DAY) STORED);\nINSERT INTO t (d) VALUES (0)"},
	{
		name: "sequences in an expression", only: flavor.MariaDB,
		data: "CREATE SEQUENCE z;\nCREATE TABLE t (a int DEFAULT (NEXTVAL(z) - 1), b char(9) DEFAULT CONCAT(')', LASTVAL(z)) COMMENT 'c')",
	},
}

func TestFixedFaultsStayFixed(t *testing.T) {
	mysqltest.Extended(t)
	w := newWorld(t)
	for _, r := range regressions {
		if r.only != "" && (r.only == flavor.MySQL) != mysqltest.IsMySQL(t) {
			continue
		}
		t.Run(r.name, func(t *testing.T) {
			settings := generate.Settings{TimeZone: cmp.Or(r.zone, "+00:00"), SQLMode: r.mode, Collation: generate.Plain.Collation}
			c := written(settings, r.data, "INSERT INTO d.t () VALUES ();\n"+cmp.Or(r.probes, "DO 0"))
			accepted, verdicts := w.run(t, c, paths...)
			requireAccepted(t, c, accepted)
			for i, v := range verdicts {
				if v.symptom() != "" || v.refused() != r.refused && (!r.seriesMayRefuse || !w.crossesSeries(t)) {
					t.Errorf("%s: %s", paths[i].name, v)
				}
			}
		})
	}
}

func TestEveryPathNamesAFullTextIndexWithOtherStopwords(t *testing.T) {
	mysqltest.Extended(t)
	w := newWorld(t)
	const tables = `CREATE TABLE NAME_words (id int PRIMARY KEY, v text, FULLTEXT (v));
INSERT INTO NAME_words VALUES (1, 'about the band');
CREATE TABLE NAME_pairs (id int PRIMARY KEY, v text, FULLTEXT (v) /*!50706 WITH PARSER ngram */);
INSERT INTO NAME_pairs SELECT * FROM NAME_words`
	c := written(generate.Plain, strings.ReplaceAll(tables, "NAME", "usual")+";\nSET innodb_ft_enable_stopword = OFF;\n"+strings.ReplaceAll(tables, "NAME", "all"), "DO 0")
	accepted, verdicts := w.run(t, c, paths...)
	requireAccepted(t, c, accepted)
	for i, v := range verdicts {
		named := strings.Join(v.warnings, " ")
		if v.err != nil || !strings.Contains(named, "all_words") || !strings.Contains(named, "all_pairs") || strings.Contains(named, "usual_") {
			t.Errorf("%s: %v, with the warnings %s", paths[i].name, v.err, named)
		}
	}
}
