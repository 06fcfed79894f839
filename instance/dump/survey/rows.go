package survey

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// yieldEvery is how often a reader checks whether a statement waits for its table.
	yieldEvery = 250 * time.Millisecond
	// attempts is how often a table is read if the reader has to yield.
	attempts = 2
)

// scan is what the readers of a survey share.
type scan struct {
	// checking protects control, which is outside the snapshot.
	checking sync.Mutex
	control  *sql.Conn

	// counting protects the rest.
	counting    sync.Mutex
	done, total int64
	progress    func(percent int32)
}

func (s *scan) advance(rows int64) {
	s.counting.Lock()
	defer s.counting.Unlock()
	s.done += rows
	s.progress(int32(min(100*s.done/s.total, 99)))
}

// reader is one session in the snapshot.
type reader struct {
	*scan
	conn     *sql.Conn
	id       string
	throttle throttle
	// holding is set once the reader has the current table's metadata lock.
	holding atomic.Bool
	// expected is what is left of the current table's estimate.
	expected int64
}

func (s *Survey) readRows(ctx context.Context, control *sql.Conn, sessions []*sql.Conn, progress func(int32)) error {
	tables := slices.DeleteFunc(s.before.sortedTables(), func(t *table) bool { return !t.inSnapshot() || t.LeftOut != "" })
	shared, queue := &scan{control: control, progress: progress}, make(chan *table, len(tables))
	for _, t := range tables {
		shared.total += t.estimate + 1
		queue <- t
	}
	close(queue)
	if _, err := control.ExecContext(ctx, "SET lock_wait_timeout = 1"); err != nil {
		return err
	}
	running, reading := errgroup.WithContext(ctx)
	for _, conn := range sessions {
		r := &reader{scan: shared, conn: conn, throttle: throttle{bytesPerSecond: s.BytesPerSecond}}
		running.Go(func() error { return r.run(reading, queue) })
	}
	if err := running.Wait(); err != nil {
		return err
	}
	_, err := control.ExecContext(ctx, "SET lock_wait_timeout = "+lockWait)
	return err
}

func (r *reader) run(ctx context.Context, queue <-chan *table) error {
	defer sqlconn.Discard(r.conn)
	_, err := r.conn.ExecContext(ctx, "SAVEPOINT unlocked")
	if err = cmp.Or(err, configure(ctx, r.conn), r.conn.QueryRowContext(ctx, "SELECT CONNECTION_ID()").Scan(&r.id)); err != nil {
		return fmt.Errorf("preparing a reader: %w", err)
	}
	for t := range queue {
		r.expected = t.estimate + 1
		if err := r.readTable(ctx, t); err != nil {
			return fmt.Errorf("table %s: %w", t.Name, err)
		}
		r.advance(r.expected)
	}
	return nil
}

// readTable sets t.Unread if the server refuses the table. An error means that the snapshot is lost.
func (r *reader) readTable(ctx context.Context, t *table) error {
	for range attempts {
		stop := r.yield(ctx, t)
		err := r.sumTable(ctx, t)
		if failed := stop(); failed != nil || err != nil && !refused(err) {
			return cmp.Or(failed, err)
		}
		if lost := r.unlock(ctx); lost != nil {
			return errors.Join(err, lost)
		}
		switch {
		case sqlconn.HasErrno(err, errno.Interrupted):
			continue
		case sqlconn.HasErrno(err, errno.DefinitionChanged):
			t.Unread = changedMeanwhile
		case err != nil:
			t.Unread = "it cannot be read: " + err.Error()
		}
		return nil
	}
	t.Unread = "other statements needed an exclusive lock on it; compare again"
	return nil
}

// unlock releases the metadata lock. Its success also proves that the transaction has lasted.
func (r *reader) unlock(ctx context.Context) (err error) {
	for range 2 { // a late KILL QUERY can hit the first
		if _, err = r.conn.ExecContext(ctx, "ROLLBACK TO SAVEPOINT unlocked"); !sqlconn.HasErrno(err, errno.Interrupted) {
			break
		}
	}
	return err
}

// yield interrupts the reader whenever a new query of its table would block, until stop is called. That happens while DDL
// waits for the reader, and it blocks the application or the applier too.
func (r *reader) yield(ctx context.Context, t *table) (stop func() error) {
	r.holding.Store(false)
	r.throttle.lifted.Store(false)
	stopping, stopped := make(chan struct{}), make(chan error, 1)
	go func() {
		var err error
		defer func() { stopped <- err }()
		for err == nil {
			select {
			case <-stopping:
				return
			case <-time.After(yieldEvery):
				err = r.interruptIfBlocking(ctx, t)
			}
		}
	}()
	return func() error { close(stopping); return <-stopped }
}

func (r *reader) interruptIfBlocking(ctx context.Context, t *table) error {
	if !r.holding.Load() {
		return nil
	}
	r.checking.Lock()
	defer r.checking.Unlock()
	_, err := r.control.ExecContext(ctx, "SELECT 1 FROM "+t.Name+" LIMIT 0")
	if sqlconn.HasErrno(err, errno.LockWaitTimeout) {
		r.throttle.lifted.Store(true)
		_, err = r.control.ExecContext(ctx, "KILL QUERY "+r.id)
	}
	return err
}
