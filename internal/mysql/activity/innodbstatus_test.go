package activity

import (
	"slices"
	"testing"
)

const (
	head = "TRANSACTION 9, ACTIVE 5 sec inserting\nMySQL thread id 3, of an old deadlock\nLIST OF TRANSACTIONS FOR EACH SESSION:"
	list = `
---TRANSACTION 375300611671672, not started
0 lock struct(s), heap size 1128, 0 row lock(s)
---TRANSACTION 1567, ACTIVE 1 sec starting index read
mysql tables in use 1, locked 1
LOCK WAIT 2 lock struct(s), heap size 1128, 1 row lock(s)
MySQL thread id 22, OS thread handle 140640188876480, query id 125 localhost root updating
update a.t set v = 'undo log entries 7' /*
---TRANSACTION 1, ACTIVE 1 sec */
---TRANSACTION 1565, ACTIVE 70 sec rollback
ROLLING BACK 2 lock struct(s), heap size 1128, 4 row lock(s), undo log entries 20000
MySQL thread id 21, OS thread handle 140640187819712, query id 122 localhost root
---TRANSACTION 1500, ACTIVE (PREPARED) 90 sec recovered trx
1 lock struct(s), heap size 1128, 0 row lock(s), undo log entries 1
---TRANSACTION 1564, ACTIVE (PREPARED) 2 sec
MySQL thread id 20, OS thread handle 140640187819713, query id 121 localhost root
MySQL thread id 99, in a statement
`
	end = "END OF INNODB MONITOR OUTPUT\n"
)

func TestTransactionsAreReadAndACutListIsAnError(t *testing.T) {
	want := []EngineTransaction{
		{ID: "1567", Session: 22, Seconds: 1, RowsLocked: 1, WaitsForRow: true},
		{ID: "1565", Session: 21, Seconds: 70, RowsLocked: 4, RowsModified: 20000},
		{ID: "1564", Session: 20, Seconds: 2},
	}
	for status, complete := range map[string]bool{head + list + end: true, "... truncated..." + list + end: false, head + list: false} {
		if got, err := EngineTransactions(status); !slices.Equal(got, want) || (err == nil) != complete {
			t.Errorf("%+v, %v from:\n%s", got, err, status)
		}
	}
}
