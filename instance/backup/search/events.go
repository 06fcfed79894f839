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
	// tableIDSize is the table ID that begins table map and row events. Two bytes of flags follow it.
	tableIDSize = 6
)

var rowOperations = map[binlog.EventType]string{
	binlog.WriteRowsEvent: "INSERT INTO", binlog.UpdateRowsEvent: "UPDATE", binlog.PartialUpdateRowsEvent: "UPDATE",
	binlog.DeleteRowsEvent: "DELETE FROM",
	// MariaDB compresses only what follows the table ID.
	binlog.WriteRowsV1Event: "INSERT INTO", binlog.UpdateRowsV1Event: "UPDATE", binlog.DeleteRowsV1Event: "DELETE FROM",
	binlog.WriteRowsCompressedV1Event: "INSERT INTO", binlog.UpdateRowsCompressedV1Event: "UPDATE",
	binlog.DeleteRowsCompressedV1Event: "DELETE FROM",
}

// eventReader applies a filter to one transaction at a time.
type eventReader struct {
	filter filter
	walker binlog.Walker

	mapped  map[string]table
	tables  []string
	found   string
	matched bool
	// rowsQuery is the statement of the following row events, if the server logs it.
	rowsQuery        string
	rowsQueryMatches bool
}

func (r *eventReader) close() {
	r.walker.Close()
}

func (r *eventReader) transaction(events io.Reader, checksummed bool) error {
	if r.mapped == nil {
		r.mapped = map[string]table{}
	}
	clear(r.mapped)
	r.tables, r.found, r.matched, r.rowsQuery, r.rowsQueryMatches = r.tables[:0], "", false, "", false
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
	m := protocol.Match{Statement: printable(r.found)}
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
	switch operation, rows := rowOperations[e.Type]; {
	case rows:
		size, decode = tableIDSize, func(id []byte) error { return r.rows(operation, id) }
	case e.Type == binlog.RowsQueryEvent:
		decode = r.rowsQueryEvent
	case e.Type == binlog.AnnotateRowsEvent:
		decode = r.annotation
	case e.Type == binlog.QueryCompressedEvent:
		decode = r.compressedQuery
	case e.Type == binlog.TableMapEvent:
		size, decode = 1024, r.tableMap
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
	if text == "BEGIN" || text == "COMMIT" || strings.HasPrefix(text, "XA START ") || strings.HasPrefix(text, "XA END ") {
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

// tableMap decodes the ID, the flags, then database and table, each with a length byte and a NUL.
func (r *eventReader) tableMap(b []byte) error {
	var names [2]string
	rest := b[min(len(b), tableIDSize+2):]
	for i := range names {
		if len(rest) == 0 || len(rest) < int(rest[0])+2 {
			return errShort
		}
		n := int(rest[0])
		names[i], rest = string(rest[1:1+n]), rest[n+2:]
	}
	if len(r.mapped) >= maxMapped {
		clear(r.mapped) // each statement maps its tables again
	}
	r.mapped[string(b[:tableIDSize])] = table{names[0], names[1]}
	return nil
}

func (r *eventReader) rows(operation string, id []byte) error {
	t, ok := r.mapped[string(id)]
	if !ok { // the server ends some statements with an empty event for no table
		return nil
	}
	r.note(t)
	if r.matched || !r.filter.hasTable(t) {
		return nil
	}
	if summary := operation + " " + t.String(); r.rowsQueryMatches || r.filter.hasText(summary) {
		if r.found, r.matched = r.rowsQuery, true; r.found == "" {
			r.found = summary + " /* row events */"
		}
	}
	return nil
}

func (r *eventReader) note(t table) {
	if name := t.String(); len(r.tables) < maxTables && !slices.Contains(r.tables, name) {
		r.tables = append(r.tables, name)
	}
}
