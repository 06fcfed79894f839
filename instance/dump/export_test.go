package dump

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// plain is a server of any series and flavor.
type plain struct {
	server
	root, socket string
	dialect      *flavor.Dialect
}

func startAny(t *testing.T, root string) plain {
	t.Helper()
	socket := mysqltest.StartPlain(t, root, "--plugin-dir="+root+"/usr/lib/mysql/plugin", "--log-bin-trust-function-creators=ON", "--event-scheduler=OFF")
	db := mysqltest.Connect(t, socket, "root", "")
	return plain{serverOf(t, db), root, socket, mysqltest.DialectAt(root)}
}

// exported is the output of Export, with the contents as a backup stores them.
type exported struct {
	schema, rows, objects bytes.Buffer
	contents              Contents
}

func (p plain) export(t *testing.T, databases ...string) (*exported, error) {
	t.Helper()
	e := &exported{}
	contents, err := Export(t.Context(), ExportOptions{
		Source: p.db, Dialect: p.dialect, Databases: databases, Schema: &e.schema, Rows: &e.rows, Objects: &e.objects,
	})
	text, encodeErr := json.Marshal(contents)
	check(t, encodeErr)
	check(t, json.Unmarshal(text, &e.contents))
	return e, err
}

func (p plain) load(t *testing.T, e *exported) (Imported, error) {
	t.Helper()
	return Import(t.Context(), ImportOptions{
		Target: p.db, Dialect: p.dialect, Contents: e.contents, Loaded: func(int64) {}, Checked: func(int64) {},
		Rows: func(_ context.Context, offset, length int64) io.Reader {
			return io.NewSectionReader(bytes.NewReader(e.rows.Bytes()), offset, length)
		},
	})
}

// source runs the scripts in the server's own client.
func (p plain) source(t *testing.T, e *exported) {
	t.Helper()
	for _, script := range []*bytes.Buffer{&e.schema, &e.rows, &e.objects} {
		path := filepath.Join(t.TempDir(), "script.sql")
		check(t, os.WriteFile(path, script.Bytes(), 0o600))
		in, err := os.Open(path)
		check(t, err)
		c := mysqltest.Command(p.root, "usr/bin/mysql", "--no-defaults", "--socket="+p.socket, "--user=root", "--comments")
		c.Stdin = in
		mysqltest.Execute(t, c)
		check(t, in.Close())
	}
}

func (p plain) empty(t *testing.T) {
	t.Helper()
	_ = p.Exec(t.Context(), "ALTER DATABASE frozen READ ONLY = 0") // It may not exist.
	p.do(t, "SET foreign_key_checks = 0")
	for _, row := range p.query(t, "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN "+schema.SystemSchemas) {
		p.do(t, "DROP DATABASE "+flavor.Identifier(row[0]))
	}
}

func requireSame(t *testing.T, source, target plain, queries []string) {
	t.Helper()
	for _, query := range queries {
		if want, have := source.sorted(t, query), target.sorted(t, query); want != have {
			t.Errorf("%s\nsource: %.1500s\ntarget: %.1500s", query, want, have)
		}
	}
}

var definers = []string{
	"CREATE USER 'o''w`ner'@'%', rdsadmin@localhost", "GRANT ALL ON app.* TO 'o''w`ner'@'%', rdsadmin@localhost",
}

func exportsEverything(t *testing.T, source plain) {
	t.Helper()
	g, target := NewWithT(t), startAny(t, mysqltest.Root(t))
	source.do(t, slices.Concat(commonData(), commonObjects(), flavorData(t), []string{
		"CREATE DATABASE heartbeat", "CREATE TABLE app.`line\nbreak` (`a\nb` longblob)", "INSERT INTO app.`line\nbreak` VALUES (REPEAT(x'0a', 3000000)), ('')",
	})...)
	e, err := source.export(t)
	check(t, err)
	g.Expect(e.contents.Warnings).To(ConsistOf(ContainSubstring("`app`.`broken`")))
	queries := append(slices.DeleteFunc(slices.Clone(sameAnswers), func(q string) bool { return strings.HasPrefix(q, "SHOW") }),
		"SELECT EVENT_NAME, STATUS FROM information_schema.EVENTS", "SELECT LENGTH(`a\nb`), CRC32(`a\nb`) FROM app.`line\nbreak`")
	source.do(t, "DROP DATABASE heartbeat")
	before := target.query(t, settings)

	loaded, err := target.load(t, e)
	check(t, err)

	g.Expect(loaded.Definers).To(ContainElements(Definer{"o'w`ner", "%"}, Definer{"rdsadmin", "localhost"}))
	g.Expect(target.query(t, settings)).To(Equal(before))
	target.do(t, definers...)
	requireSame(t, source, target, queries)
	_, err = target.load(t, e)
	g.Expect(err).To(MatchError(ContainSubstring("not empty")))

	target.empty(t)
	_ = target.Exec(t.Context(), "DROP TABLESPACE space") // Only MySQL has it.
	target.source(t, e)
	requireSame(t, source, target, queries)
}

func TestExportIsReproducedByImportAndByTheClient(t *testing.T) {
	mysqltest.Extended(t)
	exportsEverything(t, startAny(t, mysqltest.Root(t)))
}

func TestExportOfAnOlderSeriesIsImported(t *testing.T) {
	mysqltest.Extended(t)
	for i, root := range olderRoots(t) {
		t.Run(fmt.Sprint(i), func(t *testing.T) { exportsEverything(t, startAny(t, root)) })
	}
}

// portable is what both flavors can hold.
var portable = []string{
	"SET NAMES utf8mb4 COLLATE utf8mb4_unicode_ci", "SET sql_mode = DEFAULT", "CREATE DATABASE shop COLLATE utf8mb4_unicode_ci", "USE shop",
	`CREATE TABLE item (id int AUTO_INCREMENT PRIMARY KEY, name varchar(20), l varchar(9) CHARACTER SET latin1, price decimal(9,2) CHECK (price >= 0),
		f float, b blob, e enum('a', 'b'), at timestamp(3) NULL DEFAULT CURRENT_TIMESTAMP(3), j json, g geometrycollection,
		h int INVISIBLE DEFAULT 4, twice decimal(10,2) AS (price * 2) STORED, KEY (name))`,
	`INSERT INTO item (name, l, price, f, b, e, j, h) VALUES ('😀''\\', 'é', 1.5, 1.2345678, x'00ff0a', 'b', '{"a": [1, "*/"]}', 7),
		(NULL, NULL, NULL, NULL, NULL, NULL, JSON_OBJECT('price', 10.50, 'day', DATE '2020-01-02', 's', '*/'), NULL)`,
	"CREATE TABLE part (id int PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2", "INSERT INTO part VALUES (1), (2)",
	"CREATE TABLE line (id int PRIMARY KEY, item int, FOREIGN KEY (item) REFERENCES item (id))", "INSERT INTO line VALUES (1, 1)",
	"CREATE FUNCTION vat(p decimal(9,2)) RETURNS decimal(9,2) DETERMINISTIC RETURN p * 1.2",
	"CREATE VIEW z_gross AS SELECT id, vat(price) AS gross FROM item", "CREATE VIEW a_total AS SELECT SUM(gross) AS total FROM z_gross",
	"CREATE TRIGGER tenfold BEFORE INSERT ON line FOR EACH ROW SET NEW.id = NEW.id * 10",
	"CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM line", "SET character_set_results = binary",
}

func TestImportIntoTheOtherFlavor(t *testing.T) {
	mysqltest.Extended(t)
	other := os.Getenv("CNMSQL_OTHER_FLAVOR_ROOT")
	if other == "" {
		t.Skip("no server of the other flavor: CNMSQL_OTHER_FLAVOR_ROOT is not set")
	}
	one, two := startAny(t, mysqltest.Root(t)), startAny(t, other)
	for _, pair := range [][2]plain{{one, two}, {two, one}} {
		source, target := pair[0], pair[1]
		t.Run("from "+string(source.dialect.Flavor), func(t *testing.T) {
			source.empty(t)
			target.empty(t)
			source.do(t, portable...)
			importsPortable(t, source, target)
			refusesByName(t, source, target)
		})
	}
}

func importsPortable(t *testing.T, source, target plain) {
	t.Helper()
	g, bytewise := NewWithT(t), map[flavor.Flavor]string{flavor.MySQL: "utf8mb4_0900_bin", flavor.MariaDB: "utf8mb4_nopad_bin"}
	source.do(t, "CREATE TABLE shop.word (w varchar(9) COLLATE "+bytewise[source.dialect.Flavor]+" PRIMARY KEY)", "INSERT INTO shop.word VALUES ('a'), ('a '), ('A')")
	source.do(t, "ALTER TABLE shop.word ADD g varchar(19) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin AS (CONCAT(w, 'e', CHAR(92, 195, 169 USING utf8mb4))) VIRTUAL")
	e, err := source.export(t)
	check(t, err)
	loaded, err := target.load(t, e)
	check(t, err)
	g.Expect(loaded.Rows).To(BeEquivalentTo(8))
	requireSame(t, source, target, []string{
		"SELECT * FROM shop.item", "SELECT h, CAST(f AS DOUBLE) FROM shop.item", "SELECT * FROM shop.part", "SELECT * FROM shop.line", "SELECT * FROM shop.word",
		"SELECT * FROM shop.a_total", "SELECT EVENT_NAME, STATUS FROM information_schema.EVENTS",
	})
	target.do(t, "INSERT INTO shop.line VALUES (2, 1)")
	g.Expect(target.get(t, "SELECT MAX(id) FROM shop.line")).To(Equal("20"))
}

func refusesByName(t *testing.T, source, target plain) {
	t.Helper()
	type inexact struct{ create, named string }
	cases := []inexact{
		{"CREATE TABLE t (c varchar(9) COLLATE utf8mb4_uca1400_ai_ci)", "table `odd`.`t`: the server has no collation utf8mb4_uca1400_ai_ci"},
		{"CREATE TABLE t (c uuid)", "column `odd`.`t`.`c`"},
		{"CREATE SEQUENCE t", "table `odd`.`t`"},
		{"CREATE TABLE t (c text DEFAULT 'x')", "table `odd`.`t`"},
		{"CREATE TABLE t (c int) ENGINE = MyISAM", "ENGINE = InnoDB"},
		{"SET sql_mode = EMPTY_STRING_IS_NULL; CREATE PROCEDURE p() SELECT 1", "procedure `odd`.`p`: the server has no SQL mode EMPTY_STRING_IS_NULL"},
		{"CREATE VIEW v AS SELECT NVL2(1, 2, 3) AS n, SYS_GUID() AS g", "view `odd`.`v`"},
		{"CREATE TABLE t (c timestamp NULL); INSERT INTO t VALUES ('2100-01-01')", "its 1 rows differ"},
	}
	if source.dialect.Flavor == flavor.MySQL {
		cases = []inexact{
			{"CREATE TABLE t (c varchar(9) COLLATE utf8mb4_ja_0900_as_cs_ks)", "table `odd`.`t`: the server has no collation utf8mb4_ja_0900_as_cs_ks"},
			{"CREATE TABLE t (c int, CHECK (c > 0) NOT ENFORCED)", "NOT ENFORCED"},
			{`CREATE TABLE t (c text DEFAULT ('C:\\temp'))`, "table `odd`.`t`"},
			{"CREATE TABLE t (c text DEFAULT ('é'))", "table `odd`.`t`"},
			{"CREATE TABLE t (c point NOT NULL SRID 4326)", "SRID 4326"},
			{"CREATE TABLE t (c int, KEY ((c + 1)))", "table `odd`.`t`"},
			{"CREATE TABLE t (c int, d varchar(99) AS (JSON_OBJECT('bb', c, 'a', c)) STORED); INSERT INTO t (c) VALUES (1)", "table `odd`.`t`: it has a generated column"},
		}
	}
	for _, tc := range cases {
		target.empty(t)
		source.do(t, "SET sql_mode = DEFAULT", "DROP DATABASE IF EXISTS odd", "CREATE DATABASE odd COLLATE utf8mb4_bin", "USE odd")
		source.do(t, strings.Split(tc.create, "; ")...)
		e, err := source.export(t, "odd")
		check(t, err)
		if _, err = target.load(t, e); protocol.CauseOf(err) != protocol.CauseImportFailed || !strings.Contains(err.Error(), tc.named) {
			t.Errorf("%s: the error does not name %s: %v", tc.create, tc.named, err)
		}
	}
}

func TestExportRefusesWhatItCannotCopy(t *testing.T) {
	mysqltest.Extended(t)
	source := startAny(t, mysqltest.Root(t))
	source.empty(t)
	inexact := "CREATE TABLE odd.t (c int) WITH SYSTEM VERSIONING"
	if mysqltest.IsMySQL(t) {
		inexact = "CREATE TABLE odd.t (c int) ENGINE = MyISAM"
	}
	source.do(t, "CREATE DATABASE odd", inexact, "CREATE DATABASE other", "CREATE VIEW other.v AS SELECT c FROM odd.t")
	for database, named := range map[string]string{"odd": "`odd`.`t`", "it's": "`it's`"} {
		if _, err := source.export(t, database); protocol.CauseOf(err) != protocol.CauseNotDumpable || !strings.Contains(err.Error(), named) {
			t.Errorf("%s: the error does not name %s: %v", database, named, err)
		}
	}
	e, err := source.export(t, "other")
	check(t, err)
	source.empty(t)
	loaded, err := source.load(t, e)
	check(t, err)
	NewWithT(t).Expect(loaded.Warnings).To(ConsistOf(ContainSubstring("`other`.`v`")))
}

func TestScriptsLoadEachTableInItsTimeZone(t *testing.T) {
	mysqltest.Extended(t)
	s := startAny(t, mysqltest.Root(t))
	s.empty(t)
	s.do(t, "SET GLOBAL time_zone = '+09:00'", "SET time_zone = '+09:00'", "CREATE DATABASE app", "USE app",
		"CREATE TABLE a (ts timestamp NULL, day date AS (DATE(ts)) STORED)", "CREATE TABLE b (ts timestamp NULL)",
		"INSERT INTO a (ts) VALUES ('2020-01-02')", "INSERT INTO b VALUES ('2020-01-02')")
	e, err := s.export(t)
	check(t, err)
	s.empty(t)
	s.source(t, e)
	NewWithT(t).Expect(s.query(t, "SELECT * FROM app.a, app.b")).To(Equal([][]string{{"2020-01-02 00:00:00", "2020-01-02", "2020-01-02 00:00:00"}}))
}
