package mysql

import (
	"slices"
	"testing"

	"cnmsql.co/operator/instance/server/processlist"
)

func TestOnlyAppliersThatCanRollBackAreKilled(t *testing.T) {
	thread := func(id uint64, state string, running bool) processlist.Statement {
		return processlist.Statement{Session: processlist.Session{ID: id, State: state}, Running: running}
	}
	const inOrder = "Waiting for prior transaction to commit"
	inTransaction := thread(1, "Delete_rows_log_event::find_row()", true)
	for name, c := range map[string]struct {
		other processlist.Statement
		want  []uint64
	}{
		"a schema change":                        {thread(2, "altering table", true), []uint64{1, 2}},
		"a write to a non-transactional table":   {thread(2, "Write_rows_log_event::write_row()", true), []uint64{1}},
		"a worker that has not begun":            {thread(2, inOrder, false), []uint64{1}},
		"a statement that waits to be logged":    {thread(2, inOrder, true), nil},
		"a transaction that waits to be applied": {thread(3, inOrder, true), []uint64{1, 3}},
	} {
		var got []uint64
		for _, s := range canRollBack([]processlist.Statement{inTransaction, c.other}, map[uint64]processlist.Transaction{1: {}, 3: {}}) {
			got = append(got, s.ID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("beside %s: killed %v, want %v", name, got, c.want)
		}
	}
}
