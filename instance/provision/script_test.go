package provision_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestADumpInPostInitSQLThatIsCutAnywhereRunsNothing(t *testing.T) {
	mysqltest.Extended(t)
	s := mysqltest.Start(t, "a", mysqltest.Options{})
	if err := s.SQL.OpenWrites(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (i INT PRIMARY KEY, v TEXT)", "INSERT INTO d.t VALUES (1, 'a;'), (22, '\\n-- Dump completed')",
		"CREATE PROCEDURE d.p() BEGIN DO 1; DO 2; END")
	dump, err := s.Tool(t, "mysqldump", "", "--routines", "--skip-dump-date", "--databases", "d")
	if err != nil {
		t.Fatal(err)
	}
	s.Exec(t, "DROP DATABASE d")
	run := func(items ...string) error {
		return provision.RunPostInitSQL(t.Context(), s.SQL, mysqltest.Accounts.Root, items)
	}

	first, end := strings.Index(dump, "Distrib")+len("Distrib"), strings.LastIndex(dump, "-- Dump completed")
	if !mysqltest.IsMySQL(t) {
		first = strings.Index(dump, "-- Host")
	}
	random := rand.New(rand.NewPCG(107, 1))
	for range 100 {
		n := first + random.IntN(end-first)
		if err := run(dump[:n]); err == nil || s.Query(t, "SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'd'") != "0" {
			t.Fatalf("cut after %q: got the error %v; want one, and no database", dump[n-15:n], err)
		}
	}
	half := strings.Index(dump, "DROP TABLE")
	if err := run(dump[:half], dump[half:]); err != nil || s.Query(t, "SELECT SUM(i) FROM d.t") != "23" {
		t.Errorf("the whole dump in two items: got the error %v; want all rows", err)
	}
}
