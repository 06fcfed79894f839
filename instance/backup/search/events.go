package search

import (
	"errors"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

const (
	// maxStatement is how much of a statement is searched.
	maxStatement = 1 << 20
	// maxTables is how many tables a match lists, maxMapped how many a statement may use.
	maxTables = 16
	maxMapped = 1 << 16
	// maxRowEvent is how much of a row event is read. A server begins a new event for a large row, which counts as one.
	maxRowEvent = 1 << 20
)

// eventReader applies a filter to one transaction at a time.
type eventReader struct {
	filter filter
	walker binlog.Walker

	mapped map[uint64]*binlog.TableMap
	tables []string
	counts protocol.RowCounts
	// uncounted is true if some rows have a format that cannot be counted.
	uncounted bool
	session   uint64
	found     string
	matched   bool
	// rowsQuery is the statement of the following row events, if the server logs it.
	rowsQuery        string
	rowsQueryMatches bool
}

func (r *eventReader) close() {
	r.walker.Close()
}

func (r *eventReader) transaction(events io.Reader, checksummed bool) error {
	if r.mapped == nil {
		r.mapped = map[uint64]*binlog.TableMap{}
	}
	clear(r.mapped)
	r.tables, r.found, r.matched, r.rowsQuery, r.rowsQueryMatches = r.tables[:0], "", false, "", false
	r.counts, r.uncounted, r.session = protocol.RowCounts{}, false, 0
	if err := r.walker.WalkDecompressed(events, checksummed, r.event); err != nil {
		return unreadable(err)
	}
	return nil
}

// match is the result for the last transaction. Without a filter even an empty transaction matches.
func (r *eventReader) match() (protocol.Match, bool) {
	if !r.matched && r.filter != (filter{}) {
		return protocol.Match{}, false
	}
	m := protocol.Match{Statement: printable(r.found), Session: r.session}
	if !r.uncounted {
		m.Rows = r.counts
	}
	for _, name := range r.tables {
		m.Tables = append(m.Tables, printable(name))
	}
	return m, true
}

var errShort = errors.New("an event is shorter than its fields")

func unreadable(err error) error {
	if protocol.CauseOf(err) != protocol.CauseOther {
		return err
	}
	return protocol.Failf(protocol.CauseBinlogUnreadable, "the binary log is malformed: %v", err)
}

func (r *eventReader) event(e *binlog.Event) error {
	size, decode := maxStatement, r.query
	switch {
	case e.Type.Operation() != "":
		size, decode = maxRowEvent, func(b []byte) error { return r.rows(e.Type, b) }
	case e.Type == binlog.MariaDBGTIDEvent:
		decode = func(b []byte) error {
			r.session = binlog.SessionOf(e.Type, b)
			return nil
		}
	case e.Type == binlog.RowsQueryEvent:
		decode = r.rowsQueryEvent
	case e.Type == binlog.AnnotateRowsEvent:
		decode = r.annotation
	case e.Type == binlog.QueryCompressedEvent:
		decode = r.compressedQuery
	case e.Type == binlog.TableMapEvent:
		decode = r.tableMap
	case e.Type != binlog.QueryEvent:
		return nil
	}
	body, err := e.Body(size)
	if err != nil {
		return err
	}
	return decode(body)
}

func (r *eventReader) query(b []byte) error {
	database, text, ok := binlog.SplitQuery(b)
	if !ok {
		return errShort
	}
	r.session = binlog.SessionOf(binlog.QueryEvent, b)
	r.statement(string(database), string(text))
	return nil
}

func (r *eventReader) compressedQuery(b []byte) error {
	database, text, err := binlog.SplitCompressedQuery(b, maxStatement)
	if err != nil {
		return err
	}
	r.statement(string(database), string(text))
	return nil
}

func (r *eventReader) statement(database, text string) {
	r.rowsQuery, r.rowsQueryMatches = "", false
	if Delimits(text) {
		return
	}
	text = redact.Passwords(text)
	tables := tablesOf(text, database)
	for _, t := range tables {
		if t.name != noTable {
			r.note(t)
		}
	}
	if !r.matched && r.filter.hasTable(tables...) && r.filter.hasText(text) {
		r.found, r.matched = text, true
	}
}

// Delimits reports whether a logged statement only begins or ends a transaction's changes.
func Delimits(statement string) bool {
	return statement == "BEGIN" || statement == "COMMIT" || strings.HasPrefix(statement, "XA START ") || strings.HasPrefix(statement, "XA END ")
}

// rowsQueryEvent decodes a length byte, which is too short to be of use, and the statement.
func (r *eventReader) rowsQueryEvent(b []byte) error {
	if len(b) == 0 {
		return errShort
	}
	return r.annotation(b[1:])
}

// annotation takes the statement of the row events that follow.
func (r *eventReader) annotation(b []byte) error {
	if !r.matched {
		r.rowsQuery = string(b)
		r.rowsQueryMatches = r.filter.hasText(r.rowsQuery)
	}
	return nil
}

func (r *eventReader) tableMap(b []byte) error {
	m, err := binlog.ParseTableMap(b)
	if err != nil && !errors.Is(err, binlog.ErrColumnType) {
		return err
	}
	if len(r.mapped) >= maxMapped {
		clear(r.mapped) // each statement maps its tables again
	}
	r.mapped[m.ID] = &m
	return nil
}

func (r *eventReader) rows(kind binlog.EventType, b []byte) error {
	rows, err := binlog.ParseRows(kind, b)
	m, ok := r.mapped[rows.TableID]
	if err != nil || !ok { // the server ends some statements with an empty event for no table
		return err
	}
	var count int64
	if err := rows.Each(m, func(binlog.Change) { count++ }); err != nil && len(b) == maxRowEvent {
		count++
	} else if err != nil {
		r.uncounted = true
	}
	r.counts = r.counts.Plus(Counts(kind.Operation(), count))
	t := table{m.Database, m.Table}
	r.note(t)
	if r.matched || !r.filter.hasTable(t) {
		return nil
	}
	if summary := string(kind.Operation()) + " " + t.String(); r.rowsQueryMatches || r.filter.hasText(summary) {
		if r.found, r.matched = r.rowsQuery, true; r.found == "" {
			r.found = summary + " /* row events */"
		}
	}
	return nil
}

// Counts returns the counts of one operation on some rows.
func Counts(operation binlog.Operation, rows int64) (c protocol.RowCounts) {
	switch operation {
	case binlog.Insert:
		c.Inserted = rows
	case binlog.Update:
		c.Updated = rows
	case binlog.Delete:
		c.Deleted = rows
	}
	return c
}

func (r *eventReader) note(t table) {
	if name := t.String(); len(r.tables) < maxTables && !slices.Contains(r.tables, name) {
		r.tables = append(r.tables, name)
	}
}
