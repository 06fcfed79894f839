package rows

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	mysql "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

// Loader writes rows into the target through one session.
type Loader struct {
	session *session.Conn
	// file is the name under which the driver reads lines.data.
	file  string
	meter *Meter
	skip  func(schema.Skipped)

	table  *schema.Table
	fields []Field
	// lines are for LOAD DATA. tuples are for INSERT, which takes the rows whose JSON must be rebuilt.
	lines  Batch
	tuples InsertBatch
	// checked sums the checked fields, or is nil if there are none.
	checked *Summer
}

// files numbers the readers, whose registry is global in the driver.
var files atomic.Uint64

// OpenLoader connects to the target. The caller must close the Loader.
func OpenLoader(ctx context.Context, db *sql.DB, m *Meter, skip func(schema.Skipped)) (*Loader, error) {
	s, err := session.Open(ctx, db, session.WriteVariables)
	if err != nil {
		return nil, err
	}
	l := &Loader{session: s, file: "cnmsql-dump-" + strconv.FormatUint(files.Add(1), 10), meter: m, skip: skip}
	mysql.RegisterReaderHandler(l.file, func() io.Reader { return bytes.NewReader(l.lines.Data) })
	return l, nil
}

// Close disconnects.
func (l *Loader) Close() {
	mysql.DeregisterReaderHandler(l.file)
	l.session.Close()
}

// Load copies a part, and returns the checksum of its checked fields.
func (l *Loader) Load(ctx context.Context, reader *session.Conn, p Part, fields []Field) (Checksum, error) {
	l.Begin(p.Table, fields)
	err := p.Scan(ctx, reader, fields, func(values []sql.RawBytes) error {
		if err := l.Add(values); err != nil || len(l.lines.Data)+len(l.tuples.Data) < BatchBytes {
			return err
		}
		return l.Flush(ctx)
	})
	if err == nil {
		err = l.Flush(ctx)
	}
	if err != nil || l.checked == nil {
		return Checksum{}, err
	}
	return l.checked.Checksum, nil
}

// Begin starts on the rows of a table.
func (l *Loader) Begin(t *schema.Table, fields []Field) {
	l.table, l.fields, l.checked = t, fields, nil
	if len(CheckedFields(fields)) > 0 {
		l.checked = NewSummer()
	}
	l.tuples.Begin(t.Name, fields, BinarySyntax{}, SkipJSONType(t, l.skip))
}

// SkipJSONType returns a function that reports a column whose documents are not copied exactly.
func SkipJSONType(t *schema.Table, skip func(schema.Skipped)) func(schema.Column) {
	return func(c schema.Column) {
		skip(schema.Skipped{Kind: schema.SkippedJSONType, Name: t.String() + "." + c.Quoted(), Reason: "BIT and BLOB values inside JSON documents became strings with the same text"})
	}
}

// Add buffers a row.
func (l *Loader) Add(values []sql.RawBytes) error {
	rebuilt := false
	for i := range l.fields {
		if l.fields[i].checked {
			l.checked.AddValue(values[i])
		}
		rebuilt = rebuilt || typesOf(l.fields, values, i) != nil
	}
	if l.checked != nil {
		l.checked.EndRow()
	}
	if rebuilt {
		return l.tuples.Add(values)
	}
	l.addLine(values)
	return nil
}

// lineEscapes maps the bytes that LOAD DATA treats specially to the letter that follows the backslash.
var lineEscapes = [256]byte{'\\': '\\', '\t': 't', '\n': 'n'}

func (l *Loader) addLine(values []sql.RawBytes) {
	l.lines.count(l.fields, values)
	data := slices.Grow(l.lines.Data, RowSize(values)+1)
	for i := range l.fields {
		switch {
		case l.fields[i].Store == "":
		case values[i] == nil:
			data = append(data, '\\', 'N', '\t')
		default:
			data = append(appendEscaped(data, values[i], &lineEscapes), '\t')
		}
	}
	// Each line has a last, unused field, so that a row without loaded fields is a line too.
	data = append(data, '0', '\n')
	l.lines.Data = data
}

// Flush sends the buffered rows.
func (l *Loader) Flush(ctx context.Context) error {
	rows := l.lines.Rows + l.tuples.Rows
	if err := Send(ctx, l.session, l.table, l.loadStatement(), &l.lines); err != nil {
		return err
	}
	if err := Send(ctx, l.session, l.table, string(l.tuples.Data), &l.tuples.Batch); err != nil {
		return err
	}
	l.meter.Add(l.table, rows)
	return nil
}

func (l *Loader) loadStatement() string {
	var targets, assignments []string
	// With a SET clause, MariaDB replaces 0 in an AUTO_INCREMENT column unless that clause assigns it.
	converts := slices.ContainsFunc(l.fields, func(f Field) bool { return f.Store != "" && f.Store != storeAsIs })
	for i, f := range l.fields {
		if f.Store == "" {
			continue
		}
		target := f.Column.Quoted()
		if f.Store != storeAsIs || converts && f.Column.AutoIncrement {
			target = "@v" + strconv.Itoa(i)
			assignments = append(assignments, f.Column.Quoted()+" = "+fmt.Sprintf(f.Store, target))
		}
		targets = append(targets, target)
	}
	load := "LOAD DATA LOCAL INFILE 'Reader::" + l.file + "' INTO TABLE " + l.table.String() + " CHARACTER SET binary (" + strings.Join(append(targets, "@unused"), ", ") + ")"
	if len(assignments) > 0 {
		load += " SET " + strings.Join(assignments, ", ")
	}
	return load
}
