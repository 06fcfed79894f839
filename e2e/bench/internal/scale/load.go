package scale

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
)

const (
	orderTables = 4
	// A batch is a copy of the table seed. It exceeds a compressor's window, so its repetition saves nothing.
	batchRows, batchBytes = 16_000, 16 * mebibyte
	tablesPerTenant       = 100

	orderColumns = `id BIGINT PRIMARY KEY, customer BIGINT NOT NULL, created DATETIME NOT NULL, amount DECIMAL(12,2) NOT NULL,
token CHAR(32) NOT NULL, note VARCHAR(1000) NOT NULL, KEY (customer)`
	// logStatements keeps the binary log small. The operator would report sql_log_bin = 0 as unlogged changes.
	logStatements = "SET SESSION binlog_format = STATEMENT"
)

// list joins count items with commas.
func list(count int, item func(n int) string) string {
	items := make([]string, count)
	for n := range items {
		items[n] = item(n)
	}
	return strings.Join(items, ",")
}

// batches returns the number of batches in each table of orders.
func (l *life) batches() int { return max(1, l.benchCase.of(rows)/batchBytes/orderTables) }

// execute runs statements in a new session of root on the primary.
func (l *life) execute(ctx context.Context, statements ...string) error {
	session, err := l.root.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = session.Close() }()
	for _, s := range statements {
		if _, err := session.ExecContext(ctx, s); err != nil {
			return fmt.Errorf("%.60s: %w", s, err)
		}
	}
	return nil
}

// load creates the case's rows and tables on the only instance.
func (l *life) load(ctx context.Context, _ figures) error {
	before, after := schema(), []string{"DROP TABLE seed"}
	if err := l.execute(ctx, before...); err != nil {
		return err
	}
	if err := inParallel(orderTables, orderTables, func(n int) error { return l.execute(ctx, orders(n, l.batches())...) }); err != nil {
		return err
	}
	count := l.benchCase.of(tables)
	err := inParallel(4, (count+tablesPerTenant-1)/tablesPerTenant, func(n int) error {
		return l.execute(ctx, tenant(n, min(tablesPerTenant, count-n*tablesPerTenant))...)
	})
	if err != nil {
		return err
	}
	return l.execute(ctx, after...)
}

// schema returns the statements that create the ledger and the seed. A note's words have the frequencies of a language's.
func schema() []string {
	const noteBytes, rowsPerInsert = 840, 1000
	random := rand.New(rand.NewPCG(1, 1))
	words := make([]string, 4096)
	for n := range words {
		for range 4 + random.IntN(7) {
			words[n] += string('a' + random.Int32N(26))
		}
	}
	frequent := rand.NewZipf(random, 1.2, 2, uint64(len(words)-1))
	statements := []string{"CREATE TABLE ledger (id BIGINT PRIMARY KEY)", "CREATE TABLE seed (" + orderColumns + ")"}
	for first := 0; first < batchRows; first += rowsPerInsert {
		statements = append(statements, "INSERT INTO seed VALUES "+list(rowsPerInsert, func(n int) string {
			var note strings.Builder
			for note.Len() < noteBytes {
				note.WriteString(words[frequent.Uint64()] + " ")
			}
			return fmt.Sprintf("(%d, %d, FROM_UNIXTIME(%d), %.2f, '%016x%016x', '%s')",
				first+n, random.IntN(batchRows), 1_700_000_000+first+n, 500*random.Float64(), random.Uint64(), random.Uint64(), &note)
		}))
	}
	return statements
}

// orders returns the statements that create and fill a table of orders.
func orders(table, batches int) []string {
	statements := []string{logStatements, fmt.Sprintf("CREATE TABLE orders_%d (%s)", table, orderColumns)}
	for n := range batches {
		statements = append(statements,
			fmt.Sprintf("INSERT INTO orders_%d SELECT id + %d, customer + %[2]d, created, amount, token, note FROM seed", table, n*batchRows))
	}
	return statements
}

// tenant returns the statements that create a schema. Its tables differ from each other, and equal those of other tenants.
func tenant(number, count int) []string {
	statements := []string{logStatements, fmt.Sprintf("CREATE DATABASE tenant_%d", number)}
	for n := range count {
		name := fmt.Sprintf("tenant_%d.table_%d", number, n)
		statements = append(statements,
			fmt.Sprintf("CREATE TABLE %s (%s, extra_%d INT)", name, orderColumns, n),
			fmt.Sprintf("INSERT INTO %s SELECT *, %d FROM seed WHERE id BETWEEN %d AND %[3]d + 4", name, number, rand.N(batchRows)))
	}
	return statements
}
