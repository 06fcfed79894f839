package mysql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// idleConnections are kept open for the next call.
const idleConnections = 2

func (s *Server) keepIdle(n, readers int) {
	s.db.SetMaxIdleConns(n)
	s.reader.SetMaxIdleConns(readers)
	s.heartbeat.db.SetMaxIdleConns(min(n, 1))
	s.scrapes.SetMaxIdleConns(min(n, 1))
	s.accounts.SetMaxIdleConns(min(n, 1))
}

// keepSpares opens the idle connections ahead of their use, and keeps them. A pool that grew only once clients have
// reached max_connections would compete for the one connection that is reserved for administrators.
func (s *Server) keepSpares(ctx context.Context) {
	s.keepIdle(idleConnections, idleConnections)
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	fill(ctx, s.db, idleConnections)
	fill(ctx, s.reader, idleConnections)
	fill(ctx, s.scrapes, 1)
}

// fill opens connections until a pool has n. It ignores a failure, which the call that needs the connection reports.
func fill(ctx context.Context, db *sql.DB, n int) {
	var held []*sql.Conn
	for range n - db.Stats().InUse {
		conn, err := db.Conn(ctx)
		if err != nil {
			break
		}
		held = append(held, conn)
	}
	for _, conn := range held {
		_ = conn.Close()
	}
}

// settleTime is how long after a new connection the reserved one is checked. That keeps the check out of the call that
// connected, and lets a connection close that was needed only for a moment.
const settleTime = time.Second

// reservedConnection keeps the server's one connection beyond max_connections free for administrators. If a new
// connection of the manager has taken it, a spare one is closed instead. Without a spare, the manager keeps it: it must
// stay able to read, to write heartbeats and to step down.
type reservedConnection struct {
	d *flavor.Dialect
	// pools are in the order in which they give up a connection.
	pools   []sparePool
	timeout time.Duration
	pending atomic.Bool
}

// sparePool is a pool whose connections beyond the needed number are spare.
type sparePool struct {
	db     *sql.DB
	needed int
}

// checkSoon schedules a check, unless one is pending.
func (r *reservedConnection) checkSoon() {
	if !r.pending.Swap(true) {
		time.AfterFunc(settleTime, r.check)
	}
}

// check closes the first idle spare connection if the reserved one is taken. It tries again if all spares are in use.
func (r *reservedConnection) check() {
	r.pending.Store(false)
	inUse := false
	for _, p := range r.pools {
		switch stats := p.db.Stats(); {
		case stats.OpenConnections <= p.needed:
		case stats.Idle == 0:
			inUse = true
		default:
			r.closeIfTaken(p.db)
			return
		}
	}
	if inUse {
		r.checkSoon()
	}
}

// closeIfTaken closes one of the pool's connections if the server has more than max_connections. It ignores errors: a
// broken connection is closed anyway.
func (r *reservedConnection) closeIfTaken(db *sql.DB) {
	ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
	defer cancel()
	conn, err := db.Conn(ctx)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()
	var connected, limit int
	if conn.QueryRowContext(ctx, r.d.Sessions.Connected).Scan(new(string), &connected) != nil {
		return
	}
	if conn.QueryRowContext(ctx, r.d.Sessions.MaxConnections).Scan(&limit) == nil && connected > limit {
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // the pool then closes it
	}
}
