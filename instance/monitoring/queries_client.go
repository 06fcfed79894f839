package monitoring

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"time"

	driver "github.com/go-sql-driver/mysql"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// The limits of one run of a query.
const (
	timeLimit = 5 * time.Second
	maxRows   = 1000
	maxBytes  = 4 << 20
)

// killTimeout bounds the attempt to kill a query. If that fails, the server's own time limit ends it.
const killTimeout = 2 * time.Second

// resultError is a fault of the query or its rows, which a prompt retry would only repeat.
type resultError string

func (e resultError) Error() string { return string(e) }

func resultErrorf(format string, args ...any) error { return resultError(fmt.Sprintf(format, args...)) }

// result is the rows of a query.
type result struct {
	columns []string
	rows    [][]sql.NullString
}

// client runs queries as the monitor account, one at a time.
type client struct {
	dialect  *flavor.Dialect
	socket   string
	password func() (string, error)
	timeout  time.Duration
	// accepted is the last password that the server accepted. It serves until a rotation reaches the account.
	accepted string
}

// session is one connection.
type session struct {
	*sql.Conn
	db     *sql.DB
	socket *limitedConn
}

func (s *session) close() {
	_ = s.Close()
	_ = s.db.Close()
}

// limitedConn fails after maxBytes, so that a huge row is never held in memory.
type limitedConn struct {
	net.Conn
	read int
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.read > maxBytes {
		return 0, net.ErrClosed
	}
	n, err := c.Conn.Read(p)
	c.read += n
	return n, err
}

func (c *client) connect(ctx context.Context, database string) (*session, error) {
	password, err := c.password()
	if err != nil {
		return nil, err
	}
	s, err := c.login(ctx, password, database)
	if sqlconn.Errno(err) == errno.AccessDenied && c.accepted != "" && c.accepted != password {
		return c.login(ctx, c.accepted, database)
	}
	return s, err
}

func (c *client) login(ctx context.Context, password, database string) (*session, error) {
	s := &session{socket: &limitedConn{}}
	config := sqlconn.Config{Network: "unix", Address: c.socket, User: api.AccountMonitor, Password: password, Database: database}
	config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		s.socket = &limitedConn{Conn: conn}
		return s.socket, nil
	}
	s.db = sqlconn.Open(config)
	var err error
	if s.Conn, err = s.db.Conn(ctx); err != nil {
		_ = s.db.Close()
		return nil, err
	}
	c.accepted = password
	return s, nil
}

// run runs a query. If it has to give up on it, it kills it: a statement does not notice that its client has left.
func (c *client) run(ctx context.Context, q protocol.CustomQuery) (result, error) {
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	s, err := c.connect(limited, q.Database)
	if err != nil {
		return result{}, err
	}
	id, err := c.prepare(limited, s)
	if err != nil {
		s.close()
		return result{}, err
	}
	r, err := read(limited, s, q.SQL)
	s.close()
	if err == nil || sqlconn.Errno(err) != 0 {
		return r, err
	}
	if s.socket.read > maxBytes {
		err = resultErrorf("returns more than %d MiB", maxBytes>>20)
	} else if limited.Err() != nil {
		err = resultErrorf("takes longer than %s", c.timeout)
	}
	c.kill(ctx, id)
	return result{}, err
}

// prepare restricts a session and returns its ID.
func (c *client) prepare(ctx context.Context, s *session) (id uint64, err error) {
	for _, statement := range []string{c.dialect.Metrics.CustomLimits, c.dialect.Metrics.CustomReadOnly} {
		if _, err := s.ExecContext(ctx, statement); err != nil {
			return 0, err
		}
	}
	err = s.QueryRowContext(ctx, c.dialect.Sessions.ID).Scan(&id)
	return id, err
}

func read(ctx context.Context, s *session, query string) (r result, err error) {
	rows, err := s.QueryContext(ctx, query)
	if err != nil {
		return r, err
	}
	defer rows.Close()
	if r.columns, err = rows.Columns(); err != nil {
		return r, err
	}
	for rows.Next() {
		if len(r.rows) == maxRows {
			_ = s.socket.Close() // or closing the rows would read the rest
			return r, resultErrorf("returns more than %d rows", maxRows)
		}
		values, err := sqlconn.Values(rows)
		if err != nil {
			return r, err
		}
		r.rows = append(r.rows, values)
	}
	return r, rows.Err()
}

// kill needs no privilege, and cannot reach another account's session.
func (c *client) kill(ctx context.Context, id uint64) {
	ctx, cancel := context.WithTimeout(ctx, killTimeout)
	defer cancel()
	if s, err := c.connect(ctx, ""); err == nil {
		_, _ = s.ExecContext(ctx, c.dialect.Sessions.Kill(id)) // the session may be gone already
		s.close()
	}
}

// describe returns an error as the report has it.
func describe(q protocol.CustomQuery, err error) string {
	refusal, is := errors.AsType[*driver.MySQLError](err)
	switch {
	case !is:
		return err.Error()
	case q.Secret:
		return fmt.Sprintf("error %d (the message is withheld, because the query comes from a Secret)", refusal.Number)
	}
	return fmt.Sprintf("error %d: %.200s", refusal.Number, refusal.Message)
}
