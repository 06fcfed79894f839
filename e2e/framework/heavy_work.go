package framework

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// The tables of heavy work. Their rows have about 500 bytes, and HeavyColumns identifies their contents.
const (
	LargeTable   = "large"
	KeylessTable = "keyless"
	HeavyColumns = "id, n"
)

// fillBatch is the number of rows that one transaction inserts.
const fillBatch = 10_000

// HeavyWork is a job whose statements replicas need a long time to apply.
type HeavyWork struct {
	// Prepare runs before Statements, and is cheap to apply.
	Prepare, Statements []string
	// Proof is a query that returns true if the server has the effect of all Statements.
	Proof string
}

// FillLargeTable returns the statements that create LargeTable with the IDs 0 to rows-1.
func FillLargeTable(rows int) []string {
	return fill(LargeTable, ", PRIMARY KEY (id), KEY (tag)", rows)
}

func fill(table, keys string, rows int) []string {
	statements := []string{
		"DROP TABLE IF EXISTS " + table,
		"CREATE TABLE " + table + " (id INT NOT NULL, n BIGINT NOT NULL, tag CHAR(16) NOT NULL, pad VARCHAR(472) NOT NULL" + keys + ") CHARSET latin1",
	}
	for first := 0; first < rows; first += fillBatch {
		statements = append(statements, fmt.Sprintf(
			"INSERT INTO %s SELECT id + %d, 0, LEFT(SHA2(id + %[2]d, 256), 16), RPAD('', 472, SHA2(id + %[2]d, 512)) FROM (%s) numbers",
			table, first, Numbers(min(fillBatch, rows-first))))
	}
	return statements
}

// newMark returns a value that no earlier work has written.
func newMark() string { return strconv.FormatInt(time.Now().UnixMicro(), 10) }

// LongAlter rebuilds LargeTable by copying it, as a change of a column's type does.
func LongAlter() HeavyWork {
	mark := newMark()
	return HeavyWork{
		Statements: []string{"ALTER TABLE " + LargeTable + " COMMENT '" + mark + "', FORCE, ALGORITHM = COPY"},
		Proof:      "SELECT table_comment = '" + mark + "' FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = '" + LargeTable + "'",
	}
}

// LargeUpdates updates consecutive ranges of LargeTable, one transaction each, and starts over at the end of the table.
func LargeUpdates(tableRows, updates, rowsEach int) HeavyWork {
	mark, ranges, w := newMark(), tableRows/rowsEach, HeavyWork{}
	for i := range updates {
		first := i % ranges * rowsEach
		w.Statements = append(w.Statements,
			fmt.Sprintf("UPDATE %s SET n = GREATEST(n, %s) + 1 WHERE id >= %d AND id < %d", LargeTable, mark, first, first+rowsEach))
	}
	w.Proof = fmt.Sprintf("SELECT COALESCE(SUM(n - %s), 0) = %d FROM %s WHERE n > %[1]s", mark, updates*rowsEach, LargeTable)
	return w
}

// KeylessDelete deletes every second row of a new table without a key. A replica scans the table to find each of them.
func KeylessDelete(rows int) HeavyWork {
	return HeavyWork{
		Prepare:    fill(KeylessTable, "", 2*rows),
		Statements: []string{"DELETE FROM " + KeylessTable + " WHERE id % 2 = 1"},
		Proof:      fmt.Sprintf("SELECT COUNT(*) = %d FROM %s", rows, KeylessTable),
	}
}

// AwaitProof waits until a host has the effect of some work.
func (d *Database) AwaitProof(ctx context.Context, host string, w HeavyWork, limit time.Duration) error {
	patient := *d
	patient.Patience = limit
	db, err := patient.Open(host)
	if err != nil {
		return err
	}
	defer db.Close()
	return Await(ctx, "the result of the heavy work on "+host, limit, func(ctx context.Context) (done bool, _ string, err error) {
		err = db.QueryRowContext(ctx, w.Proof).Scan(&done)
		return done, "it is missing", err
	})
}
