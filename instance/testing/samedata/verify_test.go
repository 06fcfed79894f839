package samedata

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/survey"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/instance/testing/samedata/generate"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/testing/hostedtest"
)

func inventoryOf(t *testing.T, db *sql.DB, source bool) tablecompare.Inventory {
	t.Helper()
	s, err := survey.Begin(t.Context(), db, survey.Options{Dialect: mysqltest.Dialect(t), Source: source})
	check(t, err)
	readers, err := dump.OpenReaders(t.Context(), db, dump.SnapshotOptions{Dialect: mysqltest.Dialect(t), Workers: 2, Paused: true}, nil)
	check(t, err)
	defer readers.Close()
	found, err := s.Finish(t.Context(), readers.Sessions, func(int32) {})
	check(t, err)
	return found
}

// verify returns the objects that replica verify would not call equal.
func (w *world) verify(t *testing.T, source *sql.DB) map[tablecompare.Verdict][]string {
	t.Helper()
	result := tablecompare.Compare(inventoryOf(t, source, true), inventoryOf(t, w.scratch.admin, false), tablecompare.Sides{Source: "A", Copy: "B"})
	found := map[tablecompare.Verdict][]string{}
	for _, table := range result.Tables {
		if v := table.Outcome.Verdict(); v != tablecompare.Same {
			found[v] = append(found[v], table.Name)
			t.Logf("%v", table)
		}
	}
	for _, f := range result.Findings {
		if found[f.Verdict] = append(found[f.Verdict], f.Name); f.Verdict != tablecompare.LeftOut {
			t.Logf("%v", f)
		}
	}
	return found
}

func (w *world) expectEqual(t *testing.T, source *sql.DB) map[tablecompare.Verdict][]string {
	t.Helper()
	found := w.verify(t, source)
	if names := slices.Concat(found[tablecompare.Different], found[tablecompare.Incomplete]); len(names) > 0 {
		t.Errorf("an exact copy differs in %s", names)
	}
	return found
}

// changes are made on the copy. Their statements are separated by semicolons. series limits the sources by prefix.
var changes = []struct{ name, create, change, series string }{
	{"`Sys`", "CREATE DATABASE Sys", "DROP DATABASE Sys", ""},
	{"`heartbeat`.`mine`", "CREATE DATABASE heartbeat; CREATE TABLE heartbeat.mine (a int)", "DROP TABLE heartbeat.mine", ""},
	{"`v`.`Twin`", "CREATE TABLE twin (a int); CREATE TABLE Twin (a int)", "INSERT INTO Twin VALUES (1), (1)", ""},
	{"`v`.`nulls`", "CREATE TABLE nulls (a text, b text); INSERT INTO nulls VALUES ('', NULL)", "UPDATE nulls SET a = NULL, b = ''", ""},
	{"`v`.`big`", "CREATE TABLE big (a longtext); INSERT INTO big VALUES (REPEAT('a', 70000)), ('a')", "UPDATE big SET a = INSERT(a, 69999, 1, 'A')", ""},
	{"`v`.`floats`", "CREATE TABLE floats (a float); INSERT INTO floats VALUES (139.6917)", "UPDATE floats SET a = 139.692", ""},
	{"`v`.`rounded`", "CREATE TABLE rounded (a float NOT NULL DEFAULT 139.6917)", "ALTER TABLE rounded ALTER a SET DEFAULT 139.692", ""},
	{"`v`.`wide`", "CREATE TABLE wide (a char(1) DEFAULT '😀')", "ALTER TABLE wide ALTER a SET DEFAULT '?'", ""},
	{"`v`.`label`", "CREATE TABLE label (a enum('a', '😀'))", "ALTER TABLE label MODIFY a enum('a', '?')", "8.4 9 1"},
	{"`v`.`shorter`", "CREATE TABLE shorter (a varchar(9))", "ALTER TABLE shorter MODIFY a varchar(8)", ""},
	{"`v`.`sorted`", "CREATE TABLE sorted (a text)", "ALTER TABLE sorted MODIFY a text COLLATE utf8mb4_bin", ""},
	{"`v`.`formula`", "CREATE TABLE formula (a int, b text AS (CONCAT(a, 'é')))", "ALTER TABLE formula MODIFY b text AS (CONCAT(a, 'è'))", ""},
	{"`v`.`keyed`.`k`", "CREATE TABLE keyed (a int, UNIQUE k (a))", "ALTER TABLE keyed DROP KEY k, ADD KEY k (a)", ""},
	{
		"`v`.`zoned`.`k`", "CREATE TABLE zoned (id int PRIMARY KEY, ts timestamp NULL, d date AS (DATE(ts)), KEY k (d)); INSERT INTO zoned (id, ts) VALUES (1, '2020-01-01 20:00')",
		"TRUNCATE zoned; SET time_zone = '+09:00'; INSERT INTO zoned (id, ts) VALUES (1, '2020-01-02 05:00')", "",
	},
	{
		"`v`.`functional`.`k`", "CREATE TABLE functional (ts timestamp, KEY k ((DATE(ts)))); INSERT INTO functional VALUES ('2020-01-01 20:00')",
		"TRUNCATE functional; SET time_zone = '+09:00'; INSERT INTO functional VALUES ('2020-01-02 05:00')", "8 9",
	},
	{
		"`v`.`child`.`f`", "CREATE TABLE child (a int PRIMARY KEY, b int, CONSTRAINT f FOREIGN KEY (b) REFERENCES child (a) ON DELETE CASCADE)",
		"ALTER TABLE child DROP FOREIGN KEY f; ALTER TABLE child ADD CONSTRAINT f FOREIGN KEY (b) REFERENCES child (a)", "",
	},
	{"`v`.`checked`", "CREATE TABLE checked (a int, CONSTRAINT c CHECK (a > 0))", "ALTER TABLE checked DROP CONSTRAINT c", "8 9 1"},
	{"`v`.`parts`.`p2`", "CREATE TABLE parts (a int) PARTITION BY HASH (A+1) PARTITIONS 2", "ALTER TABLE parts ADD PARTITION PARTITIONS 1", ""},
	{"`v`.`s`", "CREATE SEQUENCE s", "ALTER SEQUENCE s INCREMENT 2", "1"},
	{
		"`v`.`w`", "CREATE VIEW w AS SELECT a, COUNT(*) n, IF(a, 'é', -1) i, CAST(a AS CHAR) c FROM twin WHERE a IS NULL OR NOT a OR a REGEXP '1' OR a NOT IN (SELECT a FROM keyed)" +
			" OR NOT EXISTS (SELECT 1 FROM keyed) GROUP BY a", "ALTER VIEW w AS SELECT 1 a, 1 n, 1 i, 1 c", "",
	},
	{"`v`.`g`", "CREATE TRIGGER g BEFORE INSERT ON keyed FOR EACH ROW SET NEW.a = 1", "DROP TRIGGER g", ""},
	{"`v`.`p`", "CREATE PROCEDURE p(a int) SELECT '😀'", "DROP PROCEDURE p; CREATE PROCEDURE p(a int) SELECT '?'", ""},
	{"`v`.`e`", "CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1", "ALTER EVENT e DO DO 2", ""},
	{"`secret`@`%`", "CREATE USER secret IDENTIFIED BY 'a'; GRANT ALL ON *.* TO secret", "ALTER USER secret IDENTIFIED BY 'b'", ""},
	{"`azure_app`@`%`", "CREATE USER azure_app; GRANT SELECT (a) ON twin TO azure_app", "REVOKE SELECT (a) ON twin FROM azure_app", ""},
	{"`heir`@`%`", "CREATE ROLE r1, r2; CREATE USER heir; GRANT ALL ON v.* TO r1; GRANT r1 TO r2; GRANT r2 TO heir", "REVOKE DELETE ON v.* FROM r1", "8 9 1"},
}

func (w *world) verifyChanges(t *testing.T) {
	w.source.reset(t, generate.Plain)
	w.source.do(t, "CREATE DATABASE v")
	version, applied := w.source.rows(t, "SELECT VERSION()")[0][0], map[string]string{}
	for _, c := range changes {
		if slices.ContainsFunc(strings.Split(c.series, " "), func(series string) bool { return strings.HasPrefix(version, series) }) {
			w.source.do(t, strings.Split("USE v;"+c.create, ";")...)
			applied[c.name] = c.change
		}
	}
	w.source.do(t, "CREATE USER reader@localhost", "GRANT SELECT ON *.* TO reader@localhost")
	_, err := w.seed(t, generate.Case{})
	check(t, err)
	w.expectEqual(t, w.hosted)
	if found := w.expectEqual(t, mysqltest.Connect(t, w.source.socket, "reader", "")); !slices.Contains(found[tablecompare.Warning], "") {
		t.Error("no warning about the kinds that the account cannot see")
	}
	for _, change := range applied {
		w.scratch.do(t, strings.Split("USE v;"+change, ";")...)
	}
	different := w.verify(t, w.hosted)[tablecompare.Different]
	for name := range applied {
		if !slices.Contains(different, name) {
			t.Errorf("the change of %s was not found", name)
		}
	}
}

func TestVerifyFindsOnlyRealDifferences(t *testing.T) {
	mysqltest.Extended(t)
	w := newWorld(t)
	t.Run("changes", w.verifyChanges)
	for seed := *firstSeed; seed < *firstSeed+*cases; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			c := generate.New(seed, !mysqltest.IsMySQL(t))
			w.source.reset(t, c.Settings)
			_, err := w.seed(t, w.source.build(t, c, generate.Data, generate.Access))
			if errors.Is(err, errRefused) {
				t.Skip(err)
			}
			check(t, err)
			w.expectEqual(t, w.hosted)
		})
	}
	t.Run("hosted", func(t *testing.T) {
		fixture := hostedtest.CloudSQL()
		if !mysqltest.IsMySQL(t) {
			fixture = hostedtest.RDSMariaDB()
		} else if strings.HasPrefix(w.source.rows(t, "SELECT VERSION()")[0][0], "5.") {
			t.Skip("the fixture needs roles")
		}
		w.source.reset(t, generate.Plain)
		w.source.do(t, slices.Concat(fixture.Setup, fixture.User("admin", "secret"), []string{"CREATE DATABASE my_shop"})...)
		_, err := w.seed(t, generate.Case{})
		check(t, err)
		if leftOut := w.expectEqual(t, w.hosted)[tablecompare.LeftOut]; !slices.ContainsFunc(leftOut, func(name string) bool { return strings.HasPrefix(name, "`mysql`.") }) {
			t.Errorf("the provider's tables are not among %s", leftOut)
		}
	})
}
