package dump

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

const (
	// savepoint is set right after a snapshot starts. Rolling back to it releases metadata locks and keeps the snapshot.
	savepoint = "cnmsql_dump"
	// A chunk is one SELECT. Its size bounds how long the table's metadata lock is held.
	chunkBytes     = 16 << 20
	firstChunkRows = 500
	maxChunkRows   = 200_000
	// splitBytes is the size from which a table may be divided among the readers.
	splitBytes = 16 << 20
)

// part is a range of a table that one reader reads.
type part struct {
	table *table
	// conditions limit the first key column. A whole table has none.
	conditions []string
	bytes      int64
}

// plan divides the tables into parts, the largest first. A table is split only if it would otherwise finish last,
// because loading one table from several sessions is less efficient.
func (s *Snapshot) plan(ctx context.Context, tables []*table) ([]part, error) {
	var total int64
	for _, t := range tables {
		total += t.bytes
	}
	var parts []part
	for _, t := range tables {
		var bounds []string
		if t.bytes >= splitBytes && t.bytes > total/int64(len(s.readers)) && len(t.key) > 0 && t.key[0].integer() {
			key := t.key[0].quoted()
			row, err := s.control.row(ctx, "SELECT MIN("+key+"), MAX("+key+") FROM "+t.String())
			if err != nil {
				return nil, fmt.Errorf("reading the key range of %s: %w", t, asSchemaChange(err))
			}
			bounds = divide(row[0], row[1], len(s.readers))
		}
		// The first and the last part are open, so the parts cover the snapshot whatever the bounds are.
		for i := range len(bounds) + 1 {
			p := part{table: t, bytes: t.bytes / int64(len(bounds)+1)}
			if i > 0 {
				p.conditions = append(p.conditions, t.key[0].quoted()+" >= "+bounds[i-1])
			}
			if i < len(bounds) {
				p.conditions = append(p.conditions, t.key[0].quoted()+" < "+bounds[i])
			}
			parts = append(parts, p)
		}
	}
	slices.SortStableFunc(parts, func(a, b part) int { return cmp.Compare(b.bytes, a.bytes) })
	return parts, nil
}

// divide returns the ascending bounds between n equal ranges of integers. It returns none for an empty table.
func divide(lowest, highest string, n int) []string {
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

func selectFrom(t *table, fields []field) string {
	list := make([]string, len(fields))
	for i, f := range fields {
		list[i] = f.read
	}
	return "SELECT " + strings.Join(list, ", ") + " FROM " + t.String() + " AS t"
}

// scan streams the rows of a part from a reader of a snapshot. The fields must include the table's key.
func (p part) scan(ctx context.Context, reader *session, fields []field, visit func([]sql.RawBytes) error) error {
	var visitErr error
	err := p.scanChunks(ctx, reader, fields, func(values []sql.RawBytes) error {
		visitErr = visit(values)
		return visitErr
	})
	if visitErr != nil {
		return visitErr
	}
	if err != nil {
		return fmt.Errorf("reading: %w", asSchemaChange(err))
	}
	// DDL that began before the snapshot is not in the statement counters.
	create, err := p.table.showCreate(ctx, reader)
	if err != nil {
		return fmt.Errorf("reading the definition: %w", asSchemaChange(err))
	}
	if withoutCounter(create) != withoutCounter(p.table.create) {
		return ErrSchemaChanged
	}
	return reader.exec(ctx, "ROLLBACK TO SAVEPOINT "+savepoint)
}

func (p part) scanChunks(ctx context.Context, reader *session, fields []field, visit func([]sql.RawBytes) error) error {
	t := p.table
	if len(t.key) == 0 {
		return reader.each(ctx, selectFrom(t, fields), visit)
	}
	order, keyFields := make([]string, len(t.key)), make([]int, len(t.key))
	for i, c := range t.key {
		order[i] = "t." + c.quoted()
		keyFields[i] = slices.IndexFunc(fields, func(f field) bool { return f.column.name == c.name })
	}
	conditions, limit, total := p.conditions, firstChunkRows, 0
	for {
		query := selectFrom(t, fields) + " FORCE INDEX (PRIMARY)" + where(conditions) + " ORDER BY " + strings.Join(order, ", ") + " LIMIT " + strconv.Itoa(limit)
		rows, size := 0, 0
		err := reader.each(ctx, query, func(values []sql.RawBytes) error {
			size += rowSize(values)
			if rows++; rows == limit {
				conditions = append(slices.Clone(p.conditions), afterKey(t.key, keyFields, values))
			}
			return visit(values)
		})
		if err != nil {
			return err
		}
		if total += rows; rows < limit {
			return p.checkCount(ctx, reader, total)
		}
		if err := reader.exec(ctx, "ROLLBACK TO SAVEPOINT "+savepoint); err != nil {
			return err
		}
		limit = min(max(chunkBytes/(size/rows), 1), maxChunkRows, limit*16)
	}
}

// checkCount counts the rows again if the key has text. Under some collations, an index orders strings differently than a
// comparison does, and a chunk could then skip rows.
func (p part) checkCount(ctx context.Context, reader *session, rows int) error {
	if rows < firstChunkRows || !slices.ContainsFunc(p.table.key, column.text) {
		return nil
	}
	count, err := reader.value(ctx, "SELECT COUNT(*) FROM "+p.table.String()+where(p.conditions))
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
func afterKey(key []column, keyFields []int, values []sql.RawBytes) string {
	var alternatives []string
	equal := ""
	for i, c := range key {
		literal := string(values[keyFields[i]])
		if !c.integer() {
			literal = fmt.Sprintf("_%s x'%x'", cmp.Or(c.charset, "binary"), literal)
		}
		alternatives = append(alternatives, equal+c.quoted()+" > "+literal)
		equal += c.quoted() + " = " + literal + " AND "
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

// rowSize is never 0.
func rowSize(values []sql.RawBytes) int {
	size := len(values)
	for _, v := range values {
		size += len(v)
	}
	return size
}
