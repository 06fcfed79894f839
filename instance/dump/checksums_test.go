package dump

import (
	"cmp"
	"context"
	"database/sql"
	"sync"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
)

// TableChecksum describes one table of a snapshot.
type TableChecksum struct {
	Name schema.Name
	// Columns has the name, type and collation of each column.
	Columns []string
	// A snapshot covers neither a Sequence nor a table with an OtherEngine than InnoDB, so they have no Checksum.
	Sequence    bool
	OtherEngine string
	Checksum    rows.Checksum
}

// Checksums reads all rows, and returns the tables sorted by name. It can be called once. progress may be nil.
func (s *Snapshot) Checksums(ctx context.Context, progress func(percent int32)) ([]TableChecksum, error) {
	result := make([]TableChecksum, len(s.catalog.tables))
	sums := map[*schema.Table]*rows.Checksum{}
	var tables []*schema.Table
	for i, t := range s.catalog.tables {
		result[i] = TableChecksum{Name: t.Name, Columns: describe(t.Columns)}
		switch {
		case t.Transactional():
			tables, sums[t] = append(tables, t), &result[i].Checksum
		case t.Kind == schema.KindSequence:
			result[i].Sequence = true
		default:
			result[i].OtherEngine = cmp.Or(t.Engine, "unknown")
		}
	}
	parts, err := s.plan(ctx, tables)
	if err != nil {
		return nil, err
	}
	meter := rows.NewMeter(tables, progress)
	var mu sync.Mutex
	err = s.read(ctx, parts, func(ctx context.Context, worker int, p rows.Part) error {
		sum := rows.NewSummer()
		err := p.Scan(ctx, s.readers[worker], rows.FieldsOf(p.Table, s.dialect, false), func(values []sql.RawBytes) error {
			if sum.Rows%rows.MeterRows == rows.MeterRows-1 {
				meter.Add(p.Table, rows.MeterRows)
			}
			return sum.AddRow(values)
		})
		meter.Add(p.Table, sum.Rows%rows.MeterRows)
		mu.Lock()
		defer mu.Unlock()
		sums[p.Table].Add(sum.Checksum)
		return err
	})
	if err != nil {
		return nil, err
	}
	return result, nil
}
