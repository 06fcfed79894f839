package session

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Conn is one connection. It never returns to its pool, because its variables and locks would go with it.
type Conn struct {
	Conn *sql.Conn
	// Version is the server's.
	Version string
}

// Open connects and sets session variables, each given as "name = value".
func Open(ctx context.Context, db *sql.DB, variables []string) (*Conn, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	s := &Conn{Conn: conn}
	if err = s.Exec(ctx, flavor.ResetNames, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"); err == nil {
		s.Version, err = s.Value(ctx, "SELECT VERSION()")
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("preparing a session: %w", err)
	}
	for _, v := range variables {
		// A server without the variable also lacks the behavior that it controls.
		if err := s.Exec(ctx, "SET SESSION "+v); err != nil && !sqlconn.HasErrno(err, errno.UnknownVariable) {
			s.Close()
			return nil, fmt.Errorf("setting %s: %w", v, err)
		}
	}
	return s, nil
}

// Close disconnects. It may be called more than once.
func (s *Conn) Close() {
	sqlconn.Discard(s.Conn)
}

// CloseAll disconnects the sessions.
func CloseAll(sessions []*Conn) {
	for _, s := range sessions {
		s.Close()
	}
}

// Exec runs statements until one fails. The error does not quote the statement, which may contain a password hash.
func (s *Conn) Exec(ctx context.Context, statements ...string) error {
	for _, q := range statements {
		if _, err := s.Conn.ExecContext(ctx, q); err != nil {
			return err
		}
	}
	return nil
}

// Rows returns a small result, with NULL as the empty string.
func (s *Conn) Rows(ctx context.Context, query string) ([][]string, error) {
	return sqlconn.Rows(ctx, s.Conn, query)
}

// Row returns the first row of a result that must have one.
func (s *Conn) Row(ctx context.Context, query string) ([]string, error) {
	all, err := s.Rows(ctx, query)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, sql.ErrNoRows
	}
	return all[0], nil
}

// Value returns the first column of the first row.
func (s *Conn) Value(ctx context.Context, query string) (string, error) {
	row, err := s.Row(ctx, query)
	if err != nil {
		return "", err
	}
	return row[0], nil
}

// Each streams a result. A value is nil for NULL, and is valid only during the call.
func (s *Conn) Each(ctx context.Context, query string, visit func([]sql.RawBytes) error) error {
	return sqlconn.Stream(ctx, s.Conn, query, func(_ []string, values []sql.RawBytes) error { return visit(values) })
}

// Rejected reports whether an error is the server's verdict on a statement, which another attempt would not change.
func Rejected(err error) bool {
	return sqlconn.Errno(err) != 0 && !sqlconn.HasErrno(err, errno.DiskFull, errno.StorageEngine, errno.OutOfResources, errno.ServerShutdown, errno.TableFull,
		errno.ConnectionKilled, errno.LockWaitTimeout, errno.Deadlock, errno.Interrupted)
}

// IsMySQL57 reports whether the server is MySQL 5.7.
func (s *Conn) IsMySQL57() bool { return strings.HasPrefix(s.Version, "5.7.") }

// UnlessRejected returns only the errors that are not the server's.
func UnlessRejected(err error) error {
	if sqlconn.Errno(err) != 0 {
		return nil
	}
	return err
}
