package nodata

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// maxSize is the size in bytes above which a transaction is taken to have data.
const maxSize = 64 << 10

// harmless reports whether a statement changes no data. REPAIR TABLE can drop rows, and MariaDB's ANALYZE UPDATE runs the
// update. An empty transaction is logged as BEGIN and COMMIT.
func harmless(statement string) bool {
	if strings.EqualFold(statement, "BEGIN") || strings.EqualFold(statement, "COMMIT") {
		return true
	}
	r := sqltoken.Mode{MariaDBComments: true}.Reader(statement)
	listed := r.Is("FLUSH") || r.TakeAny("ANALYZE", "OPTIMIZE") && r.Is("TABLE", "TABLES")
	// The server may have run or skipped a version comment.
	return listed && !r.AfterVersionComment
}

// entry is a transaction of a binary log.
type entry struct {
	binlog.Transaction
	hasData bool
}

// HaveData reports whether some whole transactions may change data. description is that of their file.
func HaveData(events, description []byte) bool {
	entries, err := readEntries(bytes.NewReader(events), description)
	return err != nil || slices.ContainsFunc(entries, func(e entry) bool { return e.hasData })
}

// readEntries returns the whole transactions that precede the end of the events, or an error in them.
func readEntries(events io.Reader, description []byte) ([]entry, error) {
	checksummed, err := binlog.Checksummed(description)
	if err != nil {
		return nil, err
	}
	scanner, err := binlog.NewScanner(events, description)
	if err != nil {
		return nil, err
	}
	var entries []entry
	var content head
	var walker binlog.Walker
	for {
		t, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return entries, nil
		}
		if err != nil {
			return entries, err
		}
		content = content[:0]
		size, err := scanner.WriteTo(&content)
		if err != nil {
			return entries, err
		}
		entries = append(entries, entry{t, size > maxSize || hasData(&walker, content, checksummed)})
	}
}

// head keeps the first maxSize bytes that are written to it.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxSize-len(*h))]...)
	return len(p), nil
}

// errData ends the walk over a transaction that may change data.
var errData = errors.New("the transaction may change data")

// hasData takes the events of one transaction, as a Scanner has verified them. A compressed one is taken to have data.
func hasData(w *binlog.Walker, events []byte, checksummed bool) bool {
	return w.Walk(bytes.NewReader(events), checksummed, requireHarmless) != nil
}

func requireHarmless(e *binlog.Event) error {
	if e.Type.IsGTID() {
		return nil
	}
	if e.Type != binlog.QueryEvent {
		return errData
	}
	body, err := e.Body(maxSize)
	if err != nil {
		return err
	}
	if _, statement, ok := binlog.SplitQuery(body); !ok || !harmless(string(statement)) {
		return errData
	}
	return nil
}
