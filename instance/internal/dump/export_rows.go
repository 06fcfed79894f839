package dump

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/protocol"
)

// maxStatement is below the highest max_allowed_packet.
const maxStatement = 1<<30 - 1<<10

// rowless are the engines whose tables have no rows of their own in a copy.
var rowless = []string{"MEMORY", "BLACKHOLE", "FEDERATED", "MRG_MYISAM", "CONNECT", "SPIDER", "OQGRAPH", "SPHINX"}

func (e *exporter) writeRows(ctx context.Context, tables []*table) error {
	if _, err := io.WriteString(e.Rows, scriptHeader); err != nil {
		return err
	}
	offset, meter := int64(len(scriptHeader)), newMeter(tables, e.Progress)
	var buffer []byte
	for i, t := range tables {
		if t.kind == kindSequence || slices.Contains(rowless, strings.ToUpper(t.engine)) {
			continue
		}
		w := newInsertWriter(e, t, &e.contents.Tables[i], meter)
		w.stored.Offset, w.statement = offset, buffer
		err := e.source.each(ctx, selectFrom(t, w.fields), w.add)
		if err == nil {
			err = w.flush()
		}
		if err != nil {
			return fmt.Errorf("table %s: %w", t, err)
		}
		w.stored.Rows, w.stored.Checksum = w.sum.Rows, w.sum.String()
		offset, buffer = offset+w.stored.Length, w.statement
	}
	return nil
}

// insertWriter writes the rows of one table as INSERT statements.
type insertWriter struct {
	*exporter
	table  *table
	stored *StoredTable
	meter  *meter
	// fields begins with those that the checksum covers, which are as many as forms.
	fields []field
	forms  []literalForm
	// types has, for the field of a JSON document, the index of the field with its types. It is 0 for other fields.
	types []int

	sum       *summer
	statement []byte
	rows      int64
}

func newInsertWriter(e *exporter, t *table, stored *StoredTable, m *meter) *insertWriter {
	checked := fieldsOf(t, e.dialect, false)
	w := &insertWriter{exporter: e, table: t, stored: stored, meter: m, fields: slices.Clone(checked), types: make([]int, len(checked)), sum: newSummer()}
	var columns []string
	for i, f := range checked {
		if w.forms = append(w.forms, formOf(f.column)); f.store == "" {
			continue
		}
		if columns = append(columns, f.column.quoted()); f.column.dataType == "json" && e.dialect.binaryJSON {
			w.types[i], w.fields = len(w.fields), append(w.fields, field{read: jsonTypes(f.column.quoted())})
		}
	}
	stored.Insert, stored.Check = "INSERT INTO "+t.String()+" ("+strings.Join(columns, ", ")+") VALUES ", selectFrom(t, checked)
	return w
}

func (w *insertWriter) add(values []sql.RawBytes) error {
	if w.rows++; w.rows == 1 {
		w.statement = append(w.statement[:0], w.stored.Insert...)
	} else {
		w.statement = append(w.statement, ',')
	}
	w.statement = append(w.statement, '(')
	start := len(w.statement)
	for i := range w.forms {
		w.sum.addValue(values[i])
		if w.fields[i].store == "" {
			if err := w.checkLabel(w.fields[i].column, values[i]); err != nil {
				return err
			}
			continue
		}
		if len(w.statement) > start {
			w.statement = append(w.statement, ',')
		}
		if err := w.addValue(i, values); err != nil {
			return err
		}
	}
	w.sum.endRow()
	if w.statement = append(w.statement, ')'); len(w.statement) < batchBytes {
		return nil
	}
	return w.flush()
}

func (w *insertWriter) addValue(i int, values []sql.RawBytes) (err error) {
	if w.types[i] == 0 || values[w.types[i]] == nil {
		w.statement = appendLiteral(w.statement, w.forms[i], values[i])
		return nil
	}
	var exact bool
	name := w.fields[i].column.quoted()
	if w.statement, exact, err = appendTypedJSON(w.statement, values[i], values[w.types[i]]); err != nil {
		return fmt.Errorf("column %s: %w", name, err)
	}
	if !exact {
		w.warn("BIT and BLOB values inside the JSON documents of %s.%s are stored as strings with the same text", w.table, name)
	}
	return nil
}

// checkLabel refuses an ENUM or SET label that the table's definition shows as a question mark.
func (w *insertWriter) checkLabel(c column, label []byte) error {
	if !c.lossyLabels || c.charset != "utf8mb4" ||
		!bytes.ContainsFunc(label, func(r rune) bool { return r > 0xffff && !strings.ContainsRune(w.table.create, r) }) {
		return nil
	}
	return protocol.Failf(protocol.CauseNotDumpable,
		"the server does not show the four-byte characters in the labels of column %s; change it to VARCHAR, or use method clone", c.quoted())
}

func (w *insertWriter) flush() error {
	if w.rows == 0 {
		return nil
	}
	if len(w.statement) > maxStatement {
		return protocol.Failf(protocol.CauseNotDumpable, "a row is larger than the 1 GiB of one statement; use method clone")
	}
	w.statement = append(w.statement, ';', '\n')
	if _, err := w.Rows.Write(w.statement); err != nil {
		return err
	}
	w.stored.Length += int64(len(w.statement))
	w.meter.add(w.table, w.rows)
	if w.rows = 0; cap(w.statement) > 4*batchBytes { // grown by one large row
		w.statement = nil
	}
	return nil
}
