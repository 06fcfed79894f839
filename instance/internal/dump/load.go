package dump

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	mysql "github.com/go-sql-driver/mysql"
)

// batchBytes is the size at which a batch is sent. A batch is one statement and one transaction.
const batchBytes = 1 << 20

// batch is rows that wait to be sent.
type batch struct {
	data []byte
	rows int64
	// invalidEnums is the number of warnings that the rows must cause.
	invalidEnums int
}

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
	lines, tuples batch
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
	l.table, l.fields, l.checked = p.table, fields, nil
	if len(checkedFields(fields)) > 0 {
		l.checked = newSummer()
	}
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

func (l *loader) add(values []sql.RawBytes) error {
	to, invalidEnums := &l.lines, 0
	for i := range l.fields {
		f := &l.fields[i]
		if f.checked {
			l.checked.addValue(values[i])
		}
		if f.jsonTypes && values[i] != nil {
			to = &l.tuples
		}
		if f.store != "" && f.column.dataType == "enum" && string(values[i]) == "0" {
			invalidEnums++
		}
	}
	if l.checked != nil {
		l.checked.endRow()
	}
	to.rows++
	to.invalidEnums += invalidEnums
	if to == &l.tuples {
		return l.addTuple(values)
	}
	// Each line has a last, unused field, so that a row without loaded fields is a line too.
	data := slices.Grow(to.data, rowSize(values)+1)
	for i := range l.fields {
		if l.fields[i].store != "" {
			data = append(appendEscaped(data, values[i]), '\t')
		}
	}
	data = append(data, '0', '\n')
	to.data = data
	return nil
}

// escapes maps the bytes that LOAD DATA treats specially to the letter that follows the backslash.
var escapes = [256]byte{'\\': '\\', '\t': 't', '\n': 'n'}

func appendEscaped(data, value []byte) []byte {
	if value == nil {
		return append(data, `\N`...)
	}
	start := 0
	for i, b := range value {
		if letter := escapes[b]; letter != 0 {
			data = append(append(data, value[start:i]...), '\\', letter)
			start = i + 1
		}
	}
	return append(data, value[start:]...)
}

func (l *loader) addTuple(values []sql.RawBytes) error {
	var list []string
	for i, f := range l.fields {
		switch {
		case f.jsonTypes && values[i] != nil:
			expression, exact, err := rebuildJSON(values[i-1], values[i])
			if err != nil {
				return fmt.Errorf("column %s: %w", f.column.quoted(), err)
			}
			if !exact {
				l.skip(Skipped{SkippedJSONType, l.table.String() + "." + f.column.quoted(), "BIT and BLOB values inside JSON documents became strings with the same text"})
			}
			list[len(list)-1] = expression
		case f.store == "":
		case values[i] == nil:
			list = append(list, "NULL")
		default:
			list = append(list, fmt.Sprintf(f.store, "_binary x'"+hex.EncodeToString(values[i])+"'"))
		}
	}
	if len(l.tuples.data) > 0 {
		l.tuples.data = append(l.tuples.data, ',')
	}
	l.tuples.data = append(l.tuples.data, "("+strings.Join(list, ",")+")"...)
	return nil
}

func (l *loader) flush(ctx context.Context) error {
	var columns, targets, assignments []string
	// With a SET clause, MariaDB replaces 0 in an AUTO_INCREMENT column unless that clause assigns it.
	converts := slices.ContainsFunc(l.fields, func(f field) bool { return f.store != "" && f.store != storeAsIs })
	for i, f := range l.fields {
		if f.store == "" {
			continue
		}
		target := f.column.quoted()
		columns = append(columns, target)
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
	if err := l.send(ctx, load, &l.lines); err != nil {
		return err
	}
	return l.send(ctx, "INSERT INTO "+l.table.String()+" ("+strings.Join(columns, ", ")+") VALUES "+string(l.tuples.data), &l.tuples)
}

// send runs the statement of a batch. The server turns most bad values and duplicate keys into warnings, so send checks
// those and the number of rows.
func (l *loader) send(ctx context.Context, statement string, b *batch) error {
	if b.rows == 0 {
		return nil
	}
	result, err := l.session.conn.ExecContext(ctx, statement)
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	stored, err := result.RowsAffected()
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	warnings, err := l.session.value(ctx, "SHOW COUNT(*) WARNINGS")
	if err != nil {
		return fmt.Errorf("reading the warnings: %w", err)
	}
	if stored != b.rows || warnings != strconv.Itoa(b.invalidEnums) {
		return fmt.Errorf("the server stored %d of %d rows, with %s warnings instead of %d: %s", stored, b.rows, warnings, b.invalidEnums, l.firstWarnings(ctx))
	}
	l.meter.add(l.table, b.rows)
	if cap(b.data) > 4*batchBytes { // grown by one large row
		b.data = nil
	}
	*b = batch{data: b.data[:0]}
	return nil
}

func (l *loader) firstWarnings(ctx context.Context) string {
	rows, err := l.session.rows(ctx, "SHOW WARNINGS LIMIT 3")
	if err != nil {
		return err.Error()
	}
	messages := make([]string, len(rows))
	for i, r := range rows {
		messages[i] = strings.ToValidUTF8(r[2], "?")
	}
	return strings.Join(messages, "; ")
}
