package job_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

var (
	undoCount = flag.Int("undos", 30, "how many generated undos to run")
	undoSeed  = flag.Uint64("undo-seed", 1, "the seed of the first generated schema")
)

// columnKind is a column type with some of its values.
type columnKind struct {
	definition string
	values     []string
}

func columnKinds(t *testing.T) []columnKind {
	t.Helper()
	texts := []string{"''", "'a'", "'A'", "'a '", "'é''\\\\'", "REPEAT('x', 9)"}
	kinds := []columnKind{
		{"tinyint", []string{"-128", "0", "127"}},
		{"smallint unsigned", []string{"0", "65535"}},
		{"mediumint", []string{"-8388608", "7"}},
		{"int unsigned zerofill", []string{"4294967295", "1"}},
		{"bigint unsigned", []string{"18446744073709551615", "18446744073709551614"}},
		{"float", []string{"1.1", "-3e38", "1e-30"}},
		{"double", []string{"0.1", "1.7976931348623157e308", "0.30000000000000004"}},
		{"decimal(65,30)", []string{"-1.000000000000000000000000000001", "99999999999999999999999999999999999"}},
		{"decimal(5,0)", []string{"-99999", "3"}},
		{"bit(1)", []string{"0", "1"}},
		{"bit(13)", []string{"8191", "256"}},
		{"bit(64)", []string{"18446744073709551615", "1"}},
		{"year", []string{"0", "1901", "2155"}},
		{"date", []string{"'0000-00-00'", "'2024-02-29'", "'2024-00-10'"}},
		{"time(3)", []string{"'-838:59:59'", "'-00:00:00.001'", "'12:00:00.5'"}},
		{"time", []string{"'00:00:00'", "'838:59:59'"}},
		{"datetime(6)", []string{"'9999-12-31 23:59:59.999999'", "'0000-00-00 00:00:00'", "'2026-10-25 02:30:00.000001'"}},
		{"timestamp(1) NULL", []string{"'2026-10-25 02:30:00.1'", "'0000-00-00 00:00:00'", "'1970-01-02 00:00:01'"}},
		{"timestamp NULL ON UPDATE CURRENT_TIMESTAMP", []string{"'2001-01-01 00:00:00'"}},
		{"char(10) CHARACTER SET latin1", texts},
		{"char(200) CHARACTER SET utf8mb4", texts},
		{"varchar(20) CHARACTER SET utf16", texts},
		{"varchar(300) COLLATE utf8mb4_general_ci", append(slices.Clone(texts), "REPEAT('😀', 300)")},
		{"binary(4)", []string{"x'00'", "x'ff0020'", "''"}},
		{"varbinary(255)", []string{"x'00'", "x'0000'", "REPEAT(x'ff', 255)"}},
		{"tinytext", texts},
		{"blob", []string{"''", "REPEAT(x'80', 20000)"}},
		{"mediumtext", []string{"'a'", "REPEAT('y', 70000)"}},
		{"longblob", []string{"x'01'", "REPEAT(x'00', 300000)"}},
		{"enum('a','😀','😁','it''s')", []string{"1", "2", "3", "4", "'invalid'"}},
		{"set(" + labels(64) + ")", []string{"''", "'l63'", "'l0,l63'"}},
		{"set(" + labels(20) + ")", []string{"'l19'", "'l1,l2'"}},
		{"enum(" + labels(300) + ")", []string{"'l299'", "'l0'"}},
		{"json", []string{`'{"a": 1.0}'`, `'{"a": 1}'`, `'null'`, `JSON_ARRAY(CAST(1.50 AS DECIMAL(4,2)), DATE'2020-01-01')`}},
		{"geometry", []string{"POINT(1, 2)", "ST_GeomFromText('LINESTRING(0 0, 0.1 1e10)')"}},
		{"varchar(30) AS (CONCAT(u, 'x')) VIRTUAL", nil},
		{"bigint AS (u * 2) STORED", nil},
	}
	if !mysqltest.IsMySQL(t) {
		return append(kinds, columnKind{"inet6", []string{"'::1'", "'1::'"}}, columnKind{"uuid", []string{"'123e4567-e89b-12d3-a456-426655440000'"}},
			columnKind{"text COMPRESSED", []string{"'a'", "REPEAT('z', 9000)"}}, columnKind{"varchar(255) COMPRESSED CHARACTER SET latin1", texts})
	}
	if mysqltest.Flavor(t).Version.Major >= 9 {
		kinds = append(kinds, columnKind{"vector(3)", []string{"STRING_TO_VECTOR('[1,2,3]')", "STRING_TO_VECTOR('[0.1]')"}})
	}
	return kinds
}

func labels(count int) string {
	all := make([]string, count)
	for i := range all {
		all[i] = fmt.Sprintf("'l%d'", i)
	}
	return strings.Join(all, ",")
}

// workload generates a schema of a parent, a child and an audit table that triggers fill, and statements for it.
type workload struct {
	*rand.Rand
	columns map[string][]columnKind
	// key returns the SQL value of the nth key.
	key func(n int) string
	// fresh is the last key or unique value that was issued.
	fresh int
}

const seededRows = 12

func pick[T any](w *workload, all ...T) T { return all[w.IntN(len(all))] }

func (w *workload) schema(kinds []columnKind) []string {
	keyType := pick(w, "int", "bigint unsigned", "varchar(12)", "binary(6)")
	if w.key = strconv.Itoa; strings.Contains(keyType, "(") {
		w.key = func(n int) string { return fmt.Sprintf("'%06d'", n) }
	}
	w.columns = map[string][]columnKind{}
	columns := func(table string) (text string) {
		for i := range 2 + w.IntN(8) {
			kind := pick(w, kinds...)
			w.columns[table], text = append(w.columns[table], kind), text+fmt.Sprintf(", c%d %s", i, kind.definition)
		}
		return text
	}
	rule := func() string { return pick(w, "CASCADE", "SET NULL", "RESTRICT", "RESTRICT") }
	return []string{
		"CREATE TABLE parent (id " + keyType + " NOT NULL, u int UNIQUE, touched bigint" + columns("parent") + ", PRIMARY KEY (id))",
		fmt.Sprintf("CREATE TABLE child (id %s NOT NULL, u int, p %[1]s%s, %s, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE %s ON UPDATE %s)",
			keyType, columns("child"), pick(w, "PRIMARY KEY (id)", "UNIQUE KEY (id)", "PRIMARY KEY (u, id), KEY (id)"), rule(), rule()),
		"CREATE TABLE audit (n bigint PRIMARY KEY, what varchar(20))",
		"CREATE TRIGGER touch BEFORE UPDATE ON parent FOR EACH ROW SET NEW.touched = @n",
		"CREATE TRIGGER added AFTER INSERT ON " + pick(w, "parent", "child") + " FOR EACH ROW INSERT INTO audit VALUES (@n := @n + 1, 'added')",
		"CREATE TRIGGER removed AFTER DELETE ON parent FOR EACH ROW INSERT INTO audit VALUES (@n := @n + 1, 'removed')",
	}
}

func (w *workload) next() int {
	w.fresh++
	return w.fresh
}

// assignments sets some columns of a table.
func (w *workload) assignments(table string, share float64) (all []string) {
	for i, kind := range w.columns[table] {
		if kind.values != nil && w.Float64() < share {
			all = append(all, fmt.Sprintf("c%d = %s", i, pick(w, append(slices.Clone(kind.values), "NULL")...)))
		}
	}
	if table == "child" && w.Float64() < share {
		all = append(all, "p = "+w.key(w.IntN(seededRows)))
	}
	return all
}

func (w *workload) insert(table string, key int) string {
	set := append(w.assignments(table, 1), "id = "+w.key(key), fmt.Sprint("u = ", w.next()))
	return "INSERT INTO " + table + " SET " + strings.Join(set, ", ")
}

// statement returns a change. A careless one may hit many rows. Any other names its row and writes a new value to it, so that
// its effect does not depend on earlier changes.
func (w *workload) statement(careless bool) string {
	table, where := pick(w, "parent", "child", "child"), " WHERE id = "+w.key(w.IntN(seededRows))
	set := append(w.assignments(table, 0.3), fmt.Sprint("u = ", w.next()))
	if careless && w.IntN(2) == 0 {
		where, set[len(set)-1] = " WHERE id < "+w.key(w.IntN(seededRows/2))+" ORDER BY id", fmt.Sprint("u = u + ", 1000*w.next())
	}
	switch w.IntN(8) {
	case 0, 1:
		return w.insert(table, w.next())
	case 2:
		return "DELETE FROM " + table + where
	case 3:
		set = append(set, "id = "+w.key(w.next()))
	}
	return "UPDATE " + table + " SET " + strings.Join(set, ", ") + where
}

// step is a statement with the session's state that it and its triggers read.
func (w *workload) step(statement string) []string {
	n := w.next()
	return []string{fmt.Sprintf("SET @n = %d, timestamp = %d", 100*n, 1700000000+n), statement}
}

// transact runs a transaction on the live database. It returns the steps that changed rows, and its GTID if there were any.
func (u *undoer) transact(t *testing.T, w *workload, careless bool) (steps []string, gtid string) {
	t.Helper()
	u.do(t, "BEGIN")
	for range 1 + w.IntN(3) {
		step := w.step(w.statement(careless))
		u.do(t, step[0])
		// A statement may violate a key, and has no effect then.
		if result, err := u.client.ExecContext(t.Context(), step[1]); err == nil {
			if changed, _ := result.RowsAffected(); changed > 0 {
				steps = append(steps, step...)
			}
		}
	}
	if u.do(t, "SET timestamp = DEFAULT", "COMMIT"); steps == nil {
		return nil, ""
	}
	return steps, u.lastGTID(t)
}

// refusalKind reduces a message to its cause, for the tally.
var refusalKind = regexp.MustCompile(`cascaded|changed since|without their parent|unique value`)

// undoOne runs transactions, undoes some, and compares the result with a replay of the others. It returns the outcome.
func (u *undoer) undoOne(t *testing.T, w *workload) string {
	t.Helper()
	replay := []string{"SET foreign_key_checks = 0, @n = 0", "DELETE FROM child", "DELETE FROM parent", "DELETE FROM audit", "SET foreign_key_checks = 1"}
	for _, table := range []string{"parent", "child"} {
		for key := range seededRows {
			replay = append(replay, w.step(w.insert(table, key))...)
		}
	}
	u.do(t, "USE live")
	u.commit(t, replay...)
	var victims []string
	for n := 0; n < 4 || victims == nil; n++ {
		careless := victims == nil || w.IntN(6) == 0
		switch steps, gtid := u.transact(t, w, careless); {
		case !careless:
			replay = append(replay, steps...)
		case gtid != "":
			victims = append(victims, gtid)
		}
	}
	before := u.rows(t, "live")
	_, err := u.undo(t, strings.Join(victims, ","), protocol.Undo{}, "")
	want, outcome := before, "undone"
	if cause := protocol.CauseOf(err); err == nil {
		u.do(t, "USE replayed")
		u.commit(t, append(replay, "SET timestamp = DEFAULT")...)
		want = u.rows(t, "replayed")
	} else if outcome = refusalKind.FindString(err.Error()); outcome == "" || cause != protocol.CauseNotUndoable && cause != protocol.CauseRowsChanged {
		t.Fatalf("undoing %s failed with %s: %v", victims, cause, err)
	}
	if got := u.rows(t, "live"); got != want {
		t.Fatalf("%s: %s. These rows are\n%.3000q\nand should be\n%.3000q", victims, outcome, linesOnlyIn(got, want), linesOnlyIn(want, got))
	}
	return outcome
}

func linesOnlyIn(a, b string) []string {
	return slices.DeleteFunc(strings.Split(a, "\n"), func(line string) bool { return slices.Contains(strings.Split(b, "\n"), line) })
}

func TestAGeneratedUndoEqualsAReplayWithoutItsTransactionsOrChangesNothing(t *testing.T) {
	mysqltest.Extended(t)
	const perSchema = 5
	u, kinds, outcomes := newUndoer(t, nil), columnKinds(t), map[string]int{}
	u.do(t, "SET sql_mode = '', NAMES utf8mb4")
	for n := range *undoCount / perSchema {
		seed := *undoSeed + uint64(n)                                           // #nosec G115 -- a count
		w := &workload{Rand: rand.New(rand.NewPCG(seed, 0)), fresh: seededRows} // #nosec G404 -- a test
		definitions := w.schema(kinds)
		t.Logf("-undo-seed %d: %.1000s", seed, strings.Join(definitions[:2], "; "))
		for _, database := range []string{"live", "replayed"} {
			u.do(t, "DROP DATABASE IF EXISTS "+database, "CREATE DATABASE "+database+" CHARACTER SET utf8mb4", "USE "+database)
			u.do(t, definitions...)
		}
		for range perSchema {
			outcomes[u.undoOne(t, w)]++
		}
		u.forgetArchivedLogs(t)
	}
	if t.Logf("outcomes: %v", outcomes); outcomes["undone"] < *undoCount/4 {
		t.Errorf("only %d of %d transactions were undone", outcomes["undone"], *undoCount)
	}
}

// forgetArchivedLogs keeps archive from reading the same files again and again.
func (u *undoer) forgetArchivedLogs(t testing.TB) {
	t.Helper()
	u.archive(t)
	u.do(t, "FLUSH BINARY LOGS")
	files := u.binlogs(t)
	u.do(t, "PURGE BINARY LOGS TO '"+filepath.Base(files[len(files)-1])+"'")
}
