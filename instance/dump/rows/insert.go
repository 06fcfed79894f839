package rows

import (
	"database/sql"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
)

// InsertBatch is a batch whose data is an INSERT statement.
type InsertBatch struct {
	Batch
	// Head is the statement up to its first row.
	Head   string
	Fields []Field
	syntax ValueSyntax
	// inexact receives a column in whose JSON a BIT or BLOB value became a string.
	inexact func(schema.Column)
}

// Begin directs an empty batch at a table.
func (b *InsertBatch) Begin(into schema.Name, fields []Field, syntax ValueSyntax, inexact func(schema.Column)) {
	var columns []string
	for _, f := range fields {
		if f.Store != "" {
			columns = append(columns, f.Column.Quoted())
		}
	}
	b.Head = "INSERT INTO " + into.String() + " (" + strings.Join(columns, ", ") + ") VALUES "
	b.Fields, b.syntax, b.inexact = fields, syntax, inexact
}

// Add appends a row, which has a value for each field. After an error the batch must not be sent.
func (b *InsertBatch) Add(values []sql.RawBytes) error {
	if b.count(b.Fields, values); b.Rows == 1 {
		b.Data = append(b.Data, b.Head...)
	} else {
		b.Data = append(b.Data, ',')
	}
	b.Data = append(b.Data, '(')
	start := len(b.Data)
	for i := range b.Fields {
		f := &b.Fields[i]
		if f.Store == "" {
			continue
		}
		if len(b.Data) > start {
			b.Data = append(b.Data, ',')
		}
		switch types := typesOf(b.Fields, values, i); {
		case types != nil:
			expression, exact, err := rebuildJSON(values[i], types)
			if err != nil {
				return fmt.Errorf("column %s: %w", f.Column.Quoted(), err)
			}
			if !exact {
				b.inexact(f.Column)
			}
			b.Data = b.syntax.appendJSON(b.Data, expression, values[i])
		case values[i] == nil:
			b.Data = append(b.Data, "NULL"...)
		default:
			b.Data = b.syntax.AppendValue(b.Data, f, values[i])
		}
	}
	b.Data = append(b.Data, ')')
	return nil
}

// typesOf returns the types in the JSON document of field i. It is nil unless that is a document that must be rebuilt.
func typesOf(fields []Field, values []sql.RawBytes, i int) []byte {
	if i+1 < len(fields) && fields[i+1].JSONTypes {
		return values[i+1]
	}
	return nil
}
