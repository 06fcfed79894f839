package processlist

import "testing"

func TestWholeStatementsAreReadOnlyIfKeywordsMayBeMissing(t *testing.T) {
	for _, tc := range []struct {
		shown, head string
		cut         bool
	}{
		{"", "", false},
		{"COMMIT", "COMMIT", false},
		{"INSERT INTO t VALUES ('a value that goes o", "INSERT", false},
		{"/* 😀 */ CREATE /* x */ UNIQUE INDEX `i` ON t (", "CREATE UNIQUE INDEX", false},
		{"SET STATEMENT max_statement_time = 5 FOR ALTER TABLE t", "ALTER", false},
		{"SET STATEMENT max_statement_time = 5, sql_m", "", true},
		{"/* a comment that goes on and o", "", true},
		{"-- a comment that goes on and o", "", true},
		{"/* a comment that ends late */ ALT", "ALT", true},
		{"/* a comment that ends late */ CREATE UNIQUE IN", "CREATE UNIQUE IN", true},
	} {
		if head, cut := headOf(tc.shown); head != tc.head || cut != tc.cut {
			t.Errorf("%q: %q, %t", tc.shown, head, cut)
		}
	}
}

func TestStatementsThatFreeSpaceAreRecognized(t *testing.T) {
	for statement, want := range map[string]bool{
		"/* job */ drop table t": true, "DROP SCHEMA s": true, "TRUNCATE t": true, "ALTER TABLE s.t DROP PARTITION p": true,
		"DROP TEMPORARY TABLE t": false, "DROP USER u": false, "ALTER TABLE t DROP COLUMN c": false, "DELETE FROM t": false,
		"ALTER TABLE t COMMENT 'DROP PARTITION'": false, "": false,
	} {
		if got := freesSpace(statement); got != want {
			t.Errorf("%q: %t", statement, got)
		}
	}
}
