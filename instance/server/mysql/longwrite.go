package mysql

import (
	"context"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
)

// changesSchema reports whether a statement may rebuild a table or an index.
func changesSchema(statement string) bool {
	r := sqltoken.Mode{}.Reader(statement)
	if r.TakeAny("CREATE", "DROP") {
		r.Skip("OR", "REPLACE", "ONLINE", "OFFLINE", "UNIQUE", "FULLTEXT", "SPATIAL", "VECTOR")
		return r.Is("INDEX")
	}
	return r.Is("ALTER", "OPTIMIZE", "REPAIR")
}

// isLarge reports whether a transaction has changed many rows, or some and is in a slow statement. One that has been idle
// for a while may never commit, and does not delay a step-down.
func isLarge(c processlist.Statement, t processlist.Transaction) bool {
	const manyRows, slowSeconds, idleSeconds = 10_000, 2, 5
	if c.Command == "Sleep" {
		return t.RowsModified >= manyRows && c.Seconds < idleSeconds
	}
	return t.RowsModified >= manyRows || t.RowsModified > 0 && !t.WaitsForRow && c.Seconds >= slowSeconds
}

// OldestLongWrite returns the oldest schema change or large transaction of a client, or nil. One that is rolling back
// counts. One that waits for a metadata lock does not, because that wait may not end.
func (s *Server) OldestLongWrite(ctx context.Context) (oldest *protocol.LongWrite, err error) {
	list, err := processlist.Statements(ctx, s.db)
	if err != nil {
		return nil, err
	}
	open, err := processlist.Transactions(ctx, s.db)
	if err != nil {
		return nil, err
	}
	for _, c := range list {
		long := s.sessions.IsClient(c.Session) && !waitsForLock(c.Session) && (isLarge(c, open[c.ID]) || changesSchema(c.Head))
		if seconds := max(c.Seconds, open[c.ID].Seconds); long && (oldest == nil || seconds > oldest.Seconds) {
			oldest = &protocol.LongWrite{Session: c.ID, Seconds: seconds}
		}
	}
	return oldest, nil
}
