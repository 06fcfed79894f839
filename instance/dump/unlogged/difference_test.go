package unlogged

import "testing"

func TestDifferenceIsConfirmedOnlyIfNoTransactionExplainsIt(t *testing.T) {
	with := listing{catalog: Catalog{"table t": 1}}
	afterDDL, duringDDL := with, with
	afterDDL.after.started, duringDDL.after.running = 2, true
	for name, tc := range map[string]struct {
		second      listing
		comparisons int // 0 for never
	}{
		"no DDL":                    {with, 1},
		"it was dropped":            {listing{}, 0},
		"it may have been replaced": {afterDDL, confirmations},
		"it may not be logged yet":  {duringDDL, 0},
	} {
		var f findings
		for n := 1; n <= 2*confirmations; n++ {
			f = f.next(with, Catalog{}, tc.second)
			if got, want := len(f.confirmed(missing)) == 1, tc.comparisons > 0 && n >= tc.comparisons; got != want {
				t.Fatalf("%s: confirmed after %d comparisons: %t", name, n, got)
			}
		}
	}
}

func TestRunningDDLIsRecognized(t *testing.T) {
	for statement, want := range map[string]bool{
		"/* migration 7 */ alter table t add c int": true, "/*!50003 CREATE*/ /*!50003 TRIGGER t": true,
		"SET STATEMENT max_statement_time = 0 FOR DROP DATABASE d": true,
		"CREATE TEMPORARY TABLE t (c int)":                         false, "INSERT INTO t VALUES ('DROP it": false,
	} {
		if isDDL(statement) != want {
			t.Errorf("%s: want %t", statement, want)
		}
	}
}
