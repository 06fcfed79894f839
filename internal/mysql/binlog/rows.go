package binlog

import "errors"

// Operation is what a row event does. The values are SQL's words.
type Operation string

// The operations.
const (
	Insert Operation = "INSERT INTO"
	Update Operation = "UPDATE"
	Delete Operation = "DELETE FROM"
)

var operations = map[EventType]Operation{
	WriteRowsEvent: Insert, WriteRowsV1Event: Insert, WriteRowsCompressedV1Event: Insert,
	UpdateRowsEvent: Update, UpdateRowsV1Event: Update, UpdateRowsCompressedV1Event: Update, PartialUpdateRowsEvent: Update,
	DeleteRowsEvent: Delete, DeleteRowsV1Event: Delete, DeleteRowsCompressedV1Event: Delete,
}

// Operation returns what an event of this type does to rows; it is empty for any other event.
func (t EventType) Operation() Operation { return operations[t] }

// The flags of a row event.
const (
	flagStatementEnd = 1
	flagNoKeyChecks  = 2
	// flagCascadesLogged is set by MySQL 9.6 and later, unless innodb_native_foreign_keys is on.
	flagCascadesLogged = 16
)

// ErrRowFormat reports row events with partial JSON updates, or with MariaDB's log_bin_compress.
var ErrRowFormat = errors.New("the rows are compressed, or have partial JSON updates")

// Rows is a row event. It refers to the body that it was decoded from.
type Rows struct {
	TableID uint64
	// MayOmitCascades is true if foreign keys may have changed other rows without logging that.
	MayOmitCascades bool

	kind    EventType
	columns int
	// before and after are the bitmaps of the columns that the images have.
	before, after, images []byte
}

// ParseRows decodes the body of an event that has an Operation.
func ParseRows(kind EventType, body []byte) (Rows, error) {
	d := newDecoder(body)
	r := Rows{kind: kind, TableID: d.Fixed(tableIDSize), MayOmitCascades: d.Fixed(2)&(flagNoKeyChecks|flagCascadesLogged) == 0}
	if kind >= WriteRowsEvent && kind <= PartialUpdateRowsEvent {
		d.Bytes(max(d.Fixed(2), 2) - 2) // The length of the extra data counts itself.
	}
	r.columns = int(uint16(d.Number()))
	if kind.Operation() != Insert {
		r.before = d.Bytes(uint64(bitmapSize(r.columns)))
	}
	if kind.Operation() != Delete {
		r.after = d.Bytes(uint64(bitmapSize(r.columns)))
	}
	if r.images = d.Rest; d.Short {
		return Rows{}, malformed("a row event is shorter than its fields")
	}
	return r, nil
}

// Lacks reports whether an image lacks a column. Even with binlog_row_image FULL, MariaDB may leave out a generated one.
func (r Rows) Lacks(column int) bool {
	return column >= r.columns || r.before != nil && !isSet(r.before, column) || r.after != nil && !isSet(r.after, column)
}

// Image is a row as it is logged: a bitmap of its NULL values, and then the others.
type Image []byte

// Change is the change of one row. Before is nil for an insert, and After for a delete.
type Change struct{ Before, After Image }

// Operation returns what the change does.
func (c Change) Operation() Operation {
	switch {
	case c.Before == nil:
		return Insert
	case c.After == nil:
		return Delete
	}
	return Update
}

// Each visits the changes in their order. m is the table map with the event's TableID. The images have every column: NULL
// stands for one that the event lacks.
func (r Rows) Each(m *TableMap, visit func(Change)) error {
	switch {
	case r.kind == PartialUpdateRowsEvent, r.kind >= WriteRowsCompressedV1Event:
		return ErrRowFormat
	case len(m.Columns) != r.columns:
		return malformed("a row event has %d columns, and its table map %d", r.columns, len(m.Columns))
	}
	d := newDecoder(r.images)
	before, after := present(m.Columns, r.before), present(m.Columns, r.after)
	for len(d.Rest) > 0 {
		left := len(d.Rest)
		c := Change{Before: d.fullImage(m, before, r.before), After: d.fullImage(m, after, r.after)}
		if d.Short || len(d.Rest) == left {
			return malformed("a row event ends inside a row")
		}
		visit(c)
	}
	return nil
}

// present returns the columns that a bitmap selects.
func present(all []Column, bitmap []byte) (some []Column) {
	for i, c := range all {
		if bitmap != nil && isSet(bitmap, i) {
			some = append(some, c)
		}
	}
	return some
}

// fullImage reads a row that has some columns of a table, which a bitmap selects, and adds the others. It is nil without a bitmap.
func (d *decoder) fullImage(m *TableMap, columns []Column, bitmap []byte) Image {
	if bitmap == nil || len(columns) == len(m.Columns) {
		return d.image(columns, nil)
	}
	some, all := make([]Value, len(columns)), make([]Value, len(m.Columns))
	d.image(columns, some)
	for i := range all {
		if isSet(bitmap, i) {
			all[i], some = some[0], some[1:]
		}
	}
	return AppendImage(nil, all)
}

// image reads one row, or returns nil without any columns. values, unless it is nil, gets one value for each column.
func (d *decoder) image(columns []Column, values []Value) Image {
	if len(columns) == 0 {
		return nil
	}
	start := d.Rest
	nulls := d.Bytes(uint64(bitmapSize(len(columns))))
	for i := 0; i < len(columns) && !d.Short; i++ {
		var value Value
		if at := d.Rest; !isSet(nulls, i) {
			fixed, prefix := columns[i].size()
			d.Bytes(uint64(fixed) + d.Fixed(prefix)) // #nosec G115 -- a small size
			value = at[:len(at)-len(d.Rest)]
		}
		if values != nil {
			values[i] = value
		}
	}
	return start[:len(start)-len(d.Rest)]
}

// Value is a column's value as it is logged, with its length if it has one. It is nil for NULL.
type Value []byte

// Split fills values, which has an element for each column, from an image that Rows.Each has returned.
func (m *TableMap) Split(image Image, values []Value) {
	d := newDecoder(image)
	d.image(m.Columns, values)
}

// AppendImage appends the full image of a row.
func AppendImage(b Image, values []Value) Image {
	b = appendBitmap(b, len(values), func(i int) bool { return values[i] == nil })
	for _, v := range values {
		b = append(b, v...)
	}
	return b
}
