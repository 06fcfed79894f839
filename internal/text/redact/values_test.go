package redact

import "testing"

func TestValuesAreRemovedFromAStatement(t *testing.T) {
	for statement, want := range map[string]string{
		"UPDATE t1 SET a = 'it''s', `b 2` = \"x\" WHERE id IN (7, -1.5e3, 0xAB, x'AB')": "UPDATE t1 SET a = ?, `b 2` = ? WHERE id IN (?, -?.?, ?, x?)",
		"/* user=ann */DELETE FROM t -- ann":                                            " DELETE FROM t  ",
		"INSERT INTO t VALUES ('cut in the mi":                                          "INSERT INTO t VALUES (?",
		`INSERT INTO t VALUES ('C:\', 'secret', 'b')`:                                   "INSERT INTO t VALUES (?…",
		`INSERT INTO t VALUES ('a\nb', 3)`:                                              "INSERT INTO t VALUES (?, ?)",
		"/*!80000 ALTER TABLE t ADD c INT DEFAULT 42 */":                                "/*!80000 ALTER TABLE t ADD c INT DEFAULT ? */",
		"CREATE FUNCTION f() RETURNS INT LANGUAGE JAVASCRIPT AS $$ secret $$":           "CREATE FUNCTION f() RETURNS INT LANGUAGE JAVASCRIPT AS ?",
	} {
		if got := Values(statement); got != want {
			t.Errorf("Values(%q) = %q, want %q", statement, got, want)
		}
	}
}
