package mysql

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/server/processlist"
)

// As returns a Server that logs in as another account and keeps the server's default session variables.
func (s *Server) As(user, password string) *Server {
	return Open(Options{
		Dialect:       s.d,
		Socket:        s.o.Socket,
		User:          user,
		Password:      func() (string, error) { return password, nil },
		Timeout:       s.o.Timeout,
		ServerSession: true,
		Log:           s.o.Log,
	})
}

// ForgetBinaryLogs deletes all binary logs and clears the executed set of a new server. It does nothing if that set is
// empty.
func (s *Server) ForgetBinaryLogs(ctx context.Context) error {
	m, err := s.Read(ctx)
	if err != nil || m.Executed.IsEmpty() {
		return err
	}
	server, err := s.detect(ctx)
	if err != nil {
		return err
	}
	return ResetBinaryLog(ctx, s, server.ResetBinaryLogs)
}

// ResetBinaryLog runs statements that delete the binary logs and set a new position, and disconnects the logs' readers.
func ResetBinaryLog(ctx context.Context, s *Server, statements ...string) error {
	ctx, cancel := step(ctx)
	defer cancel()
	if err := processlist.ResetBinaryLog(ctx, s.db, s.d, statements...); err != nil {
		return fmt.Errorf("resetting the binary log: %w", err)
	}
	return nil
}

// PartialRevokes reports whether the server treats a database name in a GRANT literally, not as a pattern.
func (s *Server) PartialRevokes(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var on bool
	if err := s.db.QueryRowContext(ctx, s.d.Accounts.LiteralGrants).Scan(&on); err != nil {
		return false, fmt.Errorf("reading partial_revokes: %w", err)
	}
	return on, nil
}

// SQLMode returns the sql_mode that the next statement runs with.
func (s *Server) SQLMode(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var mode string
	if err := s.db.QueryRowContext(ctx, s.d.Variables.SQLMode).Scan(&mode); err != nil {
		return "", fmt.Errorf("reading sql_mode: %w", err)
	}
	return mode, nil
}
