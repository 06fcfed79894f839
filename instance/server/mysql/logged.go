package mysql

import (
	"context"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Rows returns the result of a query of the manager's own. NULL is empty.
func Rows(ctx context.Context, s *Server, query string) ([][]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return RowsUntil(ctx, s, query)
}

// RowsUntil is Rows for a query that may block: it waits until ctx ends.
func RowsUntil(ctx context.Context, s *Server, query string) ([][]string, error) {
	return sqlconn.Rows(ctx, s.db, query)
}

// WriteLogged lends do a session whose statements replicate. The session cannot write on a read-only server, waits at
// most a second for a lock, and is killed by a step-down. No error contains a statement. It returns ErrUnacknowledged if
// too few replicas are connected. Unless long is set, heartbeat writes and enabling semi-sync may wait for do.
func WriteLogged(ctx context.Context, s *Server, long bool, do func(exec func(statement string) error) error) error {
	leave, err := s.acknowledgeable(ctx)
	if err != nil {
		return err
	}
	if long {
		leave()
	} else {
		defer leave()
	}
	conn, _, end, err := s.heartbeat.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	defer sqlconn.Discard(conn)
	if err := run(ctx, conn, s.d.Sessions.BriefLocks); err != nil {
		return err
	}
	return do(func(statement string) error {
		err := run(ctx, conn, statement)
		if sqlconn.Errno(err) == errno.OptionPrevents && s.confirmReadOnly(ctx) == nil {
			return ErrReadOnly
		}
		return redactSyntaxError(err)
	})
}
