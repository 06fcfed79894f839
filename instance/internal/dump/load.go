package dump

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
)

// loader writes rows into the target through one session.
type loader struct {
	session *session
	// file is the name under which the driver reads lines.data.
	file  string
	meter *meter
	skip  func(Skipped)

	table  *table
	fields []field
	// lines are for LOAD DATA. tuples are for INSERT, which takes the rows whose JSON must be rebuilt.
	lines  batch
	tuples insertBatch
	// checked sums the checked fields, or is nil if there are none.
	checked *summer
}

// files numbers the readers, whose registry is global in the driver.
var files atomic.Uint64

func openLoader(ctx context.Context, db *sql.DB, m *meter, skip func(Skipped)) (*loader, error) {
	s, err := openSession(ctx, db, writeVariables)
	if err != nil {
		return nil, err
	}
	l := &loader{session: s, file: "cnmsql-dump-" + strconv.FormatUint(files.Add(1), 10), meter: m, skip: skip}
	mysql.RegisterReaderHandler(l.file, func() io.Reader { return bytes.NewReader(l.lines.data) })
	return l, nil
}

func (l *loader) close() {
	mysql.DeregisterReaderHandler(l.file)
	l.session.close()
}

// load copies a part, and returns the checksum of its checked fields.
func (l *loader) load(ctx context.Context, reader *session, p part, fields []field) (Checksum, error) {
	l.begin(p.table, fields)
	err := p.scan(ctx, reader, fields, func(values []sql.RawBytes) error {
		if err := l.add(values); err != nil || len(l.lines.data)+len(l.tuples.data) < batchBytes {
			return err
		}
		return l.flush(ctx)
	})
	if err == nil {
		err = l.flush(ctx)
	}
	if err != nil || l.checked == nil {
		return Checksum{}, err
	}
	return l.checked.Checksum, nil
}

func (l *loader) begin(t *table, fields []field) {
	l.table, l.fields, l.checked = t, fields, nil
	if len(checkedFields(fields)) > 0 {
		l.checked = newSummer()
	}
	l.tuples.begin(t.Name, fields, binarySyntax{}, skipJSONType(t, l.skip))
}

// skipJSONType returns a function that reports a column whose documents are not copied exactly.
func skipJSONType(t *table, skip func(Skipped)) func(column) {
	return func(c column) {
		skip(Skipped{SkippedJSONType, t.String() + "." + c.quoted(), "BIT and BLOB values inside JSON documents became strings with the same text"})
	}
}

func (l *loader) add(values []sql.RawBytes) error {
	rebuilt := false
	for i := range l.fields {
		if l.fields[i].checked {
			l.checked.addValue(values[i])
		}
		rebuilt = rebuilt || typesOf(l.fields, values, i) != nil
	}
	if l.checked != nil {
		l.checked.endRow()
	}
	if rebuilt {
		return l.tuples.add(values)
	}
	l.addLine(values)
	return nil
}

// lineEscapes maps the bytes that LOAD DATA treats specially to the letter that follows the backslash.
var lineEscapes = [256]byte{'\\': '\\', '\t': 't', '\n': 'n'}

func (l *loader) addLine(values []sql.RawBytes) {
	l.lines.count(l.fields, values)
	data := slices.Grow(l.lines.data, rowSize(values)+1)
	for i := range l.fields {
		switch {
		case l.fields[i].store == "":
		case values[i] == nil:
			data = append(data, '\\', 'N', '\t')
		default:
			data = append(appendEscaped(data, values[i], &lineEscapes), '\t')
		}
	}
	// Each line has a last, unused field, so that a row without loaded fields is a line too.
	data = append(data, '0', '\n')
	l.lines.data = data
}

func (l *loader) flush(ctx context.Context) error {
	rows := l.lines.rows + l.tuples.rows
	if err := l.session.send(ctx, l.table, l.loadStatement(), &l.lines); err != nil {
		return err
	}
	if err := l.session.send(ctx, l.table, string(l.tuples.data), &l.tuples.batch); err != nil {
		return err
	}
	l.meter.add(l.table, rows)
	return nil
}

func (l *loader) loadStatement() string {
	var targets, assignments []string
	// With a SET clause, MariaDB replaces 0 in an AUTO_INCREMENT column unless that clause assigns it.
	converts := slices.ContainsFunc(l.fields, func(f field) bool { return f.store != "" && f.store != storeAsIs })
	for i, f := range l.fields {
		if f.store == "" {
			continue
		}
		target := f.column.quoted()
		if f.store != storeAsIs || converts && f.column.autoIncrement {
			target = "@v" + strconv.Itoa(i)
			assignments = append(assignments, f.column.quoted()+" = "+fmt.Sprintf(f.store, target))
		}
		targets = append(targets, target)
	}
	load := "LOAD DATA LOCAL INFILE 'Reader::" + l.file + "' INTO TABLE " + l.table.String() + " CHARACTER SET binary (" + strings.Join(append(targets, "@unused"), ", ") + ")"
	if len(assignments) > 0 {
		load += " SET " + strings.Join(assignments, ", ")
	}
	return load
}
