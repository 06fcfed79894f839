package dump

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/flavor"
)

// ErrRowsDiffer means that a loaded table does not have the source's checksum.
var ErrRowsDiffer = errors.New("the loaded rows differ from the source's")

// LoadOptions configures Writer.Load.
type LoadOptions struct {
	// To is the name of the new table.
	To Name
	// Checks has new names for CHECK constraints.
	Checks map[string]string
	// Committed is called after each transaction, with the size of its statement and the share of the table that is
	// loaded, from 0 to 1. It may use the Writer. An error ends the load.
	Committed func(ctx context.Context, bytes int, share float64) error
	// Skipped receives what is not copied exactly, possibly more than once.
	Skipped func(Skipped)
}

// Load creates a copy of a table without its triggers, foreign keys and sequence defaults, in transactions of about
// 1 MiB plus one row. It then compares the checksums of both tables, and returns the number of rows.
func (w *Writer) Load(ctx context.Context, x *Extract, t *Table, o LoadOptions) (int64, error) {
	source, err := x.open(ctx)
	if err != nil {
		return 0, fmt.Errorf("source: %w", err)
	}
	defer source.close()
	if err := w.Exec(ctx, t.create(o.To, o.Checks)); err != nil {
		return 0, err
	}
	if t.source.kind == kindSequence {
		state, err := source.row(ctx, "SELECT * FROM "+t.Name.String())
		if err != nil {
			return 0, err
		}
		for i := range state {
			state[i] = flavor.Quote(state[i])
		}
		return 0, w.Exec(ctx, "INSERT INTO "+o.To.String()+" VALUES ("+strings.Join(state, ", ")+")")
	}
	if err := copyDefaults(ctx, source, w.session, t.source, o.To); err != nil {
		return 0, err
	}
	in := &inserter{LoadOptions: o, limit: w.batchLimit, loader: loader{
		session: w.session, table: t.source, fields: fieldsOf(t.source, x.dialect, true), meter: newMeter(nil, nil), skip: o.Skipped,
	}}
	err = source.each(ctx, selectFrom(t.source, in.fields), func(values []sql.RawBytes) error { return in.insert(ctx, values) })
	if err == nil {
		err = in.commit(ctx)
	}
	if err != nil {
		return 0, err
	}
	return w.compare(ctx, source, t.source, o.To, fieldsOf(t.source, x.dialect, false))
}

func (w *Writer) compare(ctx context.Context, source *session, t *table, to Name, fields []field) (int64, error) {
	want, got := newSummer(), newSummer()
	if err := source.each(ctx, selectFrom(t, fields), want.addRow); err != nil {
		return 0, fmt.Errorf("computing the source's checksum: %w", err)
	}
	if err := w.session.each(ctx, selectFrom(&table{Name: to}, fields), got.addRow); err != nil {
		return 0, fmt.Errorf("computing the checksum: %w", err)
	}
	if got.Checksum != want.Checksum {
		return 0, fmt.Errorf("%w: %d rows with the checksum %s instead of %d with %s", ErrRowsDiffer, got.Rows, got.Checksum, want.Rows, want.Checksum)
	}
	return got.Rows, nil
}

// inserter loads rows with INSERT, because a live server does not allow LOAD DATA LOCAL.
type inserter struct {
	LoadOptions
	loader
	limit int
	// variables counts the user variables that hold values of the batch, and aside their bytes.
	variables, aside int
	done             int64
}

func (in *inserter) insert(ctx context.Context, values []sql.RawBytes) error {
	var list []string
	large := 2*rowSize(values) > in.limit
	for i, f := range in.fields {
		switch v := values[i]; {
		case f.jsonTypes && v != nil:
			expression, exact, err := rebuildJSON(values[i-1], v)
			if err != nil {
				return fmt.Errorf("column %s: %w", f.column.quoted(), err)
			}
			if !exact {
				in.skip(Skipped{SkippedJSONType, in.table.String() + "." + f.column.quoted(), "BIT and BLOB values inside JSON documents became strings with the same text"})
			}
			list[len(list)-1] = expression
		case f.store == "":
		case v == nil:
			list = append(list, "NULL")
		default:
			literal, err := in.literal(ctx, v, large)
			if err != nil {
				return err
			}
			if f.column.dataType == "enum" && string(v) == "0" {
				in.tuples.invalidEnums++
			}
			list = append(list, strings.Replace(f.store, storeAsIs, literal, 1))
		}
	}
	if in.tuples.rows++; in.tuples.rows > 1 {
		in.tuples.data = append(in.tuples.data, ',')
	}
	in.tuples.data = append(in.tuples.data, "("+strings.Join(list, ",")+")"...)
	if len(in.tuples.data)+in.aside < in.limit {
		return nil
	}
	return in.commit(ctx)
}

// literal returns an expression for a binary string. The long values of a large row are sent ahead in pieces, because
// in hexadecimal they could exceed max_allowed_packet.
func (in *inserter) literal(ctx context.Context, value []byte, largeRow bool) (string, error) {
	const longValue = 4096
	if !largeRow || len(value) < longValue {
		return "_binary x'" + hex.EncodeToString(value) + "'", nil
	}
	in.variables, in.aside = in.variables+1, in.aside+len(value)
	variable, before := "@v"+strconv.Itoa(in.variables), "_binary ''"
	for piece := range slices.Chunk(value, in.limit) {
		if err := in.session.exec(ctx, "SET "+variable+" = CONCAT("+before+", _binary x'"+hex.EncodeToString(piece)+"')"); err != nil {
			return "", fmt.Errorf("sending a value of %d bytes: %w", len(value), err)
		}
		before = variable
	}
	return variable, nil
}

func (in *inserter) commit(ctx context.Context) error {
	var columns []string
	for _, f := range in.fields {
		if f.store != "" {
			columns = append(columns, f.column.quoted())
		}
	}
	size := len(in.tuples.data) + in.aside
	in.done += in.tuples.rows
	in.variables, in.aside = 0, 0
	if err := in.send(ctx, "INSERT INTO "+in.To.String()+" ("+strings.Join(columns, ", ")+") VALUES "+string(in.tuples.data), &in.tuples); err != nil {
		return err
	}
	return in.Committed(ctx, size, min(float64(in.done)/float64(max(in.table.rows, 1)), 1))
}
