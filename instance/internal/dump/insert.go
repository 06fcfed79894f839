package dump

import (
	"database/sql"
	"fmt"
	"strings"
)

// insertBatch is a batch whose data is an INSERT statement.
type insertBatch struct {
	batch
	// head is the statement up to its first row.
	head   string
	fields []field
	syntax valueSyntax
	// inexact receives a column in whose JSON a BIT or BLOB value became a string.
	inexact func(column)
}

// begin directs an empty batch at a table.
func (b *insertBatch) begin(into Name, fields []field, syntax valueSyntax, inexact func(column)) {
	var columns []string
	for _, f := range fields {
		if f.store != "" {
			columns = append(columns, f.column.quoted())
		}
	}
	b.head = "INSERT INTO " + into.String() + " (" + strings.Join(columns, ", ") + ") VALUES "
	b.fields, b.syntax, b.inexact = fields, syntax, inexact
}

// add appends a row, which has a value for each field. After an error the batch must not be sent.
func (b *insertBatch) add(values []sql.RawBytes) error {
	if b.count(b.fields, values); b.rows == 1 {
		b.data = append(b.data, b.head...)
	} else {
		b.data = append(b.data, ',')
	}
	b.data = append(b.data, '(')
	start := len(b.data)
	for i := range b.fields {
		f := &b.fields[i]
		if f.store == "" {
			continue
		}
		if len(b.data) > start {
			b.data = append(b.data, ',')
		}
		switch types := typesOf(b.fields, values, i); {
		case types != nil:
			expression, exact, err := rebuildJSON(values[i], types)
			if err != nil {
				return fmt.Errorf("column %s: %w", f.column.quoted(), err)
			}
			if !exact {
				b.inexact(f.column)
			}
			b.data = b.syntax.appendJSON(b.data, expression, values[i])
		case values[i] == nil:
			b.data = append(b.data, "NULL"...)
		default:
			b.data = b.syntax.appendValue(b.data, f, values[i])
		}
	}
	b.data = append(b.data, ')')
	return nil
}

// typesOf returns the types in the JSON document of field i. It is nil unless that is a document that must be rebuilt.
func typesOf(fields []field, values []sql.RawBytes, i int) []byte {
	if i+1 < len(fields) && fields[i+1].jsonTypes {
		return values[i+1]
	}
	return nil
}
