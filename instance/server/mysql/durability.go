package mysql

import (
	"context"
	"fmt"
	"maps"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// ReadDurability returns those of the global variables that the server has, and on MySQL flavor.RedoLogStatus. It uses
// the metrics connection, so that a role change never waits for it.
func ReadDurability(ctx context.Context, s *Server, variables []string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	values, err := readPairs(ctx, s.scrapes, s.d.Variables.Show(variables...))
	if err == nil && !s.d.IsMariaDB() {
		var status map[string]string
		status, err = readPairs(ctx, s.scrapes, s.d.Variables.Status(flavor.RedoLogStatus))
		maps.Copy(values, status)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the durability settings: %w", err)
	}
	return values, nil
}

// EnableRedoLog enables MySQL's redo log, also on a read-only server. That flushes all dirty pages, so only ctx bounds
// it. It fails while DDL or a backup runs, because waiting for those would block all other DDL.
func EnableRedoLog(ctx context.Context, s *Server) error {
	db := open(s.o, false, s.login, nil)
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err == nil {
		defer sqlconn.Discard(conn)
		err = run(ctx, conn, s.d.Sessions.BriefLocks, flavor.EnableRedoLog)
	}
	if err != nil {
		return fmt.Errorf("enabling the redo log: %w", err)
	}
	return nil
}
