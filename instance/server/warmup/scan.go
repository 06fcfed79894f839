package warmup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	freePagesQuery = "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_pages_free'"
	// rowIDIndex is InnoDB's name for the clustered index of a table without a key.
	rowIDIndex = "GEN_CLUST_INDEX"
	// estimateMargin allows for the error of the row statistics, so that a fully cached index is read to its end.
	estimateMargin = 1.25
)

// Load reads indexes into the free part of the buffer pool, and returns how many of them it has finished with. If they
// do not fit, each gets the same fraction. It skips an index that is gone, locked or cannot be read in order.
func (s Server) Load(ctx context.Context, hot []Index) (done int, err error) {
	err = s.session(ctx, protocol.MaxWarmUp, func(conn *sql.Conn) error {
		for ; done < len(hot); done++ {
			var name string
			var free int64
			if err := conn.QueryRowContext(ctx, freePagesQuery).Scan(&name, &free); err != nil {
				return fmt.Errorf("reading the number of free pages: %w", err)
			}
			err := scan(ctx, conn, hot[done], allowance(hot[done:], free))
			if skipped := errors.Is(err, sql.ErrNoRows) || sqlconn.Errno(err) != 0; err != nil && !skipped {
				return fmt.Errorf("reading the index %s of %s.%s: %w", hot[done].Name, hot[done].Schema, hot[done].Table, err)
			}
		}
		return nil
	})
	return done, err
}

// allowance returns how many pages to read of the first index, so that all of them fit into the free pages.
func allowance(left []Index, free int64) float64 {
	var all float64
	for _, i := range left {
		all += float64(i.Pages)
	}
	return float64(left[0].Pages) * min(estimateMargin, float64(free)/max(all, 1))
}

// scan reads about that many pages from the end of an index.
func scan(ctx context.Context, conn *sql.Conn, i Index, pages float64) error {
	from, stored := flavor.Identifier(i.Schema)+"."+flavor.Identifier(i.Table), i.Table
	if i.Partition != "" {
		from += " PARTITION (" + flavor.Identifier(i.Partition) + ")"
		stored += "#P#" + i.Partition // only MariaDB lists partitions
	}
	// InnoDB counts one row too few on each page that it samples.
	var rowsPerPage float64
	err := conn.QueryRowContext(ctx, `SELECT 1 + t.n_rows / GREATEST(i.stat_value, 1)
		FROM mysql.innodb_table_stats t JOIN mysql.innodb_index_stats i USING (database_name, table_name)
		WHERE database_name = ? AND table_name = ? AND index_name = ? AND stat_name = 'n_leaf_pages'`,
		i.Schema, stored, i.Name).Scan(&rowsPerPage)
	if err != nil {
		return err
	}
	access, err := accessPath(ctx, conn, i)
	if err != nil {
		return err
	}
	// The offset makes the server read the rows without sending them.
	_, err = conn.ExecContext(ctx, fmt.Sprintf("SELECT 1 FROM %s %s LIMIT 1 OFFSET %d", from, access, int64(pages*rowsPerPage)))
	return err
}

// accessPath returns the clauses that read an index backward, or sql.ErrNoRows if that would need a sort.
func accessPath(ctx context.Context, conn *sql.Conn, i Index) (string, error) {
	if i.Name == rowIDIndex {
		return "USE INDEX ()", nil
	}
	var column string
	err := conn.QueryRowContext(ctx, `SELECT COLUMN_NAME FROM information_schema.STATISTICS
		WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND INDEX_NAME = ? AND SEQ_IN_INDEX = 1
		AND INDEX_TYPE = 'BTREE' AND SUB_PART IS NULL AND COLUMN_NAME IS NOT NULL`, i.Schema, i.Table, i.Name).Scan(&column)
	return fmt.Sprintf("FORCE INDEX (%s) ORDER BY %s DESC", flavor.Identifier(i.Name), flavor.Identifier(column)), err
}
