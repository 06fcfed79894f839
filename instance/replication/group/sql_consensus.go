package group

import (
	"context"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// probeEvery is how long a single member commits nothing before it sends a test message.
	probeEvery = 2 * time.Second
	// blockedAfter is how long that message may take. Every join delays it until the joiner votes.
	blockedAfter = 10 * time.Second
)

// consensus tracks the test messages of a group of one.
//
// A joiner votes before it is in a view. If it dies in between, the member has one of two votes for good, and no table
// shows that; see TestAJoinerThatDiesBlocksAGroupOfOne. A larger group keeps its majority and expels the joiner.
type consensus struct {
	mu       sync.Mutex
	executed gtid.Set
	// since is when the server last made progress, or the pending message was sent.
	since   time.Time
	pending bool
	// cancel is nil unless a probe runs.
	cancel context.CancelFunc
}

// blocked sends a test message when one is due, and reports whether it is overdue. It does not wait.
func (s *SQL) blocked(ctx context.Context, m *protocol.MySQL) bool {
	c, g := &s.consensus, m.Group
	c.mu.Lock()
	defer c.mu.Unlock()
	alone := g.State == api.MemberOnline && len(g.Members) == 1
	// The message also waits for earlier transactions, which a lock or a disk may delay.
	idle := m.Executed.Equal(c.executed) && m.Unapplied().IsEmpty() && g.Backlog == 0
	switch {
	case !alone || !idle:
		if c.executed, c.since = m.Executed, time.Now(); c.cancel != nil {
			c.cancel()
		}
	case c.cancel == nil && time.Since(c.since) >= probeEvery && s.changing.TryAcquire(1):
		s.changing.Release(1)
		ctx, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
		go c.probe(ctx, s.o.SQL)
	}
	return c.pending && time.Since(c.since) >= blockedAfter
}

// probe returns once the group has delivered a message, which writes nothing. An error is no evidence either way.
func (c *consensus) probe(ctx context.Context, server *mysql.Server) {
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.cancel()
		c.cancel, c.pending, c.since = nil, false, time.Now()
	}()
	conn, err := mysql.Session(ctx, server)
	if err != nil {
		return
	}
	c.mu.Lock()
	c.pending, c.since = true, time.Now()
	c.mu.Unlock()
	for _, statement := range []string{"SET group_replication_consistency = 'BEFORE'", "BEGIN", "COMMIT", "SET group_replication_consistency = 'EVENTUAL'"} {
		if _, err := conn.ExecContext(ctx, statement); err != nil {
			sqlconn.Discard(conn)
			return
		}
	}
	_ = conn.Close()
}
