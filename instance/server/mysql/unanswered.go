package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"sync"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// orderedSender sends statements that must never run late: those that make the server writable or change what commits
// wait for.
type orderedSender struct {
	sessions *processlist.List

	mu sync.Mutex
	// unanswered are the sessions of statements that timed out and may still run.
	unanswered []uint64
}

// send remembers the session if no response arrives. may can forbid the statement at the last moment; nil allows it.
func (o *orderedSender) send(ctx context.Context, pool *sql.DB, statement string, may func() error) error {
	if err := o.killUnanswered(ctx); err != nil {
		return err
	}
	conn, id, err := o.sessions.Connect(ctx, pool)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if may != nil {
		if err := may(); err != nil {
			return err
		}
	}
	_, err = conn.ExecContext(ctx, statement)
	if err != nil && sqlconn.Errno(err) == 0 {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.unanswered = append(o.unanswered, id)
	}
	return err
}

// killUnanswered kills the remembered sessions. It must precede every read or change of the server's state: by the time
// such a statement runs, the primary role may have moved, or more acknowledgements may have been promised.
func (o *orderedSender) killUnanswered(ctx context.Context) error {
	o.mu.Lock()
	ids := slices.Clone(o.unanswered)
	o.mu.Unlock()
	for _, id := range ids {
		if err := o.sessions.KillAndWait(ctx, id); err != nil {
			return fmt.Errorf("killing a statement that timed out: %w", err)
		}
	}
	o.forget(func(id uint64) bool { return slices.Contains(ids, id) })
	return nil
}

func (o *orderedSender) forget(gone func(id uint64) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.unanswered = slices.DeleteFunc(o.unanswered, gone)
}
