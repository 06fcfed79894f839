package mysql

import (
	"context"
	"fmt"
	"regexp"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
	"cnmsql.co/operator/instance/protocol"
)

// activeSessions lists the sessions that work, and whether their transactions are large: they have changed many rows, or
// some and are in a slow statement. An idle transaction may never commit, and does not delay a step-down. InnoDB shows
// its times in the system's time zone.
const activeSessions = `SELECT p.ID, p.USER, p.COMMAND, IFNULL(p.STATE, ''), IFNULL(LEFT(p.INFO, 1024), ''),
 GREATEST(p.TIME, IFNULL(TIMESTAMPDIFF(SECOND, t.trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')), 0)),
 IFNULL(t.trx_rows_modified >= 10000 OR t.trx_rows_modified > 0 AND t.trx_state <> 'LOCK WAIT' AND p.COMMAND <> 'Sleep' AND p.TIME >= 2, 0)
 FROM information_schema.PROCESSLIST p LEFT JOIN information_schema.INNODB_TRX t ON t.trx_mysql_thread_id = p.ID
 WHERE p.COMMAND <> 'Sleep' OR p.TIME < 5 AND t.trx_rows_modified > 0 LIMIT 100000`

// schemaChange matches the statements that may rebuild a table or an index, after any comments.
var schemaChange = regexp.MustCompile(`(?is)^(\s|/\*!\d*|/\*.*?\*/|(--|#)[^\n]*\n)*(ALTER|OPTIMIZE|REPAIR|(CREATE|DROP)\s+(\w+\s+){0,3}INDEX)\b`)

// OldestLongWrite returns the oldest schema change or large transaction of a client, or nil. One that is rolling back
// counts. One that waits for a metadata lock does not, because that wait may not end.
func OldestLongWrite(ctx context.Context, s *Server) (oldest *protocol.LongWrite, err error) {
	rows, err := s.db.QueryContext(ctx, activeSessions)
	if err != nil {
		return nil, fmt.Errorf("reading the active sessions: %w", err)
	}
	defer rows.Close()
	for rows.Next() {
		var (
			c         processlist.Session
			statement string
			seconds   int64
			large     bool
		)
		if err := rows.Scan(&c.ID, &c.User, &c.Command, &c.State, &statement, &seconds, &large); err != nil {
			return nil, fmt.Errorf("reading the active sessions: %w", err)
		}
		long := s.sessions.IsClient(c) && !waitsForLock(c) && (large || schemaChange.MatchString(statement))
		if long && (oldest == nil || seconds > oldest.Seconds) {
			oldest = &protocol.LongWrite{Session: c.ID, Seconds: seconds}
		}
	}
	return oldest, rows.Err()
}
