package survey

import (
	"context"
	"database/sql/driver"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/tablecompare"
)

const (
	// longValue is the size in bytes above which the server hashes a value, so that no row needs much memory here.
	longValue = 64 << 10
	// batch is the number of bytes after which a reader reports its progress and may wait.
	batch = 64 << 10
)

// selectList returns expressions that show the columns' values exactly, and alike in all series. The first is the number
// of bytes that the server hashes.
func selectList(columns []column) string {
	hashed, list := "0", []string{""}
	for _, c := range columns {
		switch name := qualified(c.name); c.dataType {
		case "float", "double":
			list = append(list, name+" * 1e0") // the text of a FLOAT has only six digits
		case "enum", "set":
			list = append(list, name, "CAST("+name+" AS UNSIGNED)")
		case "mediumtext", "longtext", "mediumblob", "longblob":
			list = append(list, fmt.Sprintf("IF(LENGTH(%[1]s) > %[2]d, UNHEX(SHA2(%[1]s, 256)), CAST(%[1]s AS BINARY))", name, longValue))
			hashed += fmt.Sprintf(" + IF(LENGTH(%[1]s) > %[2]d, LENGTH(%[1]s), 0)", name, longValue)
		default:
			list = append(list, name)
		}
	}
	return hashed + strings.Join(list, ", ")
}

func (r *reader) sumTable(ctx context.Context, t *table) (err error) {
	// The end of a period differs by series.
	stored := slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return c.virtual || c.period })
	if t.Rows, err = r.sum(ctx, "SELECT "+selectList(stored)+" FROM "+t.Name+" USE INDEX ()"); err != nil {
		return err
	}
	return r.sumIndexes(ctx, t)
}

func (r *reader) sum(ctx context.Context, query string) (*tablecompare.Checksum, error) {
	sum := &tablecompare.Checksum{}
	return sum, r.stream(ctx, query, func(hash uint64, _ []driver.Value) {
		sum.Count++
		sum.Sum += hash
	})
}

// stream runs a query that begins like a selectList. It bypasses database/sql, which would convert each number back to text.
func (r *reader) stream(ctx context.Context, query string, visit func(hash uint64, values []driver.Value)) error {
	return r.conn.Raw(func(conn any) error {
		querier, ok := conn.(driver.QueryerContext)
		if !ok {
			return fmt.Errorf("the driver's %T cannot run queries", conn)
		}
		rows, err := querier.QueryContext(ctx, query, nil)
		if err != nil {
			return err
		}
		defer func() { _ = rows.Close() }()
		r.holding.Store(true)
		values := make([]driver.Value, len(rows.Columns()))
		var encoded []byte
		var count, size int64
		for err = rows.Next(values); err == nil; err = rows.Next(values) {
			encoded = encode(encoded[:0], values[1:])
			visit(xxhash.Sum64(encoded), values[1:])
			hashed, _ := values[0].(int64)
			if count, size = count+1, size+hashed+int64(len(encoded)); size >= batch {
				r.pace(ctx, count, size)
				count, size = 0, 0
			}
		}
		if r.pace(ctx, count, size); errors.Is(err, io.EOF) {
			return nil
		}
		return err
	})
}

// encode gives different rows of a table different bytes.
func encode(to []byte, values []driver.Value) []byte {
	for _, value := range values {
		switch v := value.(type) {
		case nil:
			to = append(to, 0)
		case []byte:
			to = append(binary.AppendUvarint(to, uint64(len(v))+1), v...)
		case int64:
			to = binary.AppendUvarint(append(to, 1), uint64(v))
		case uint64:
			to = binary.AppendUvarint(append(to, 1), v)
		case float64:
			to = binary.LittleEndian.AppendUint64(append(to, 1), math.Float64bits(v))
		default:
			to = fmt.Appendln(append(to, 1), v)
		}
	}
	return to
}

func (r *reader) pace(ctx context.Context, rows, bytes int64) {
	rows = min(rows, r.expected)
	r.expected -= rows
	r.advance(rows)
	r.throttle.wait(ctx, bytes)
}

// throttle slows the server down too, because it can send only as fast as the reader receives.
type throttle struct {
	bytesPerSecond int64
	// due is when the bytes so far may have been read.
	due time.Time
	// lifted is set while the rest of an interrupted result is drained.
	lifted atomic.Bool
}

func (t *throttle) wait(ctx context.Context, bytes int64) {
	const burst = 100 * time.Millisecond
	if t.bytesPerSecond <= 0 {
		return
	}
	if earliest := time.Now().Add(-burst); t.due.Before(earliest) {
		t.due = earliest
	}
	t.due = t.due.Add(time.Duration(float64(bytes) / float64(t.bytesPerSecond) * float64(time.Second)))
	for time.Until(t.due) > 0 && !t.lifted.Load() && ctx.Err() == nil {
		clock.Sleep(ctx, min(time.Until(t.due), burst))
	}
}
