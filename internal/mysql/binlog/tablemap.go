package binlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/packet"
)

// ColumnType is the type code of a column in a table map.
type ColumnType byte

// The column types that MySQL 8.0 and MariaDB 10.11 log, and later series.
const (
	TypeTiny              ColumnType = 1
	TypeShort             ColumnType = 2
	TypeLong              ColumnType = 3
	TypeFloat             ColumnType = 4
	TypeDouble            ColumnType = 5
	TypeLongLong          ColumnType = 8
	TypeInt24             ColumnType = 9
	TypeDate              ColumnType = 10
	TypeYear              ColumnType = 13
	TypeVarchar           ColumnType = 15
	TypeBit               ColumnType = 16
	TypeTimestamp         ColumnType = 17
	TypeDatetime          ColumnType = 18
	TypeTime              ColumnType = 19
	TypeCompressedBlob    ColumnType = 140
	TypeCompressedVarchar ColumnType = 141
	TypeVector            ColumnType = 242
	TypeJSON              ColumnType = 245
	TypeDecimal           ColumnType = 246
	TypeBlob              ColumnType = 252
	// TypeString is CHAR, BINARY, ENUM and SET.
	TypeString   ColumnType = 254
	TypeGeometry ColumnType = 255
)

// metaSizes has the size of each known type's metadata, in bytes.
var metaSizes = map[ColumnType]uint64{
	TypeTiny: 0, TypeShort: 0, TypeLong: 0, TypeLongLong: 0, TypeInt24: 0, TypeDate: 0, TypeYear: 0,
	TypeFloat: 1, TypeDouble: 1, TypeTimestamp: 1, TypeDatetime: 1, TypeTime: 1,
	TypeBlob: 1, TypeCompressedBlob: 1, TypeVector: 1, TypeJSON: 1, TypeGeometry: 1,
	TypeVarchar: 2, TypeCompressedVarchar: 2, TypeBit: 2, TypeDecimal: 2, TypeString: 2,
}

// ErrColumnType reports a column whose values have an unknown size, such as a DATETIME in the format of MySQL 5.5.
var ErrColumnType = errors.New("a column has an outdated or unknown type")

// Column is a column of a table map.
type Column struct {
	Type     ColumnType
	Meta     [2]byte
	Nullable bool
}

// Labels returns the size in bytes of a value of an ENUM or SET, which is logged as a number. It is 0 for other types.
func (c Column) Labels() int {
	const enum, set = 247, 248
	if c.Type == TypeString && (c.Meta[0] == enum || c.Meta[0] == set) {
		return int(c.Meta[1])
	}
	return 0
}

// size returns the size of each value, or else the size of the length that precedes it.
func (c Column) size() (fixed, prefix int) {
	first, second := int(c.Meta[0]), int(c.Meta[1])
	switch c.Type {
	case TypeTiny, TypeYear:
		return 1, 0
	case TypeShort:
		return 2, 0
	case TypeInt24, TypeDate:
		return 3, 0
	case TypeLong, TypeFloat:
		return 4, 0
	case TypeLongLong, TypeDouble:
		return 8, 0
	case TypeTime:
		return 3 + (first+1)/2, 0
	case TypeTimestamp:
		return 4 + (first+1)/2, 0
	case TypeDatetime:
		return 5 + (first+1)/2, 0
	case TypeBit:
		return second + min(first, 1), 0
	case TypeDecimal:
		return digitBytes(max(first-second, 0)) + digitBytes(second), 0
	case TypeVarchar, TypeCompressedVarchar:
		return 0, 1 + min(second, 1)
	case TypeString:
		// Two bits of the first byte extend the length, inverted.
		const shortString = 0x30
		if c.Labels() > 0 {
			return c.Labels(), 0
		}
		return 0, 1 + min(^first&shortString, 1)
	case TypeBlob, TypeCompressedBlob, TypeVector, TypeJSON, TypeGeometry:
	}
	return 0, min(first, 4)
}

// digitBytes returns the size of the digits on one side of a DECIMAL's point. Nine digits take four bytes.
func digitBytes(digits int) int { return digits/9*4 + (digits%9+1)/2 }

// TableMap is the event that describes the table of the row events after it.
type TableMap struct {
	ID              uint64
	Database, Table string
	Columns         []Column
	// flags and optional are passed on unread.
	flags    uint16
	optional []byte
}

// ParseTableMap decodes the body of a TableMapEvent, and keeps no reference to it. With ErrColumnType, the result has no columns.
func ParseTableMap(body []byte) (TableMap, error) {
	d := newDecoder(body)
	name := func() string {
		text := string(d.Bytes(d.Fixed(1)))
		d.Bytes(1)
		return text
	}
	m := TableMap{ID: d.Fixed(tableIDSize), flags: uint16(d.Fixed(2)), Database: name(), Table: name()}
	types := d.Bytes(d.Number())
	meta := newDecoder(d.Bytes(d.Number()))
	nullable := d.Bytes(uint64(bitmapSize(len(types))))
	if d.Short {
		return TableMap{}, malformed("a table map is shorter than its fields")
	}
	columns := make([]Column, len(types))
	for i, code := range types {
		size, known := metaSizes[ColumnType(code)]
		if !known {
			return m, fmt.Errorf("%w (column %d, type %d)", ErrColumnType, i+1, code)
		}
		columns[i] = Column{Type: ColumnType(code), Nullable: isSet(nullable, i)}
		copy(columns[i].Meta[:], meta.Bytes(size))
	}
	if meta.Short {
		return TableMap{}, malformed("a table map is shorter than its fields")
	}
	m.Columns, m.optional = columns, slices.Clone(d.Rest)
	return m, nil
}

// body encodes the map.
func (m TableMap) body() []byte {
	b := binary.LittleEndian.AppendUint16(appendTableID(nil, m.ID), m.flags)
	for _, name := range []string{m.Database, m.Table} {
		b = append(append(append(b, byte(len(name))), name...), 0)
	}
	b = packet.AppendNumber(b, uint64(len(m.Columns)))
	var meta []byte
	for _, c := range m.Columns {
		b, meta = append(b, byte(c.Type)), append(meta, c.Meta[:metaSizes[c.Type]]...)
	}
	b = append(packet.AppendNumber(b, uint64(len(meta))), meta...)
	b = appendBitmap(b, len(m.Columns), func(i int) bool { return m.Columns[i].Nullable })
	return append(b, m.optional...)
}

// tableIDSize is the size of the table ID that begins table maps and row events.
const tableIDSize = 6

func appendTableID(b []byte, id uint64) []byte {
	return binary.LittleEndian.AppendUint64(b, id)[:len(b)+tableIDSize]
}

func bitmapSize(bits int) int { return (bits + 7) / 8 }

func isSet(bitmap []byte, i int) bool { return bitmap[i/8]&(1<<(i%8)) != 0 }

func appendBitmap(b []byte, bits int, set func(int) bool) []byte {
	for i := range bits {
		if i%8 == 0 {
			b = append(b, 0)
		}
		if set(i) {
			b[len(b)-1] |= 1 << (i % 8)
		}
	}
	return b
}
