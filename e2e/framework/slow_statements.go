package framework

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Numbers is a query for the column id with the values 0 to n-1, on either flavor.
func Numbers(n int) string {
	const digit = "(SELECT 0 d UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7 UNION SELECT 8 UNION SELECT 9)"
	value, tables := "0", []string{}
	for i := range len(strconv.Itoa(n - 1)) {
		value, tables = fmt.Sprintf("(%s) * 10 + t%d.d", value, i), append(tables, fmt.Sprintf("%s t%d", digit, i))
	}
	return fmt.Sprintf("SELECT %s AS id FROM %s WHERE %[1]s < %[3]d ORDER BY id", value, strings.Join(tables, ", "), n)
}

// Run executes statements in one session through the rw Service, with a long timeout. It returns the duration of the last.
func (d *Database) Run(ctx context.Context, statements ...string) (last time.Duration, err error) {
	return d.RunOn(ctx, d.cluster.Name+"-rw", statements...)
}

// RunOn is Run for any Service or instance.
func (d *Database) RunOn(ctx context.Context, host string, statements ...string) (last time.Duration, err error) {
	patient := *d
	patient.Patience = 10 * time.Minute
	db, err := patient.Open(host)
	if err != nil {
		return 0, err
	}
	defer db.Close()
	session, err := db.Conn(ctx)
	if err != nil {
		return 0, fmt.Errorf("connecting to the primary: %w", err)
	}
	defer func() { _ = session.Close() }()
	for _, statement := range statements {
		begin := time.Now()
		if _, err := session.ExecContext(ctx, statement); err != nil {
			return 0, fmt.Errorf("%.60s: %w", statement, err)
		}
		last = time.Since(begin)
	}
	return last, nil
}

// SlowAlter runs an ALTER TABLE that takes about as long as wanted, and as long again on each replica. It needs little
// disk space, because it computes an expensive column. A short trial sizes the table. It returns the actual duration.
func (d *Database) SlowAlter(ctx context.Context, wanted time.Duration) (time.Duration, error) {
	alter := func(rows int) (time.Duration, error) {
		return d.Run(ctx, "DROP TABLE IF EXISTS slow", "CREATE TABLE slow (id INT PRIMARY KEY)", "INSERT INTO slow "+Numbers(rows),
			"ALTER TABLE slow ADD digest CHAR(128) AS (SHA2(REPEAT(LPAD(id, 1000, '0'), 1000), 512)) STORED")
	}
	const trialRows = 400
	trial, err := alter(trialRows)
	if err != nil {
		return 0, err
	}
	return alter(1 + int(trialRows*wanted/trial))
}

// HugeTransaction inserts a million rows in one transaction, and returns its duration.
func (d *Database) HugeTransaction(ctx context.Context) (time.Duration, error) {
	return d.Run(ctx, "DROP TABLE IF EXISTS huge", "CREATE TABLE huge (id INT PRIMARY KEY, pad CHAR(32))",
		"INSERT INTO huge SELECT id, LPAD(id, 32, '0') FROM ("+Numbers(1_000_000)+") n")
}
