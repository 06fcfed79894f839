package processlist

import (
	"context"
	"database/sql"
	"fmt"

	"cnmsql.co/operator/internal/mysql/activity"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// InnoDB shows its times in the system's time zone.
const transactionsQuery = `SELECT trx_mysql_thread_id, trx_state = 'LOCK WAIT', trx_rows_modified,
 IFNULL(TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')), 0)
 FROM information_schema.INNODB_TRX LIMIT 1000000`

// Transaction is a session's work in InnoDB. A schema change may consist of several transactions, which are added up.
type Transaction struct {
	Seconds, RowsModified int64
	WaitsForRow           bool
}

// Transactions returns the open transactions by session. Those that have only read may be missing.
func Transactions(ctx context.Context, q sqlconn.Querier) (map[uint64]Transaction, error) {
	var open []activity.EngineTransaction
	err := sqlconn.Each(ctx, q, transactionsQuery, func(rows *sql.Rows) error {
		var t activity.EngineTransaction
		err := rows.Scan(&t.Session, &t.WaitsForRow, &t.RowsModified, &t.Seconds)
		open = append(open, t)
		return err
	})
	if sqlconn.HasErrno(err, errno.CannotConvert) {
		err = sqlconn.Each(ctx, q, activity.EngineStatusQuery, func(rows *sql.Rows) (err error) {
			var engine, name, status string
			if err = rows.Scan(&engine, &name, &status); err == nil {
				open, err = activity.EngineTransactions(status)
			}
			return err
		})
	}
	if err != nil {
		return nil, fmt.Errorf("reading the open transactions: %w", err)
	}
	bySession := make(map[uint64]Transaction, len(open))
	for _, t := range open {
		sum := bySession[uint64(t.Session)]
		bySession[uint64(t.Session)] = Transaction{max(sum.Seconds, t.Seconds), sum.RowsModified + t.RowsModified, sum.WaitsForRow || t.WaitsForRow}
	}
	return bySession, nil
}

// WaitingForRows returns the ids of the sessions that wait for a row lock.
func (l *List) WaitingForRows(ctx context.Context) (ids []uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	open, err := Transactions(ctx, l.DB)
	for id, t := range open {
		if t.WaitsForRow {
			ids = append(ids, id)
		}
	}
	return ids, err
}
