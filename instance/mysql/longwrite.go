package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/internal/sqlconn"
)

// schemaChange matches the statements that may rebuild a table or an index, after any comments.
var schemaChange = regexp.MustCompile(`(?is)^(\s|/\*!\d*|/\*.*?\*/|(--|#)[^\n]*\n)*(ALTER|OPTIMIZE|REPAIR|(CREATE|DROP)\s+(\w+\s+){0,3}INDEX)\b`)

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
		long := s.sessions.IsClient(c) && !waitsForLock(c) && (large || schemaChange.MatchString(statement))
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
