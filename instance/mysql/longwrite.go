package mysql

import (
	"context"
	"database/sql"
	"fmt"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/internal/sqlconn"
	"cnmsql.co/operator/internal/sqltoken"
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

// OldestLongWrite returns the oldest schema change or large transaction of a client, or nil. One that is rolling back
// counts. One that waits for a metadata lock does not, because that wait may not end.
func (s *Server) OldestLongWrite(ctx context.Context) (oldest *protocol.LongWrite, err error) {
	err = sqlconn.Each(ctx, s.db, s.d.Sessions.Active, func(rows *sql.Rows) error {
		var (
			c         processlist.Session
			statement string
			seconds   int64
			large     bool
		)
		if err := rows.Scan(&c.ID, &c.User, &c.Command, &c.State, &statement, &seconds, &large); err != nil {
			return err
		}
		long := s.sessions.IsClient(c) && !waitsForLock(c) && (large || changesSchema(statement))
		if long && (oldest == nil || seconds > oldest.Seconds) {
			oldest = &protocol.LongWrite{Session: c.ID, Seconds: seconds}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading the active sessions: %w", err)
	}
	return oldest, nil
}
