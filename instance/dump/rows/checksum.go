package rows

import (
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"fmt"
	"hash"
)

// Checksum summarizes the rows of a table. It does not depend on their order or on the server's series.
type Checksum struct {
	Rows int64
	// sum adds up a part of each row's SHA-256. Unlike XOR, addition does not cancel duplicate rows.
	sum [2]uint64
}

// String returns the checksum in hexadecimal, without the number of rows.
func (c Checksum) String() string { return fmt.Sprintf("%016x%016x", c.sum[0], c.sum[1]) }

// Add includes the rows of another checksum.
func (c *Checksum) Add(other Checksum) {
	c.Rows += other.Rows
	c.sum[0] += other.sum[0]
	c.sum[1] += other.sum[1]
}

// Summer computes a Checksum.
type Summer struct {
	Checksum
	row     hash.Hash
	scratch [sha256.Size]byte
}

// NewSummer starts with no rows.
func NewSummer() *Summer { return &Summer{row: sha256.New()} }

// AddValue adds the next value of a row; nil is NULL.
func (s *Summer) AddValue(v []byte) {
	length := uint64(len(v)) + 1
	if v == nil {
		length = 0
	}
	s.row.Write(binary.AppendUvarint(s.scratch[:0], length))
	s.row.Write(v)
}

// EndRow adds the row to the checksum, and starts the next.
func (s *Summer) EndRow() {
	digest := s.row.Sum(s.scratch[:0])
	s.Add(Checksum{Rows: 1, sum: [2]uint64{binary.BigEndian.Uint64(digest), binary.BigEndian.Uint64(digest[8:])}})
	s.row.Reset()
}

// AddRow adds a whole row. It never fails.
func (s *Summer) AddRow(values []sql.RawBytes) error {
	for _, v := range values {
		s.AddValue(v)
	}
	s.EndRow()
	return nil
}
