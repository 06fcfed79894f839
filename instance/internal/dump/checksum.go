package dump

import (
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"fmt"
	"hash"
	"sync"
)

// Checksum summarizes the rows of a table. It does not depend on their order or on the server's series.
type Checksum struct {
	Rows int64
	// sum adds up a part of each row's SHA-256. Unlike XOR, addition does not cancel duplicate rows.
	sum [2]uint64
}

// String returns the checksum in hexadecimal, without the number of rows.
func (c Checksum) String() string { return fmt.Sprintf("%016x%016x", c.sum[0], c.sum[1]) }

func (c *Checksum) add(other Checksum) {
	c.Rows += other.Rows
	c.sum[0] += other.sum[0]
	c.sum[1] += other.sum[1]
}

// summer computes a Checksum.
type summer struct {
	Checksum
	row     hash.Hash
	scratch [sha256.Size]byte
}

func newSummer() *summer { return &summer{row: sha256.New()} }

func (s *summer) addValue(v []byte) {
	length := uint64(len(v)) + 1
	if v == nil {
		length = 0
	}
	s.row.Write(binary.AppendUvarint(s.scratch[:0], length))
	s.row.Write(v)
}

func (s *summer) endRow() {
	digest := s.row.Sum(s.scratch[:0])
	s.add(Checksum{Rows: 1, sum: [2]uint64{binary.BigEndian.Uint64(digest), binary.BigEndian.Uint64(digest[8:])}})
	s.row.Reset()
}

func (s *summer) addRow(values []sql.RawBytes) error {
	for _, v := range values {
		s.addValue(v)
	}
	s.endRow()
	return nil
}

// TableChecksum describes one table of a snapshot.
type TableChecksum struct {
	Name Name
	// Columns has the name, type and collation of each column.
	Columns []string
	// A snapshot covers neither a Sequence nor a table with an OtherEngine than InnoDB, so they have no Checksum.
	Sequence    bool
	OtherEngine string
	Checksum    Checksum
}

// Checksums reads all rows, and returns the tables sorted by name. It can be called once. progress may be nil.
func (s *Snapshot) Checksums(ctx context.Context, progress func(percent int32)) ([]TableChecksum, error) {
	result := make([]TableChecksum, len(s.catalog.tables))
	sums := map[*table]*Checksum{}
	var tables []*table
	for i, t := range s.catalog.tables {
		result[i] = TableChecksum{Name: t.Name, Columns: describe(t.columns)}
		switch {
		case t.transactional():
			tables, sums[t] = append(tables, t), &result[i].Checksum
		case t.kind == kindSequence:
			result[i].Sequence = true
		default:
			result[i].OtherEngine = cmp.Or(t.engine, "unknown")
		}
	}
	parts, err := s.plan(ctx, tables)
	if err != nil {
		return nil, err
	}
	meter := newMeter(tables, progress)
	var mu sync.Mutex
	err = s.read(ctx, parts, func(ctx context.Context, worker int, p part) error {
		sum := newSummer()
		err := p.scan(ctx, s.readers[worker], fieldsOf(p.table, s.dialect, false), func(values []sql.RawBytes) error {
			if sum.Rows%meterRows == meterRows-1 {
				meter.add(p.table, meterRows)
			}
			return sum.addRow(values)
		})
		meter.add(p.table, sum.Rows%meterRows)
		mu.Lock()
		defer mu.Unlock()
		sums[p.table].add(sum.Checksum)
		return err
	})
	if err != nil {
		return nil, err
	}
	return result, nil
}

func describe(columns []column) []string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = c.quoted() + " " + c.dataType
		if c.collation != "" {
			list[i] += " COLLATE " + c.collation
		}
	}
	return list
}
