package querylog

import (
	"bytes"
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

// Limits that keep a line short, whatever its header has.
const (
	maxDetails = 64
	maxWord    = 40
	maxName    = 255
)

// query converts an entry that has a header.
func (e *entry) query(database []byte) *protocol.SlowQuery {
	h := e.header
	_, client, _ := bytes.Cut(between(h, accountPrefix, "\n"), []byte("] @"))
	q := &protocol.SlowQuery{
		Start: time.Unix(int64(min(h.start(), 1<<33)), 0).UTC(), User: name(h.user()), Database: name(database),
		Host:    cmp.Or(name(between(client, "[", "]")), name(between(client, " ", " "))),
		Seconds: h.seconds(), QuotedEntries: e.quoted, Details: map[string]string{},
	}
	for line := range bytes.Lines(h) {
		if hasPrefix(line, "# ") && !hasPrefix(line, "# explain: ") {
			addValues(q, line)
		}
	}
	size := e.textSize
	if e.terminated {
		size -= int64(len(terminator))
	}
	text, used := printable(e.text[:min(size, int64(len(e.text)))], maxStatement)
	if q.SQL = redact.Passwords(text); int64(used) < size {
		q.TruncatedFrom = size
	}
	return q
}

// addValues adds the pairs "Name: value" of a line. A number that does not parse stays 0.
func addValues(q *protocol.SlowQuery, line []byte) {
	label := ""
	for word := range strings.FieldsSeq(string(line)) {
		if next, is := strings.CutSuffix(word, ":"); is {
			label = next
			continue
		}
		switch label {
		case "", "Time", "User@Host", "Schema", "Query_time":
		case "Id", "Thread_id":
			q.Connection, _ = strconv.ParseUint(word, 10, 64)
		case "Lock_time":
			q.LockSeconds = header(line).number("Lock_time: ")
		case "Rows_sent":
			q.RowsSent, _ = strconv.ParseUint(word, 10, 64)
		case "Rows_examined":
			q.RowsExamined, _ = strconv.ParseUint(word, 10, 64)
		default:
			if len(q.Details) < maxDetails && len(label) <= maxWord && len(word) <= maxWord {
				q.Details[label] = word
			}
		}
		label = ""
	}
}

func name(raw []byte) string {
	text, _ := printable(raw, maxName)
	return text
}

// printable escapes binary data until the result has about limit bytes. It returns how much of raw that covers.
func printable(raw []byte, limit int) (text string, used int) {
	var b strings.Builder
	b.Grow(min(len(raw), limit))
	for used < len(raw) && b.Len() < limit {
		r, n := utf8.DecodeRune(raw[used:])
		if r == utf8.RuneError && n == 1 || r == 0x7f || r < ' ' && r != '\n' && r != '\r' && r != '\t' {
			fmt.Fprintf(&b, `\x%02x`, raw[used])
		} else {
			b.WriteRune(r)
		}
		used += n
	}
	return b.String(), used
}
