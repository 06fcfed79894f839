package search

import "testing"

func TestDDLAffectsTheTablesThatItNames(t *testing.T) {
	for statement, want := range map[string]bool{
		"rename /* gh-ost */ table `app`.`x` to `y`, `_new` to `CAFÉ`":     true,
		"SET STATEMENT lock_wait_timeout = 1 FOR TRUNCATE café":            true,
		"ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE app.café":          true,
		"DROP DATABASE IF EXISTS app":                                      true,
		"TRUNCATE `caf\xe9`":                                               true,
		"DROP TABLE other.café":                                            false,
		"OPTIMIZE TABLE café":                                              false,
		"CREATE TABLE c (p int, FOREIGN KEY (p) REFERENCES café (id))":     false,
		"CREATE PROCEDURE wipe() BEGIN TRUNCATE TABLE café; SELECT 1; END": false,
	} {
		if got := RedefinitionOf(statement, "app").Affects("app", "café"); got != want {
			t.Errorf("%q affects app.café: got %t, want %t", statement, got, want)
		}
	}
}
