package dump

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/protocol"
)

// maxStatement is below the highest max_allowed_packet.
const maxStatement = 1<<30 - 1<<10

// rowless are the engines whose tables have no rows of their own in a copy.
var rowless = []string{"MEMORY", "BLACKHOLE", "FEDERATED", "MRG_MYISAM", "CONNECT", "SPIDER", "OQGRAPH", "SPHINX"}

func (e *exporter) writeRows(ctx context.Context, tables []*schema.Table) error {
	if _, err := io.WriteString(e.Rows, scriptHeader); err != nil {
		return err
	}
	offset, meter := int64(len(scriptHeader)), rows.NewMeter(tables, e.Progress)
	var buffer []byte
	var current schema.RowSettings
	for i, t := range tables {
		if t.Kind == schema.KindSequence || slices.Contains(rowless, strings.ToUpper(t.Engine)) {
			continue
		}
		if t.Settings != current {
			n, err := io.WriteString(e.Rows, t.Settings.Set()+";\n")
			if err != nil {
				return err
			}
			current, offset = t.Settings, offset+int64(n)
		}
		w := newInsertWriter(e, t, &e.contents.Tables[i], meter)
		w.stored.Offset, w.tuples.Data = offset, buffer
		err := e.source.Each(ctx, rows.SelectFrom(t, w.tuples.Fields), w.add)
		if err == nil {
			err = w.flush()
		}
		if err != nil {
			return fmt.Errorf("table %s: %w", t, err)
		}
		w.stored.Rows, w.stored.Checksum = w.sum.Rows, w.sum.String()
		offset, buffer = offset+w.stored.Length, w.tuples.Data
	}
	return nil
}

// insertWriter writes the rows of one table as INSERT statements.
type insertWriter struct {
	*exporter
	table  *schema.Table
	stored *StoredTable
	meter  *rows.Meter
	sum    *rows.Summer
	tuples rows.InsertBatch
}

func newInsertWriter(e *exporter, t *schema.Table, stored *StoredTable, m *rows.Meter) *insertWriter {
	checked := rows.FieldsOf(t, e.dialect, false)
	var fields []rows.Field
	for _, f := range checked {
		if fields = append(fields, f); f.Store != "" && f.Column.DataType == "json" && e.dialect.BinaryJSON {
			fields = append(fields, rows.JSONTypesField(t, f.Column))
		}
	}
	w := &insertWriter{exporter: e, table: t, stored: stored, meter: m, sum: rows.NewSummer()}
	w.tuples.Begin(t.Name, fields, rows.ScriptSyntax{}, func(c schema.Column) {
		e.warn("BIT and BLOB values inside the JSON documents of %s.%s are stored as strings with the same text", t, c.Quoted())
	})
	stored.Insert, stored.Check = w.tuples.Head, rows.SelectFrom(t, checked)
	return w
}

func (w *insertWriter) add(values []sql.RawBytes) error {
	for i, value := range values {
		f := &w.tuples.Fields[i]
		if f.JSONTypes { // StoredTable.Check does not read them.
			continue
		}
		w.sum.AddValue(value)
	}
	w.sum.EndRow()
	if err := w.tuples.Add(values); err != nil || len(w.tuples.Data) < rows.BatchBytes {
		return err
	}
	return w.flush()
}

func (w *insertWriter) flush() error {
	if w.tuples.Rows == 0 {
		return nil
	}
	if len(w.tuples.Data) > maxStatement {
		return protocol.Failf(protocol.CauseNotDumpable, "a row is larger than the 1 GiB of one statement; use method clone")
	}
	w.tuples.Data = append(w.tuples.Data, ';', '\n')
	if _, err := w.Rows.Write(w.tuples.Data); err != nil {
		return err
	}
	w.stored.Length += int64(len(w.tuples.Data))
	w.meter.Add(w.table, w.tuples.Rows)
	w.tuples.Reset()
	return nil
}
