package unlogged

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// lastSetQuery finds the statements that set sql_log_bin. A digest hides whether a number was 0 or 1, so both count.
// The manager's own sessions set completion_type in the same statement. On MariaDB, initdb logs its DDL with
// SET STATEMENT.
const lastSetQuery = "SELECT TIMESTAMPDIFF(MICROSECOND, MAX(LAST_SEEN), NOW(6)) FROM performance_schema.events_statements_summary_by_digest" +
	" WHERE DIGEST_TEXT LIKE 'SET %' AND COUNT_STAR > SUM_ERRORS AND DIGEST_TEXT NOT LIKE '%completion_type%'" +
	" AND DIGEST_TEXT NOT REGEXP ' FOR (CREATE|GRANT) ' AND LOWER(DIGEST_TEXT) REGEXP 'sql_log_bin`? +:?= +`?([?]|off|false)'"

// lastSet returns how long ago a client last set sql_log_bin. It finds none without the performance schema's digests.
func (s Server) lastSet(ctx context.Context) (age time.Duration, found bool, err error) {
	db := s.Open()
	defer db.Close()
	var micros sql.NullInt64
	if err := db.QueryRowContext(ctx, lastSetQuery).Scan(&micros); err != nil {
		return 0, false, fmt.Errorf("reading the statement digests: %w", err)
	}
	return time.Duration(micros.Int64) * time.Microsecond, micros.Valid, nil
}
