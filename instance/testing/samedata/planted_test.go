package samedata

import (
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/instance/testing/samedata/judge"
)

const original = `CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, f float DEFAULT 139.6917, e enum('a', '😀'), v char(4)) AUTO_INCREMENT = 7;
	INSERT INTO t VALUES (1, 1.0000001, 'a', NULL), (2, 0, 'a', 'b');
	CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE);
	CREATE TRIGGER one BEFORE INSERT ON child FOR EACH ROW SET @a = 1;
	CREATE TRIGGER two BEFORE INSERT ON child FOR EACH ROW FOLLOWS one SET @a = 2;
	CREATE SQL SECURITY INVOKER VIEW v AS SELECT id FROM t;
	CREATE PROCEDURE p() DO 1;
	CREATE EVENT e ON SCHEDULE AT '2037-01-01' DISABLE DO SET @a = 3;
	CREATE TABLE days (id int PRIMARY KEY, ts timestamp NULL, day date AS (DATE(ts)) VIRTUAL, KEY (day));
	INSERT INTO days (id, ts) VALUES (1, FROM_UNIXTIME(86399));
	CREATE TABLE hours (id int PRIMARY KEY, ts timestamp NULL /*!80013 , KEY ((HOUR(ts))) */);
	INSERT INTO hours VALUES (1, FROM_UNIXTIME(86399));
	GRANT PROCESS ON *.* TO app@localhost`

func TestTheJudgeNoticesPlantedDifferences(t *testing.T) {
	mysqltest.Extended(t)
	s := startSource(t, mysqltest.Root(t))
	observe := func(t *testing.T, script string) judge.Observation {
		c := written(generate.Plain, script, "INSERT INTO d.t (e) VALUES (2)")
		s.reset(t, c.Settings)
		requireAccepted(t, c, s.build(t, c, generate.Data, generate.Access))
		o, err := s.observe(t, s.workload(t, c))
		check(t, err)
		// The password has a new salt each time.
		delete(o, judge.Question{Aspect: judge.Account, Text: "SHOW CREATE USER `app`@`localhost`"})
		return o
	}
	want := observe(t, original)
	if differences := judge.Compare(want, observe(t, original)); len(differences) > 0 {
		t.Fatalf("equal servers differ: %s", differences)
	}
	type plant struct {
		name, old, new string
		aspect         judge.Aspect
	}
	plants := []plant{
		{"a missing row", ", (2, 0, 'a', 'b')", "", judge.Dump},
		{"NULL as text", "'a', NULL", "'a', 'NULL'", judge.Read},
		{"the last bit of a float", "1.0000001", "1", judge.Read},
		{"a rounded default", "139.6917", "139.692", judge.Reread},
		{"an unused label", "😀", "?", judge.Reread},
		{"the next ID", "= 7", "= 3", judge.Probe},
		{"a collation", "char(4)", "char(4) COLLATE utf8mb4_bin", judge.Dump},
		{"a foreign key's action", " ON DELETE CASCADE", "", judge.Dump},
		{"the order of triggers", "FOLLOWS", "PRECEDES", judge.Dump},
		{"a view's security", "INVOKER", "DEFINER", judge.Dump},
		{"a routine's SQL mode", "CREATE PROCEDURE", "SET sql_mode = '';\nCREATE PROCEDURE", judge.Dump},
		{"an event's status", "DISABLE", "ENABLE", judge.Dump},
		{"a grant", "PROCESS", "RELOAD", judge.Account},
		{"a denied write", "GRANT PROCESS ON *.* TO", "REVOKE INSERT ON d.* FROM", judge.Probe},
		{"an index of a virtual column", "INSERT INTO days", "SET time_zone = '+09:00';\nINSERT INTO days", judge.Read},
	}
	if mysqltest.IsMySQL(t) {
		plants = append(plants, plant{"a functional index", "INSERT INTO hours", "SET time_zone = '+09:00';\nINSERT INTO hours", judge.Read})
	}
	for _, p := range plants {
		t.Run(p.name, func(t *testing.T) {
			differences := judge.Compare(want, observe(t, strings.Replace(original, p.old, p.new, 1)))
			if !slices.ContainsFunc(differences, func(d judge.Difference) bool { return d.Aspect == p.aspect }) {
				t.Errorf("no difference in the %s, only %s", p.aspect, differences)
			}
		})
	}
}
