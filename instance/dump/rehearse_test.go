package dump

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

func TestReferencesAreFoundOutsideQuotesAndComments(t *testing.T) {
	for text, want := range map[string][]string{
		"SET a = md5 /* x */ (f(1, ','), g())":                   {"SELECT MD5(c,c)", "SELECT F(c,c)", "SELECT G()"},
		"SET a = `sha1`(b) /*!50000 + sha(b) */":                 {"SELECT `SHA1`(c)", "SELECT SHA(c)"},
		"INSERT INTO md5 (a) SELECT d.md5(1), 'md5(1)' # md5(1)": nil,
		"SELECT @@global.a, @b FROM mysql.proc WHERE @@c":        {"SELECT @@a", "SELECT 1 FROM `mysql`.`proc`", "SELECT @@c"},
		"PREPARE s FROM 'SELECT md5(?)'":                         {"SELECT MD5(c)"},
		"SELECT `a; DROP`(1), @@`b c`, @@":                       nil,
	} {
		var got []string
		for _, r := range schema.References(text, sqltoken.Mode{}) {
			got = append(got, r.Query)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestARehearsalNeedsNoKeysOrDirectories(t *testing.T) {
	got := withoutStorageOptions("(a int COMMENT 'TABLESPACE `a`') ENCRYPTION='Y' DATA DIRECTORY='/x/' `encrypted`=yes `PAGE_COMPRESSED`='ON'")
	NewWithT(t).Expect(got).To(Equal("(a int COMMENT 'TABLESPACE `a`')   `PAGE_COMPRESSED`='ON'"))
}

// compatible works on every series, or is already broken.
var compatible = []string{
	"CREATE DATABASE d", "USE d", "CREATE USER owner@localhost ACCOUNT LOCK", "GRANT ALL ON d.* TO owner@localhost",
	"CREATE TABLE md5 (id int AUTO_INCREMENT PRIMARY KEY, v varchar(64), h char(64) AS (SHA2(v, 256)) STORED) PARTITION BY HASH (id) PARTITIONS 2",
	"CREATE FUNCTION twice(a int) RETURNS int DETERMINISTIC RETURN IF(a IN (1, 2), CAST(a AS DECIMAL(4, 1)), COALESCE(a, 0)) * 2",
	"CREATE DEFINER = owner@localhost VIEW z AS SELECT twice(id) AS a FROM md5", "CREATE VIEW y AS SELECT COUNT(*) FROM z",
	"CREATE PROCEDURE fine() INSERT INTO md5 (v) VALUES (CONCAT('MD5(', NOW(), @@port))",
	"CREATE TRIGGER kept BEFORE INSERT ON md5 FOR EACH ROW SET NEW.v = UPPER(NEW.v)",
	"CREATE PROCEDURE never_worked() SELECT no_such_function(1) FROM mysql.no_such_table",
	"CREATE TABLE gone (v text)", "CREATE VIEW invalid AS SELECT MD5(v) FROM gone", "DROP TABLE gone", "CALL fine()",
}

// breakage is an object that works on every older series, and not on the tested one.
type breakage struct{ kind, name, definition string }

func breakages(t *testing.T) []breakage {
	if !mysqltest.IsMySQL(t) {
		return []breakage{
			{"procedure", "variable", "() SELECT @@innodb_change_buffering"},
			{"procedure", "shadowed", "() SELECT format_bytes(1)"},
		}
	}
	return []breakage{
		{"table", "stored", "(v text, h char(32) AS (MD5(v)) STORED)"},
		{"table", "indexed", "(v char(9), KEY ((SHA1(v))))"},
		{"table", "defaulted", "(v char(32) DEFAULT (MD5('a')))"},
		{"table", "checked", "(v text, CHECK (MD5(v) <> ''))"},
		{"view", "hashes", "AS SELECT MD5(v) FROM md5"},
		{"trigger", "hashing", "BEFORE UPDATE ON md5 FOR EACH ROW SET NEW.v = MD5(NEW.v)"},
		{"trigger", "reserved", "BEFORE DELETE ON md5 FOR EACH ROW BEGIN DECLARE library int; END"},
		{"function", "hash", "(v text) RETURNS text DETERMINISTIC RETURN sha (v)"},
		// Without STARTS, the second of its creation would be part of the definition.
		{"event", "nightly", "ON SCHEDULE EVERY 1 DAY STARTS '2020-01-01 00:00:00' DISABLE DO DO MD5('a')"},
		{"procedure", "variable", "() SELECT @@innodb_log_file_size"},
		{"procedure", "shadowed", "() SELECT vector_dim(1)"},
	}
}

func (b breakage) String() string {
	return b.kind + " " + schema.Name{Schema: "d", Name: b.name}.String()
}

func rehearseOn(t testing.TB, from, to server) (d rehearsal.Definitions, blocked, warned []string) {
	t.Helper()
	d, err := ReadDefinitions(t.Context(), from.db, mysqltest.Dialect(t), nil)
	check(t, err)
	problems, warnings, err := Rehearse(t.Context(), to.db, mysqltest.Dialect(t), bytes.NewReader(d.Data), nil)
	check(t, err)
	objects := func(list []rehearsal.Finding) (names []string) {
		for _, f := range list {
			t.Log(f.Sentence(5))
			names = append(names, f.Objects...)
		}
		return slices.Compact(slices.Sorted(slices.Values(names)))
	}
	return d, objects(problems), objects(warnings)
}

func TestWhatANewSeriesBreaksIsNamedInAdvance(t *testing.T) {
	mysqltest.Extended(t)
	for _, root := range olderRoots(t) {
		if mysqltest.DialectAt(root) != mysqltest.Dialect(t) {
			continue
		}
		socket := mysqltest.StartPlain(t, root)
		from := originOf(t, mysqltest.Connect(t, socket, "root", ""), socket)
		if from.get(t, "SELECT VERSION() LIKE '5.%'") == "1" {
			continue
		}
		to := startTarget(t)
		from.do(t, compatible...)
		from.do(t, "CREATE FUNCTION vector_dim(a int) RETURNS int DETERMINISTIC RETURN a", "CREATE FUNCTION format_bytes(a int) RETURNS int DETERMINISTIC RETURN a")
		for _, b := range breakages(t) {
			from.do(t, "CREATE "+b.String()+" "+b.definition)
			everyPathNames(t, from, to, b.String())
			from.do(t, "DROP "+b.String())
		}
		everyPathNames(t, from, to)
	}
}

// everyPathNames expects an upgrade, a seed and an import to refuse these objects, or to succeed if there are none.
func everyPathNames(t *testing.T, from origin, to server, want ...string) {
	t.Helper()
	g := NewWithT(t)
	reset := func() {
		to.do(t, "DROP DATABASE IF EXISTS d", "DROP USER IF EXISTS owner@localhost, migrate@localhost")
	}
	reset()
	_, blocked, warned := rehearseOn(t, from.server, to)
	g.Expect(blocked).To(ConsistOf(want))
	g.Expect(warned).To(ContainElement("view `d`.`invalid`"))
	judge := func(err error, refusal bool) {
		t.Helper()
		if len(want) == 0 {
			check(t, err)
			return
		}
		g.Expect(err).To(MatchError(ContainSubstring(want[0])))
		g.Expect(refusal).To(BeTrue(), "%v", err)
		g.Expect(to.get(t, "SELECT COUNT(*) FROM d.md5")).To(Equal("0"))
	}
	reset()
	_, err := copyInto(t.Context(), t, from, to)
	judge(err, errors.Is(err, ErrIncompatible))

	reset()
	var rows bytes.Buffer
	contents, err := Export(t.Context(), ExportOptions{Source: from.db, Dialect: mysqltest.Dialect(t), Schema: io.Discard, Rows: &rows, Objects: io.Discard})
	check(t, err)
	_, err = Import(t.Context(), ImportOptions{
		Target: to.db, Dialect: mysqltest.Dialect(t), Contents: contents, Loaded: func(int64) {}, Checked: func(int64) {},
		Rows: func(_ context.Context, offset, length int64) io.Reader {
			return bytes.NewReader(rows.Bytes()[offset : offset+length])
		},
	})
	judge(err, protocol.CauseOf(err) == protocol.CauseImportFailed)
}

func TestARehearsalFollowsTheDefinitionsAndExcusesWhatIsBroken(t *testing.T) {
	mysqltest.Extended(t)
	g, from := NewWithT(t), serverOf(t, mysqltest.Connect(t, mysqltest.StartPlain(t, mysqltest.Root(t)), "root", ""))
	from.do(t, "CREATE DATABASE d", "USE d", "CREATE TABLE a (id int AUTO_INCREMENT PRIMARY KEY)", "CREATE TABLE broken (id int) ENGINE = MERGE UNION = (gone)")
	if mysqltest.IsMySQL(t) {
		from.do(t, "CREATE TABLESPACE ts", "CREATE TABLE spaced (id int) TABLESPACE ts")
	} else {
		from.do(t, "CREATE SEQUENCE s", "CREATE TABLE history (id int DEFAULT NEXTVAL(s)) WITH SYSTEM VERSIONING",
			"INSTALL SONAME 'ha_archive'", "CREATE TABLE archived (id int) ENGINE = ARCHIVE")
	}
	first, blocked, warned := rehearseOn(t, from, startTarget(t))
	g.Expect(blocked).To(BeEmpty())
	g.Expect(warned).To(ConsistOf("table `d`.`broken`"))
	g.Expect(OpenTables(t.Context(), from.db)).To(And(Equal(first.Tables), HaveField("Unreadable", ConsistOf("`d`.`broken`"))))
	for _, step := range []struct {
		statement     string
		digest, shape bool
	}{
		{"INSERT INTO a VALUES ()", true, true},
		{"CREATE TABLE b LIKE a", false, true},
		{"ALTER TABLE b ADD v int", false, false},
	} {
		from.do(t, step.statement)
		now, err := ReadDefinitions(t.Context(), from.db, mysqltest.Dialect(t), nil)
		check(t, err)
		g.Expect([]bool{now.Digest == first.Digest, now.Shape == first.Shape}).To(Equal([]bool{step.digest, step.shape}), step.statement)
	}
}

func TestARehearsalNamesMissingEnginesCollationsAndPlugins(t *testing.T) {
	mysqltest.Extended(t)
	d, err := (&outline{
		Databases: []StoredDatabase{{Name: "d", Collation: "utf8mb4_gone_ci"}},
		Tables:    []outlinedTable{{Database: "d", Name: "t", Engine: "TokuDB"}},
		Installs:  []string{"CREATE FUNCTION fnv RETURNS INTEGER SONAME 'gone.so'"},
		Logins:    map[string][]string{"gone": {"ann@%"}},
	}).pack(protocol.TableCheck{})
	check(t, err)
	problems, warnings, err := Rehearse(t.Context(), startTarget(t).db, mysqltest.Dialect(t), bytes.NewReader(d.Data), nil)
	check(t, err)
	g, about := NewWithT(t), func(name string) OmegaMatcher { return HaveField("Objects", ConsistOf(name)) }
	g.Expect(problems).To(ConsistOf(about("account ann@%"), about("database `d`"), about("table `d`.`t`")))
	g.Expect(warnings).To(HaveLen(1))
}

// BenchmarkRehearsal reports the time for 10,000 tables over that for 1,000, without the start of the temporary server.
// With -short it uses 200 and 20.
func BenchmarkRehearsal(b *testing.B) {
	small := 1000
	if testing.Short() {
		small = 20
	}
	for b.Loop() {
		from, n := startTarget(b), 0
		from.do(b, "CREATE DATABASE d", "USE d")
		seconds := func(tables int) float64 {
			for ; n < tables; n++ {
				from.do(b, fmt.Sprintf("CREATE TABLE t%d (id int PRIMARY KEY, c%[1]d varchar(40))", n))
				if n%20 == 0 {
					from.do(b, fmt.Sprintf("CREATE VIEW v%d AS SELECT id FROM t%[1]d", n),
						fmt.Sprintf("CREATE TRIGGER g%d BEFORE INSERT ON t%[1]d FOR EACH ROW SET NEW.id = ABS(NEW.id)", n))
				}
			}
			to := startTarget(b)
			start := time.Now()
			if _, blocked, warned := rehearseOn(b, from, to); len(blocked)+len(warned) > 0 {
				b.Fatal(blocked, warned)
			}
			took := time.Since(start).Seconds()
			b.ReportMetric(took, fmt.Sprintf("s/%d-tables", tables))
			return took
		}
		base := seconds(small)
		b.ReportMetric(seconds(10*small)/base, "ratio")
	}
}

func TestProgramsWhoseImpliedCollationChangesAreNamed(t *testing.T) {
	mysqltest.Extended(t)
	if mysqltest.IsMySQL(t) || !mysqltest.Flavor(t).Version.AtLeast(11, 5, 0) {
		t.Skip("the server has no default for character_set_collations")
	}
	from, to := startTarget(t), startTarget(t)
	from.do(t, "SET GLOBAL character_set_collations = ''", "CREATE DATABASE d",
		"CREATE FUNCTION d.implied(s char(1) CHARSET utf8mb4) RETURNS int DETERMINISTIC RETURN s = 'a'",
		"CREATE FUNCTION d.stated(s char(1) CHARSET utf8mb4 COLLATE utf8mb4_bin) RETURNS char(20) DETERMINISTIC RETURN 'USING utf8mb4'",
		"CREATE VIEW d.converted AS SELECT CONVERT('ß' USING utf8mb4) = 'ss' AS x")
	_, _, warned := rehearseOn(t, from, to)
	NewWithT(t).Expect(warned).To(ConsistOf("function `d`.`implied`", "view `d`.`converted`"))
}
