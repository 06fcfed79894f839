package dump

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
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

// count notes a row that is added to data.
func (b *batch) count(fields []field, values []sql.RawBytes) {
	b.rows++
	for i := range fields {
		if f := &fields[i]; f.column.dataType == "enum" && f.store != "" && string(values[i]) == "0" {
			b.invalidEnums++
		}
	}
}

// reset empties the batch. It keeps the buffer, unless one large row has grown it.
func (b *batch) reset() {
	if cap(b.data) > 4*batchBytes {
		b.data = nil
	}
	*b = batch{data: b.data[:0]}
}

// send runs the statement of a batch, and empties it. The server turns most bad values and duplicate keys into
// warnings, so send checks those and the number of rows.
func (s *session) send(ctx context.Context, t *table, statement string, b *batch) error {
	if b.rows == 0 {
		return nil
	}
	return s.with(ctx, t.settings, func() error { return s.store(ctx, t, statement, b) })
}

func (s *session) store(ctx context.Context, t *table, statement string, b *batch) error {
	result, err := s.conn.ExecContext(ctx, statement)
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	stored, err := result.RowsAffected()
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	warnings, err := s.value(ctx, "SHOW COUNT(*) WARNINGS")
	if err != nil {
		return fmt.Errorf("reading the warnings: %w", err)
	}
	if stored != b.rows || warnings != strconv.Itoa(b.invalidEnums) && !t.mayWarn() {
		return fmt.Errorf("the server stored %d of %d rows, with %s warnings instead of %d: %s", stored, b.rows, warnings, b.invalidEnums, s.firstWarnings(ctx))
	}
	b.reset()
	return nil
}

func (s *session) firstWarnings(ctx context.Context) string {
	rows, err := s.rows(ctx, "SHOW WARNINGS LIMIT 3")
	if err != nil {
		return err.Error()
	}
	messages := make([]string, len(rows))
	for i, r := range rows {
		messages[i] = strings.ToValidUTF8(r[2], "?")
	}
	return strings.Join(messages, "; ")
}
