package binlog

import (
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/packet"
)

// Statement returns the BINLOG statement that applies whole events. A session must first apply their format description event.
func Statement(events []byte) string {
	return "BINLOG '" + base64.StdEncoding.EncodeToString(events) + "'"
}

// RowsStatement builds a BINLOG statement that changes rows of one table. It fires no triggers and checks no foreign keys.
type RowsStatement struct {
	// Omit marks the columns that are left out of the images, for the server to compute. It may be nil.
	Omit []bool

	table                *TableMap
	now                  time.Time
	mariadb, checksummed bool
	// events are complete. open is the body of the last row event, which does operation.
	events, open []byte
	operation    Operation
}

// NewRowsStatement begins a statement for a session that has applied a valid format description event. The server logs the
// statement with the time now.
func NewRowsStatement(description []byte, table *TableMap, now time.Time) *RowsStatement {
	checksummed, _ := Checksummed(description)
	s := &RowsStatement{table: table, now: now, mariadb: IsMariaDB(description), checksummed: checksummed}
	s.appendEvent(TableMapEvent, table.body())
	return s
}

// Add appends a change whose images have every column.
func (s *RowsStatement) Add(c Change) {
	if operation := c.Operation(); operation != s.operation {
		s.closeRows(0)
		s.openRows(operation)
	}
	for _, image := range []Image{c.Before, c.After} {
		if image == nil || !slices.Contains(s.Omit, true) {
			s.open = append(s.open, image...)
			continue
		}
		all, kept := make([]Value, len(s.Omit)), []Value{}
		s.table.Split(image, all)
		for i, value := range all {
			if !s.Omit[i] {
				kept = append(kept, value)
			}
		}
		s.open = AppendImage(s.open, kept)
	}
}

// Text completes the statement. It is empty if no change was added.
func (s *RowsStatement) Text() string {
	if s.operation == "" {
		return ""
	}
	s.closeRows(flagStatementEnd)
	return Statement(s.events)
}

func (s *RowsStatement) openRows(operation Operation) {
	b := binary.LittleEndian.AppendUint16(appendTableID(s.open[:0], s.table.ID), flagNoKeyChecks)
	if !s.mariadb {
		b = binary.LittleEndian.AppendUint16(b, 2) // no extra data
	}
	columns, all := len(s.table.Columns), func(i int) bool { return s.Omit == nil || !s.Omit[i] }
	b = appendBitmap(packet.AppendNumber(b, uint64(columns)), columns, all)
	if operation == Update {
		b = appendBitmap(b, columns, all)
	}
	s.open, s.operation = b, operation
}

func (s *RowsStatement) closeRows(flags byte) {
	kinds := map[Operation]EventType{Insert: WriteRowsEvent, Update: UpdateRowsEvent, Delete: DeleteRowsEvent}
	if s.mariadb {
		kinds = map[Operation]EventType{Insert: WriteRowsV1Event, Update: UpdateRowsV1Event, Delete: DeleteRowsV1Event}
	}
	if s.operation != "" {
		s.open[tableIDSize] |= flags
		s.appendEvent(kinds[s.operation], s.open)
	}
}

// #nosec G115 -- The fields have 32 bits.
func (s *RowsStatement) appendEvent(kind EventType, body []byte) {
	le, start, size := binary.LittleEndian, len(s.events), HeaderSize+len(body)
	if s.checksummed {
		size += ChecksumSize
	}
	var header [HeaderSize]byte
	le.PutUint32(header[:], uint32(s.now.Unix()))
	header[typeOffset] = byte(kind)
	le.PutUint32(header[serverIDOffset:], 1) // The server logs its own.
	le.PutUint32(header[sizeOffset:], uint32(size))
	s.events = append(append(s.events, header[:]...), body...)
	if s.checksummed {
		s.events = le.AppendUint32(s.events, crc32.ChecksumIEEE(s.events[start:]))
	}
}
