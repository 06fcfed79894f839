package mysql

import (
	"context"
	"database/sql"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// This file has what a caller needs to control a named replication channel with its own statements.

// NamedRows returns the rows of a query by column name. NULL columns are absent. The query must contain no user text.
func NamedRows(ctx context.Context, s *Server, query string) ([]map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return sqlconn.NamedRows(ctx, s.reader, query)
}

// Session returns a connection of the manager's account for exclusive use. The caller must close it.
func Session(ctx context.Context, s *Server) (*sql.Conn, error) { return s.db.Conn(ctx) }

// KillSession kills a session or a replication thread without waiting. One that no longer exists is no error.
func KillSession(ctx context.Context, s *Server, id uint64) error { return s.sessions.Kill(ctx, id) }

// StopThreads runs a statement that stops a receiver, and interrupts a receiver that is connecting.
func StopThreads(ctx context.Context, s *Server, statement string) error {
	return s.stopThreads(ctx, "stopping replication", func(flavor.Server) string { return statement })
}
