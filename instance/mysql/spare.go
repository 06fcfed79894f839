package mysql

import (
	"context"
	"database/sql"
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
// reached max_connections would take the one connection that is reserved for administrators, and never release it.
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
