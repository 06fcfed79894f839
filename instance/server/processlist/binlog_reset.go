package processlist

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// resetRetry is shorter than a killed replica takes to reconnect. An account with CONNECTION ADMIN cannot be refused.
	resetRetry = time.Millisecond
	// resetTimeout bounds the retries of one statement.
	resetTimeout = 10 * time.Second
)

// ResetBinaryLog runs statements that delete the binary logs and set a new position. Nothing may commit meanwhile.
//
// It kills the readers first: MariaDB 12.3 would refuse the reset, and an older server would leave them waiting on a
// deleted file or fail them with error 1236. It also kills any that connected meanwhile, so that the server checks their
// position against the new one.
func ResetBinaryLog(ctx context.Context, q sqlconn.Querier, d *flavor.Dialect, statements ...string) (err error) {
	r := reset{q, d}
	refuse, err := r.mustRefuseLogins(ctx)
	if err != nil {
		return err
	}
	if refuse {
		defer func() { err = errors.Join(err, r.exec(ctx, d.Writes.AdmitClients)) }()
		if err := r.exec(ctx, d.Writes.RefuseClients); err != nil {
			return fmt.Errorf("refusing logins: %w", err)
		}
	}
	for _, statement := range statements {
		if err := r.withoutReaders(ctx, statement); err != nil {
			return err
		}
	}
	return r.killReaders(ctx)
}

type reset struct {
	q sqlconn.Querier
	d *flavor.Dialect
}

func (r reset) exec(ctx context.Context, statement string) error {
	_, err := sqlconn.Rows(ctx, r.q, statement)
	return err
}

// mustRefuseLogins reports whether a killed reader could reconnect in the middle of the reset. MySQL's binary log is only
// reset before the server has clients.
func (r reset) mustRefuseLogins(ctx context.Context) (bool, error) {
	if !r.d.IsMariaDB() {
		return false, nil
	}
	if ids, err := r.readers(ctx); err != nil || len(ids) == 0 {
		return false, err
	}
	rows, err := sqlconn.Rows(ctx, r.q, "SELECT 1 FROM DUAL WHERE @@global.max_user_connections = 0")
	return len(rows) > 0, err
}

func (r reset) withoutReaders(ctx context.Context, statement string) error {
	for began := time.Now(); ; {
		if err := r.killReaders(ctx); err != nil {
			return err
		}
		err := r.exec(ctx, statement)
		if sqlconn.Errno(err) != errno.BinlogInUse || time.Since(began) > resetTimeout || !clock.Sleep(ctx, resetRetry) {
			return err
		}
	}
}

func (r reset) readers(ctx context.Context) (ids []uint64, err error) {
	err = sqlconn.Stream(ctx, r.q, r.d.Sessions.List, func(columns []string, values []sql.RawBytes) error {
		c, err := sessionOf(columns, values)
		if c.dumps() || strings.HasPrefix(strings.ToUpper(column(columns, values, "Info")), "SHOW BINLOG EVENTS") {
			ids = append(ids, c.ID)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listing the readers of the binary log: %w", err)
	}
	return ids, nil
}

func (r reset) killReaders(ctx context.Context) error {
	ids, err := r.readers(ctx)
	for _, id := range ids {
		if err := r.exec(ctx, r.d.Sessions.Kill(id)); err != nil && sqlconn.Errno(err) != errno.UnknownThread {
			return fmt.Errorf("killing a reader of the binary log: %w", err)
		}
	}
	return err
}
