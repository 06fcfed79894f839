package mysql

import (
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// variables reads global variables that are numbers or semi-sync switches. Variables that the server lacks are absent.
func (s *Server) variables(ctx context.Context, n flavor.SemiSync, names ...string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.ordered.killUnanswered(ctx); err != nil {
		return nil, err
	}
	values, err := withVariables(s.d, n, names, func(statement string) (map[string]string, error) {
		return readPairs(ctx, s.db, statement)
	})
	if err != nil {
		return nil, fmt.Errorf("reading variables: %w", err)
	}
	return values, nil
}

// withVariables calls read with a query that returns such variables in the format of SHOW VARIABLES. The query selects
// them by name, because SHOW VARIABLES first collects all of the many hundreds. That doubles the server's work for a
// Read (BenchmarkRead), and clients wait for several reads during a change of primary. One unknown name fails the whole
// query, so withVariables then falls back to SHOW VARIABLES.
func withVariables[T any](d *flavor.Dialect, n flavor.SemiSync, names []string, read func(statement string) (T, error)) (T, error) {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "" }) // the flavor has no such variable
	result, err := read(d.Variables.Select(names, []string{n.SourceEnabled, n.ReplicaEnabled}))
	if sqlconn.Errno(err) == errno.UnknownVariable {
		return read(d.Variables.Show(names...))
	}
	return result, err
}

// BinlogSettings reads binlog_expire_logs_seconds and max_binlog_size.
func (s *Server) BinlogSettings(ctx context.Context) (expireSeconds, maxSize uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	row := s.db.QueryRowContext(ctx, s.d.Variables.BinlogSettings)
	if err := row.Scan(&expireSeconds, &maxSize); err != nil {
		return 0, 0, fmt.Errorf("reading the binary log settings: %w", err)
	}
	return expireSeconds, maxSize, nil
}
