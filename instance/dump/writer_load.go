package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

// ErrRowsDiffer means that a loaded table does not have the source's checksum.
var ErrRowsDiffer = errors.New("the loaded rows differ from the source's")

// LoadOptions configures Writer.Load.
type LoadOptions struct {
	// To is the name of the new table.
	To schema.Name
	// Checks has new names for CHECK constraints.
	Checks map[string]string
	// Committed is called after each transaction, with the size of its statement and the share of the table that is
	// loaded, from 0 to 1. It may use the Writer. An error ends the load.
	Committed func(ctx context.Context, bytes int, share float64) error
	// Skipped receives what is not copied exactly, possibly more than once.
	Skipped func(schema.Skipped)
}

// Load creates a copy of a table without its triggers, foreign keys and sequence defaults, in transactions of about
// 1 MiB plus one row. It then compares the checksums of both tables, and returns the number of rows.
func (w *Writer) Load(ctx context.Context, x *Extract, t *Table, o LoadOptions) (int64, error) {
	source, err := x.open(ctx)
	if err != nil {
		return 0, fmt.Errorf("source: %w", err)
	}
	defer source.Close()
	if err := w.createTable(ctx, t, o); err != nil {
		return 0, err
	}
	if t.source.Kind == schema.KindSequence {
		state, err := schema.SequenceState(ctx, source, t.Name, o.To)
		if err != nil {
			return 0, err
		}
		return 0, w.Exec(ctx, state)
	}
	fields := rows.FieldsOf(t.source, x.dialect, true)
	in := &inserter{LoadOptions: o, Writer: w, table: t.source, expected: max(t.source.Rows, 1)}
	in.tuples.Begin(o.To, fields, &in.syntax, rows.SkipJSONType(t.source, o.Skipped))
	err = source.Each(ctx, rows.SelectFrom(t.source, fields), func(values []sql.RawBytes) error { return in.insert(ctx, values) })
	if err == nil {
		err = in.commit(ctx)
	}
	if err != nil {
		return 0, err
	}
	return w.compare(ctx, source, t.source, o.To, rows.FieldsOf(t.source, x.dialect, false))
}

func (w *Writer) compare(ctx context.Context, source *session.Conn, t *schema.Table, to schema.Name, fields []rows.Field) (int64, error) {
	want, got := rows.NewSummer(), rows.NewSummer()
	if err := source.Each(ctx, rows.SelectFrom(t, fields), want.AddRow); err != nil {
		return 0, fmt.Errorf("computing the source's checksum: %w", err)
	}
	if err := w.session.Each(ctx, rows.SelectFrom(&schema.Table{Name: to}, fields), got.AddRow); err != nil {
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
	*Writer
	table  *schema.Table
	tuples rows.InsertBatch
	syntax variableSyntax
	// done and expected are numbers of rows.
	done, expected int64
}

func (in *inserter) insert(ctx context.Context, values []sql.RawBytes) error {
	in.syntax.largeRow = 2*rows.RowSize(values) > in.batchLimit
	if err := in.tuples.Add(values); err != nil {
		return err
	}
	if err := in.sendVariables(ctx); err != nil || in.size() < in.batchLimit {
		return err
	}
	return in.commit(ctx)
}

// sendVariables sets the user variables of the last row, in pieces.
func (in *inserter) sendVariables(ctx context.Context) error {
	for _, v := range in.syntax.unsent {
		before := "_binary ''"
		for piece := range slices.Chunk(v.value, in.batchLimit) {
			if err := in.Exec(ctx, "SET "+v.name+" = CONCAT("+before+", "+string(schema.AppendBinary(nil, piece))+")"); err != nil {
				return fmt.Errorf("sending a value of %d bytes: %w", len(v.value), err)
			}
			before = v.name
		}
	}
	in.syntax.unsent = nil
	return nil
}

// size is that of the statement and its variables, in bytes.
func (in *inserter) size() int { return len(in.tuples.Data) + in.syntax.bytes }

func (in *inserter) commit(ctx context.Context) error {
	size := in.size()
	in.done += in.tuples.Rows
	in.syntax = variableSyntax{}
	if err := rows.Send(ctx, in.session, in.table, string(in.tuples.Data), &in.tuples.Batch); err != nil {
		return err
	}
	return in.Committed(ctx, size, min(float64(in.done)/float64(in.expected), 1))
}

// variableSyntax puts the long values of a large row into user variables, because in hexadecimal they could exceed
// max_allowed_packet.
type variableSyntax struct {
	rows.BinarySyntax
	largeRow bool
	// count and bytes are those of the batch's variables.
	count, bytes int
	// unsent refers to the driver's buffer, so it must be sent before the next row is read.
	unsent []userVariable
}

type userVariable struct {
	name  string
	value []byte
}

func (s *variableSyntax) AppendValue(sql []byte, f *rows.Field, value []byte) []byte {
	const longValue = 4096
	if !s.largeRow || len(value) < longValue {
		return s.BinarySyntax.AppendValue(sql, f, value)
	}
	s.count, s.bytes = s.count+1, s.bytes+len(value)
	name := "@v" + strconv.Itoa(s.count)
	s.unsent = append(s.unsent, userVariable{name, value})
	return fmt.Appendf(sql, f.Store, name)
}
