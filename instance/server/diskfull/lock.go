package diskfull

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// listEvery is how often the waiting statements are read, and how soon a lost lock is taken again.
	listEvery = 500 * time.Millisecond
	// passFor is how long the lock is lifted for a statement to begin. Taking it again waits for that statement.
	passFor = 10 * time.Millisecond
	// queryTimeout bounds the statements that wait for nothing.
	queryTimeout = 10 * time.Second
)

// Lock blocks all writes except those that free disk space.
type Lock struct {
	// Open returns a new pool of the manager's account.
	Open    func() *sql.DB
	Dialect *flavor.Dialect

	// requested means that new writes wait. held means that the earlier ones have finished too.
	requested, held atomic.Bool
	stop            func()
}

// begin keeps the lock until end is called. Both are idempotent.
func (l *Lock) begin(ctx context.Context, log logr.Logger) {
	if l.stop != nil {
		return
	}
	log.Info("blocking writes because a volume is full; grow it, or drop or truncate tables")
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	l.stop = func() { cancel(); <-done }
	go func() {
		defer close(done)
		for logged := false; ctx.Err() == nil; clock.Sleep(ctx, listEvery) {
			if err := l.hold(ctx); err != nil && ctx.Err() == nil && !logged {
				log.Error(err, "blocking writes")
				logged = true
			}
		}
	}()
}

func (l *Lock) end() {
	if l.stop != nil {
		l.stop()
		l.stop = nil
	}
}

// hold keeps the lock in one session. Closing that releases it.
func (l *Lock) hold(ctx context.Context) error {
	db := l.Open()
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return fmt.Errorf("connecting: %w", err)
	}
	defer sqlconn.Discard(conn)
	if _, err := conn.ExecContext(ctx, "SET SESSION lock_wait_timeout = 31536000"); err != nil {
		return fmt.Errorf("setting lock_wait_timeout: %w", err)
	}
	l.requested.Store(true)
	defer l.requested.Store(false)
	defer l.held.Store(false)
	for {
		if !l.held.Load() {
			if _, err := conn.ExecContext(ctx, "FLUSH LOCAL TABLES WITH READ LOCK"); err != nil {
				return fmt.Errorf("taking the global read lock: %w", err)
			}
			l.held.Store(true)
		}
		ending := !clock.Sleep(ctx, listEvery)
		if err := l.manageWaiting(ctx, conn, ending); err != nil || ending {
			return err
		}
	}
}

// manageWaiting lets the statements begin that free space. It first kills the other waiting writes, which would use up
// the reserve, and may have locked the table. On a server that has become read-only it kills all of them, because they
// have passed the check of read_only. None of them has begun to commit.
func (l *Lock) manageWaiting(ctx context.Context, conn *sql.Conn, ending bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), queryTimeout)
	defer cancel()
	list, err := processlist.Statements(ctx, conn)
	var readOnly bool
	if err := errors.Join(err, conn.QueryRowContext(ctx, l.Dialect.Writes.SuperReadOnly).Scan(&readOnly)); err != nil {
		return fmt.Errorf("reading the waiting writes: %w", err)
	}
	if !readOnly && (ending || !slices.ContainsFunc(list, func(s processlist.Statement) bool { return s.FreesSpace })) {
		return nil
	}
	passes := false
	for _, s := range list {
		switch {
		case !blocked(s.State) || slices.Contains(l.Dialect.Sessions.ServerUsers, s.User):
		case s.FreesSpace && !readOnly:
			passes = true
		default:
			if err := l.kill(ctx, conn, s.ID); err != nil {
				return err
			}
		}
	}
	if !passes {
		return nil
	}
	l.held.Store(false)
	if _, err := conn.ExecContext(ctx, "UNLOCK TABLES"); err != nil {
		return fmt.Errorf("lifting the global read lock: %w", err)
	}
	clock.Sleep(ctx, passFor)
	return nil
}

// blocked reports whether a session waits for the global read lock. The last state is MariaDB's.
func blocked(state string) bool {
	return state == "Waiting for global read lock" || state == "Waiting for commit lock" || state == "Waiting for backup lock"
}

func (l *Lock) kill(ctx context.Context, conn *sql.Conn, id uint64) error {
	kill := l.Dialect.Sessions.Kill
	if l.Dialect.KillEndsAckWait {
		kill = l.Dialect.Sessions.KillSoftly
	}
	if _, err := conn.ExecContext(ctx, kill(id)); err != nil && sqlconn.Errno(err) != errno.UnknownThread {
		return fmt.Errorf("killing a waiting write: %w", err)
	}
	return nil
}
