package rows

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

const (
	// Savepoint is set right after a snapshot starts. Rolling back to it releases metadata locks and keeps the snapshot.
	Savepoint = "cnmsql_dump"
	// A chunk is one SELECT. Its size bounds how long the table's metadata lock is held.
	chunkBytes     = 16 << 20
	firstChunkRows = 500
	maxChunkRows   = 200_000
	// SplitBytes is the size from which a table may be divided among the readers.
	SplitBytes = 16 << 20
)

// Part is a range of a table that one reader reads.
type Part struct {
	Table *schema.Table
	// Conditions limit the first key column. A whole table has none.
	Conditions []string
	Bytes      int64
}

// Divide returns the ascending bounds between n equal ranges of integers. It returns none for an empty table.
func Divide(lowest, highest string, n int) []string {
	low, okLow := new(big.Int).SetString(lowest, 10)
	high, okHigh := new(big.Int).SetString(highest, 10)
	if !okLow || !okHigh {
		return nil
	}
	step := high.Sub(high, low)
	step.Div(step, big.NewInt(int64(n)))
	var bounds []string
	for i := 1; i < n && step.Sign() > 0; i++ {
		bounds = append(bounds, low.Add(low, step).String())
	}
	return bounds
}

// SelectFrom returns the query for some fields of all rows. The table's alias is t.
func SelectFrom(t *schema.Table, fields []Field) string {
	list := make([]string, len(fields))
	for i, f := range fields {
		list[i] = f.read
	}
	return "SELECT " + strings.Join(list, ", ") + " FROM " + t.String() + " AS t"
}

// Scan streams the rows of a part from a reader of a snapshot. The fields must include the table's key.
func (p Part) Scan(ctx context.Context, reader *session.Conn, fields []Field, visit func([]sql.RawBytes) error) error {
	var visitErr error
	err := p.scanChunks(ctx, reader, fields, func(values []sql.RawBytes) error {
		visitErr = visit(values)
		return visitErr
	})
	if visitErr != nil {
		return visitErr
	}
	if err != nil {
		return fmt.Errorf("reading: %w", schema.AsSchemaChange(err))
	}
	// DDL that began before the snapshot is not in the statement counters.
	create, err := p.Table.ShowCreate(ctx, reader)
	if err != nil {
		return fmt.Errorf("reading the definition: %w", schema.AsSchemaChange(err))
	}
	if schema.WithoutCounter(create) != schema.WithoutCounter(p.Table.Create) {
		return schema.ErrSchemaChanged
	}
	return reader.Exec(ctx, "ROLLBACK TO SAVEPOINT "+Savepoint)
}

func (p Part) scanChunks(ctx context.Context, reader *session.Conn, fields []Field, visit func([]sql.RawBytes) error) error {
	t := p.Table
	if len(t.Key) == 0 {
		return reader.Each(ctx, SelectFrom(t, fields), visit)
	}
	order, keyFields := make([]string, len(t.Key)), make([]int, len(t.Key))
	for i, c := range t.Key {
		order[i] = "t." + c.Quoted()
		keyFields[i] = slices.IndexFunc(fields, func(f Field) bool { return f.Column.Name == c.Name })
	}
	conditions, limit, total := p.Conditions, firstChunkRows, 0
	for {
		query := SelectFrom(t, fields) + " FORCE INDEX (PRIMARY)" + where(conditions) + " ORDER BY " + strings.Join(order, ", ") + " LIMIT " + strconv.Itoa(limit)
		rows, size := 0, 0
		err := reader.Each(ctx, query, func(values []sql.RawBytes) error {
			size += RowSize(values)
			if rows++; rows == limit {
				conditions = append(slices.Clone(p.Conditions), afterKey(t.Key, keyFields, values))
			}
			return visit(values)
		})
		if err != nil {
			return err
		}
		if total += rows; rows < limit {
			return p.checkCount(ctx, reader, total)
		}
		if err := reader.Exec(ctx, "ROLLBACK TO SAVEPOINT "+Savepoint); err != nil {
			return err
		}
		limit = min(max(chunkBytes/(size/rows), 1), maxChunkRows, limit*16)
	}
}

// checkCount counts the rows again if the key has text. Under some collations, an index orders strings differently than a
// comparison does, and a chunk could then skip rows.
func (p Part) checkCount(ctx context.Context, reader *session.Conn, rows int) error {
	if rows < firstChunkRows || !slices.ContainsFunc(p.Table.Key, schema.Column.Text) {
		return nil
	}
	count, err := reader.Value(ctx, "SELECT COUNT(*) FROM "+p.Table.String()+where(p.Conditions))
	if err == nil && count != strconv.Itoa(rows) {
		return fmt.Errorf("the table has %s rows, but %d were found in the order of its primary key", count, rows)
	}
	return err
}

func where(conditions []string) string {
	if len(conditions) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(conditions, " AND ")
}

// afterKey returns the condition for the rows that follow a row. A row comparison would not use the index.
func afterKey(key []schema.Column, keyFields []int, values []sql.RawBytes) string {
	var alternatives []string
	equal := ""
	for i, c := range key {
		literal := string(values[keyFields[i]])
		if !c.Integer() {
			literal = fmt.Sprintf("_%s x'%x'", cmp.Or(c.Charset, "binary"), literal)
		}
		alternatives = append(alternatives, equal+c.Quoted()+" > "+literal)
		equal += c.Quoted() + " = " + literal + " AND "
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

// RowSize is never 0.
func RowSize(values []sql.RawBytes) int {
	size := len(values)
	for _, v := range values {
		size += len(v)
	}
	return size
}
