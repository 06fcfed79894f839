package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// readOnlySwitch is a SET GLOBAL super_read_only = ON in flight on its own connection. The statement waits for the locks of
// running statements and commits, and blocks new ones meanwhile.
type readOnlySwitch struct {
	s    *Server
	conn *sql.Conn
	id   uint64
	stop context.CancelFunc
	done chan struct{}
	err  error // valid once done is closed
}

func (s *Server) startReadOnlySwitch(ctx context.Context) (*readOnlySwitch, error) {
	// Wait for an OpenWrites that passed MayOpen before writes were forbidden. Otherwise it could run last.
	s.opening.Lock()
	s.opening.Unlock() //nolint:staticcheck // the wait is the purpose
	if err := s.ordered.killUnanswered(ctx); err != nil {
		return nil, err
	}
	conn, id, err := s.sessions.Connect(ctx, s.db)
	if err != nil {
		return nil, fmt.Errorf("making the server read-only: %w", err)
	}
	c := &readOnlySwitch{s: s, conn: conn, id: id, done: make(chan struct{})}
	// Ignore the cancellation of ctx: the driver would disconnect and leave the statement waiting in the server.
	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	c.stop = stop
	go func() {
		defer close(c.done)
		_, c.err = conn.ExecContext(background, s.d.Writes.Close)
	}()
	return c, nil
}

// finished reports whether the statement has returned.
func (c *readOnlySwitch) finished() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// await returns once the statement has succeeded.
func (c *readOnlySwitch) await(ctx context.Context) error {
	select {
	case <-c.done:
	case <-ctx.Done():
		return fmt.Errorf("making the server read-only: %w", ctx.Err())
	}
	if c.err != nil {
		return fmt.Errorf("making the server read-only: %w", c.err)
	}
	return nil
}

// end kills the statement if it still waits. Otherwise it could take effect after the server was made writable again.
func (c *readOnlySwitch) end() {
	if !c.finished() {
		ctx, cancel := context.WithTimeout(context.Background(), c.s.o.Timeout)
		defer cancel()
		if err := c.s.sessions.Kill(ctx, c.id); err != nil {
			c.s.o.Log.Error(err, "cancelling the pending switch to read-only")
		}
		select {
		case <-c.done:
		case <-time.After(time.Second):
		}
	}
	c.stop()
	<-c.done
	_ = c.conn.Close()
}
