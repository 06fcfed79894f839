package processlist

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// This file finds out which proxied sessions have user variables. MySQL shows that only to an administrator.

const markedSessionsQuery = "SELECT THREAD_ID, VARIABLE_NAME FROM performance_schema.user_variables_by_thread"

// MarkedSessions maps each marker that a session has set to whether that session has any other user variable.
func MarkedSessions(ctx context.Context, db sqlconn.Querier) (map[string]bool, error) {
	counts, owners := map[uint64]int{}, map[string][]uint64{}
	err := sqlconn.Each(ctx, db, markedSessionsQuery, func(rows *sql.Rows) error {
		var thread uint64
		var name sql.NullString
		if err := rows.Scan(&thread, &name); err != nil {
			return err
		}
		counts[thread]++
		if strings.HasPrefix(name.String, rolestream.MarkerPrefix) {
			owners[name.String] = append(owners[name.String], thread)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("listing user variables: %w", err)
	}
	marked := make(map[string]bool, len(owners))
	for marker, threads := range owners {
		// A session that copies a marker must not hide the variables of its owner.
		for _, thread := range threads {
			marked[marker] = marked[marker] || counts[thread] > 1
		}
	}
	return marked, nil
}
