package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// accountSession is the session that checks and repairs accounts. It stays open, because a session keeps its global
// privileges after its account is dropped, locked or stripped of them. It cannot be opened without those privileges.
var accountSession = map[string]string{"sql_log_bin": "0", "lock_wait_timeout": "1", "sql_select_limit": "1000"}

// Denied reports whether the server rejected an account, as opposed to not answering.
func (s *Server) Denied(err error) bool {
	return sqlconn.HasErrno(err, s.d.Errors.Denied...) || errors.Is(err, driver.ErrUnknownPlugin) || errors.Is(err, driver.ErrCleartextPassword)
}

// PluginNotLoaded reports whether a login failed because the server lacks the account's authentication plugin.
func PluginNotLoaded(err error) bool { return sqlconn.Errno(err) == errno.PluginNotLoaded }

// MissingTable reports whether a statement failed on a table that does not exist.
func MissingTable(err error) bool { return sqlconn.Errno(err) == errno.NoSuchTable }

// Account returns the result of flavor.AccountsSQL.Read by column name, or nil if the grant tables lack the account.
func (s *Server) Account(ctx context.Context, user, host string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	rows, err := sqlconn.NamedRows(ctx, s.accounts, s.d.Accounts.Read(user, host))
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return rows[0], nil
}

// Login opens a new connection and closes it again. Ping may use one from before a change of the account.
func (s *Server) Login(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	db := open(s.o, false, s.login, nil)
	defer db.Close()
	return db.PingContext(ctx)
}

// Reconnect replaces the idle connections, which keep the privileges that the account had when they were opened.
func (s *Server) Reconnect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	s.keepIdle(0, 0)
	s.keepSpares(ctx)
	return errors.Join(s.accounts.PingContext(ctx), s.db.PingContext(ctx), s.reader.PingContext(ctx))
}

// ChangeAccountsLocally runs account statements on a writable server without the binary log. They get no GTID and
// wait for no acknowledgement. Their text is in no error.
func (s *Server) ChangeAccountsLocally(ctx context.Context, statements ...string) error {
	ctx, cancel := step(ctx)
	defer cancel()
	conn, err := s.accounts.Conn(ctx)
	if err == nil {
		defer func() { _ = conn.Close() }()
		err = run(ctx, conn, statements...)
	}
	if err != nil {
		return fmt.Errorf("changing accounts: %w", redactSyntaxError(err))
	}
	return nil
}

// ChangeAccounts changes root or internal accounts on a writable primary. The statements replicate, but not into a
// replica cluster. Their text is in no error.
//
// While commits wait for acknowledgements it runs nothing and returns ErrUnacknowledged. An account statement blocks
// all logins until it has committed, so a replica that disconnects at that moment could never return to acknowledge it.
func (s *Server) ChangeAccounts(ctx context.Context, statements ...string) error {
	ctx, cancel := step(ctx)
	defer cancel()
	err := s.write(ctx, func(conn *sql.Conn) error {
		m, err := s.Read(ctx)
		if err != nil {
			return err
		}
		if m.SemiSync.SourceEnabled {
			return ErrUnacknowledged
		}
		return run(ctx, conn, append(s.d.Accounts.MarkLocal(), statements...)...)
	})
	if err != nil {
		return fmt.Errorf("changing accounts: %w", redactSyntaxError(err))
	}
	return nil
}
