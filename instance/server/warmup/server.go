package warmup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// killTimeout bounds the KILL of a cancelled session.
const killTimeout = 5 * time.Second

// Server is the local mysqld.
type Server struct {
	Dialect *flavor.Dialect
	// Open returns a new pool of the control account.
	Open func() *sql.DB
}

// session runs work on a new connection whose statements have a time limit. It kills the session if ctx ends, because
// the server does not notice a disconnect during a scan.
func (s Server) session(ctx context.Context, limit time.Duration, work func(*sql.Conn) error) error {
	db := s.Open()
	defer func() { _ = db.Close() }()
	conn, err := db.Conn(ctx)
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer func() { _ = conn.Close() }()
	var id uint64
	if err := conn.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&id); err != nil {
		return fmt.Errorf("reading the connection ID: %w", err)
	}
	// Without a read view, a scan does not hold back the purge.
	for _, set := range []string{"SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED", "SET lock_wait_timeout = 1, " + s.sql().timeLimit(limit)} {
		if _, err := conn.ExecContext(ctx, set); err != nil {
			return fmt.Errorf("preparing the session: %w", err)
		}
	}
	if err = work(conn); err == nil || ctx.Err() == nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), killTimeout)
	defer cancel()
	_, killErr := db.ExecContext(ctx, fmt.Sprintf("KILL %d", id))
	return errors.Join(err, killErr)
}
