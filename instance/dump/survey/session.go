package survey

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// lockWait is in seconds.
const lockWait = "30"

// settings make results independent of the server's defaults. Each server has only some of them.
var settings = []string{
	"NAMES utf8mb4", "character_set_results = binary", "time_zone = '+00:00'", "sql_mode = ''", "sql_quote_show_create = 1",
	"sql_select_limit = 18446744073709551615", "sql_big_selects = 1", "sql_buffer_result = 0", "query_cache_type = OFF",
	"max_execution_time = 0", "max_statement_time = 0", "lock_wait_timeout = " + lockWait, "net_write_timeout = 600",
	"cte_max_recursion_depth = 70000", "max_recursive_iterations = 70000", "show_gipk_in_create_table_and_information_schema = ON",
	// With a cache, reading a table's size would write to the data dictionary.
	"information_schema_stats_expiry = 0",
}

func configure(ctx context.Context, conn *sql.Conn, more ...string) error {
	for _, setting := range append(more, settings...) {
		if _, err := conn.ExecContext(ctx, "SET "+setting); err != nil && !sqlconn.HasErrno(err, errno.UnknownVariable) {
			return fmt.Errorf("setting %s: %w", setting, err)
		}
	}
	return nil
}

// connect opens a session outside any snapshot. The caller discards it.
func connect(ctx context.Context, db *sql.DB) (*sql.Conn, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("connecting: %w", err)
	}
	if err := configure(ctx, conn, "autocommit = 1", "wait_timeout = 86400"); err != nil {
		sqlconn.Discard(conn)
		return nil, err
	}
	return conn, nil
}

// refused reports whether the server has rejected a statement, so that the session is still usable.
func refused(err error) bool { return sqlconn.Errno(err) != 0 }

// qualified quotes the parts of a name.
func qualified(parts ...string) string {
	quoted := make([]string, len(parts))
	for i, part := range parts {
		quoted[i] = flavor.Identifier(part)
	}
	return strings.Join(quoted, ".")
}
