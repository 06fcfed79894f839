package rows

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
)

// BatchBytes is the size at which a batch is sent. A batch is one statement and one transaction.
const BatchBytes = 1 << 20

// Batch is rows that wait to be sent.
type Batch struct {
	Data []byte
	Rows int64
	// InvalidEnums is the number of warnings that the rows must cause.
	InvalidEnums int
}

// count notes a row that is added to data.
func (b *Batch) count(fields []Field, values []sql.RawBytes) {
	b.Rows++
	for i := range fields {
		if f := &fields[i]; f.Column.DataType == "enum" && f.Store != "" && string(values[i]) == "0" {
			b.InvalidEnums++
		}
	}
}

// Reset empties the batch. It keeps the buffer, unless one large row has grown it.
func (b *Batch) Reset() {
	if cap(b.Data) > 4*BatchBytes {
		b.Data = nil
	}
	*b = Batch{Data: b.Data[:0]}
}

// Send runs the statement of a batch, and empties it. The server turns most bad values and duplicate keys into
// warnings, so send checks those and the number of rows.
func Send(ctx context.Context, s *session.Conn, t *schema.Table, statement string, b *Batch) error {
	if b.Rows == 0 {
		return nil
	}
	return schema.WithSettings(ctx, s, t.Settings, func() error { return store(ctx, s, t, statement, b) })
}

func store(ctx context.Context, s *session.Conn, t *schema.Table, statement string, b *Batch) error {
	result, err := s.Conn.ExecContext(ctx, statement)
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	stored, err := result.RowsAffected()
	if err != nil {
		return fmt.Errorf("loading: %w", err)
	}
	warnings, err := s.Value(ctx, "SHOW COUNT(*) WARNINGS")
	if err != nil {
		return fmt.Errorf("reading the warnings: %w", err)
	}
	if stored != b.Rows || warnings != strconv.Itoa(b.InvalidEnums) && !t.MayWarn() {
		return fmt.Errorf("the server stored %d of %d rows, with %s warnings instead of %d: %s", stored, b.Rows, warnings, b.InvalidEnums, firstWarnings(ctx, s))
	}
	b.Reset()
	return nil
}

func firstWarnings(ctx context.Context, s *session.Conn) string {
	rows, err := s.Rows(ctx, "SHOW WARNINGS LIMIT 3")
	if err != nil {
		return err.Error()
	}
	messages := make([]string, len(rows))
	for i, r := range rows {
		messages[i] = strings.ToValidUTF8(r[2], "?")
	}
	return strings.Join(messages, "; ")
}
