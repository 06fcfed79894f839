package logs

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/termtext"
)

// Slow reduces a log with timestamps to the slow queries and the reports of dropped ones, as readable lines. It omits
// those up to the time after. Closing the result closes log.
func Slow(log io.ReadCloser, after time.Time) io.ReadCloser {
	r, w := io.Pipe()
	go func() {
		w.CloseWithError(readSlow(log, func(at time.Time, line protocol.SlowQueryLine) bool {
			if !at.After(after) {
				return true
			}
			_, err := fmt.Fprintln(w, at.Format(time.RFC3339Nano), oneLine(describe(line)))
			return err == nil
		}))
	}()
	return filtered{r, log}
}

type filtered struct {
	io.ReadCloser
	source io.Closer
}

func (f filtered) Close() error { return errors.Join(f.ReadCloser.Close(), f.source.Close()) }

// BeforeLastSlow returns the time with which Slow shows the last n lines of a log.
func BeforeLastSlow(log io.Reader, n int64) (before time.Time, err error) {
	var last []time.Time
	err = readSlow(log, func(at time.Time, _ protocol.SlowQueryLine) bool {
		if last = append(last, at); int64(len(last)) > n {
			before, last = last[0], last[1:]
		}
		return true
	})
	return before, err
}

func readSlow(log io.Reader, each func(time.Time, protocol.SlowQueryLine) bool) error {
	return read(log, func(text string) bool {
		stamped := parse("", text)
		line, ok := protocol.ParseSlowQuery(stamped.Text)
		return !ok || each(stamped.At, line)
	})
}

func describe(line protocol.SlowQueryLine) string {
	q := line.Query
	if q == nil {
		return describeDropped(line.Dropped)
	}
	text := fmt.Sprintf("%.3fs lock=%.3fs examined=%d sent=%d", q.Seconds, q.LockSeconds, q.RowsExamined, q.RowsSent)
	if q.User == "" && q.Host == "" {
		text += " (server thread)" // such as MariaDB's replication applier
	} else {
		text += " " + q.User + "@" + q.Host
	}
	if q.Database != "" {
		text += " db=" + q.Database
	}
	text += ": " + q.SQL
	if q.TruncatedFrom > 0 {
		text += fmt.Sprintf("... (%d bytes)", q.TruncatedFrom)
	}
	return text
}

func describeDropped(d protocol.DroppedQueries) string {
	var parts []string
	if d.Queries > 0 {
		parts = append(parts, fmt.Sprintf("slow queries dropped: %d (too many for the log; raise long_query_time)", d.Queries))
	}
	if d.Bytes > 0 {
		parts = append(parts, fmt.Sprintf("bytes of the slow query log skipped: %d", d.Bytes))
	}
	return strings.Join(parts, "; ")
}

// oneLine escapes line breaks, and whatever else a terminal would interpret.
func oneLine(text string) string { return termtext.Escape(breaks.Replace(text)) }

var breaks = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`)
