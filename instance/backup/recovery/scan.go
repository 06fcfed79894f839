package recovery

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// scan is the reading of one table.
type scan struct {
	// name is quoted, and size is an estimate in bytes.
	name string
	size int64
	// checksum is NULL for a table without a tablespace.
	checksum sql.NullString
}

// planScans lists the tables that get a checksum. The largest come first, so that none is read alone at the end.
func planScans(ctx context.Context, s *scratch.Server) ([]scan, error) {
	const leastSize = 16 << 10
	sizes := estimateSizes(ctx, s)
	tables, err := s.Rows(ctx, UserTables+" AND ENGINE = 'InnoDB'")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	scans := make([]scan, len(tables))
	for i, row := range tables {
		t := Table{row["db"], row["name"]}
		scans[i] = scan{name: t.quoted(), size: max(sizes[t], leastSize)}
	}
	slices.SortFunc(scans, func(a, b scan) int { return cmp.Compare(b.size, a.size) })
	return scans, nil
}

// estimateSizes returns the bytes of the tables that InnoDB's statistics have under their plain names. Unlike
// DATA_LENGTH, that opens no table and stores nothing in the copy.
func estimateSizes(ctx context.Context, s *scratch.Server) map[Table]int64 {
	// Without statistics, only the order and the time left suffer.
	rows, _ := s.Rows(ctx, "SELECT database_name AS db, table_name AS name, clustered_index_size * @@innodb_page_size AS size FROM mysql.innodb_table_stats")
	sizes := make(map[Table]int64, len(rows))
	for _, row := range rows {
		name, _, _ := strings.Cut(row["name"], "#") // The name of a partition follows.
		size, _ := strconv.ParseInt(row["size"], 10, 64)
		sizes[Table{row["db"], name}] += size
	}
	return sizes
}

// meterScans reports progress until stop is called. That is the sum of the sizes passed to scanned, or what InnoDB has
// read if that is more: one table can take hours.
func meterScans(ctx context.Context, s *scratch.Server, scans []scan, meter *store.Meter) (scanned func(size int64), stop func()) {
	var total, finished int64
	for _, t := range scans {
		total += t.size
	}
	advance := func(size, read int64) {
		meter.Update(func(p *protocol.Progress) {
			finished += size // The meter's lock guards it.
			p.Bytes, p.TotalBytes = max(p.Bytes, finished, min(read, total-1)), total
		})
	}
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	if before, err := bytesRead(ctx, s); err == nil {
		polling.Go(func() {
			for clock.Sleep(ctx, time.Second) {
				if now, err := bytesRead(ctx, s); err == nil {
					advance(0, now-before)
				}
			}
		})
	}
	return func(size int64) { advance(size, 0) }, func() { cancel(); polling.Wait() }
}

func bytesRead(ctx context.Context, s *scratch.Server) (n int64, err error) {
	err = s.DB.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'Innodb_data_read'").Scan(new(string), &n)
	return n, err
}
