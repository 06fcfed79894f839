package replicacluster

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// releasePoll is how often a killed session is checked for the lock.
const releasePoll = 2 * time.Millisecond

// handoverLock holds protocol.HandoverLock and a protocol.SuccessorLock on a session of their own, so they end with the
// manager or the server.
type handoverLock struct {
	server *mysql.Server
	// turn is held while the lock is taken or dropped, and protects session and successor.
	turn      *semaphore.Weighted
	session   *sql.Conn
	successor string
	// taken is true from before the lock is requested until it is known to be free.
	taken atomic.Bool
}

// holder returns the ID of the session that holds the lock, or 0.
func (l *handoverLock) holder(ctx context.Context) (uint64, error) {
	rows, err := mysql.NamedRows(ctx, l.server, "SELECT COALESCE(IS_USED_LOCK("+flavor.Quote(protocol.HandoverLock)+"), 0) AS id")
	if err != nil {
		return 0, fmt.Errorf("reading the handover lock: %w", err)
	}
	if len(rows) != 1 {
		return 0, fmt.Errorf("reading the handover lock: %d rows", len(rows))
	}
	return strconv.ParseUint(rows[0]["id"], 10, 64)
}

// held reports whether any session holds the lock. If none does, it forgets its own: that has ended. It also
// ends its own if that is for another successor.
func (l *handoverLock) held(ctx context.Context, successor string) (bool, error) {
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return false, err
	}
	defer l.turn.Release(1)
	if l.successor != successor {
		l.disconnect()
	}
	id, err := l.holder(ctx)
	if err == nil && id == 0 {
		l.disconnect()
		l.taken.Store(false)
	}
	return id != 0, err
}

// take takes the lock if allowed returns nil. A drop that begins after allowed has started to fail is never overtaken.
func (l *handoverLock) take(ctx context.Context, successor string, allowed func() error) (err error) {
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return err
	}
	defer l.turn.Release(1)
	l.taken.Store(true)
	if err := allowed(); err != nil {
		return err
	}
	l.disconnect()
	if l.session, err = mysql.Session(ctx, l.server); err != nil {
		return fmt.Errorf("taking the handover lock: %w", err)
	}
	l.successor = successor
	for _, name := range []string{protocol.SuccessorLock(successor), protocol.HandoverLock} {
		var got sql.NullBool
		err = l.session.QueryRowContext(ctx, "SELECT GET_LOCK("+flavor.Quote(name)+", 0)").Scan(&got)
		if err == nil && !got.Bool {
			err = errors.New("another session holds it")
		}
		if err != nil {
			l.disconnect()
			return fmt.Errorf("taking the lock %s: %w", name, err)
		}
	}
	return nil
}

// drop returns nil once no session holds the lock. It kills a client that does.
func (l *handoverLock) drop(ctx context.Context) error {
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return err
	}
	defer l.turn.Release(1)
	l.disconnect()
	for {
		id, err := l.holder(ctx)
		if err != nil {
			return err
		}
		if id == 0 {
			l.taken.Store(false)
			return nil
		}
		if err := mysql.KillSession(ctx, l.server, id); err != nil {
			return fmt.Errorf("releasing the handover lock: %w", err)
		}
		if !clock.Sleep(ctx, releasePoll) {
			return fmt.Errorf("releasing the handover lock: %w", ctx.Err())
		}
	}
}

// disconnect ends the session instead of returning it to the pool with the lock.
func (l *handoverLock) disconnect() {
	if l.session != nil {
		sqlconn.Discard(l.session)
		_ = l.session.Close()
		l.session = nil
	}
}
