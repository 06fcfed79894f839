package proxy

import (
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// longLinger multiplies Options.Linger after a statement that is useless without the next.
const longLinger = 10

// history is what a session's commands and responses have revealed. It does no input or output.
type history struct {
	mariaDB bool
	// status is the last that the server reported. An error may have begun or ended a transaction since.
	status        wire.Status
	statusUnknown bool
	// With autocommit off, a savepoint begins no transaction that the status shows. savepoint is whether there is such
	// a one, and called whether a procedure may have set one.
	savepoint, called bool
	lastCommand       time.Time
	// lingerUntil is how long a drain waits for the statement that belongs with the last one.
	lingerUntil time.Time
	// readsResults is whether the client has ever asked for ROW_COUNT() or the like.
	readsResults bool
	// lost are the results that the server would report differently from a direct session's.
	lost                  resultUses
	backslashInCharacters bool

	scope scope
	// lastSetting is the statement that last changed scope.settings, if repeating it changes nothing.
	lastSetting string
	// seen, temporary and locks are of the current server.
	seen      seenState
	temporary map[tableKey]struct{}
	locks     namedLocks

	transactionSet, flushed, hiddenIsSet bool
}

// scope is what a prepared statement keeps from the time of its preparation.
type scope struct {
	schema string
	// settings counts the changes of sql_mode and the like.
	settings int
}

func (h *history) dialect() *serverDialect {
	if h.mariaDB {
		return dialectMariaDB
	}
	return dialectMySQL
}

func (h *history) mode() sqltoken.Mode {
	return sqltoken.Mode{NoBackslashEscapes: h.status.Has(wire.NoBackslashEscapes), MariaDBComments: h.mariaDB}
}

// responded notes the response to any command.
func (h *history) responded(r *wire.Response, now time.Time) {
	h.lastCommand = now
	if r.HasStatus {
		h.status, h.statusUnknown = r.Status, false
	}
	h.statusUnknown = h.statusUnknown || r.Err != nil
}

// ran notes a statement, after its response. text is empty if it is long or was prepared.
func (h *history) ran(f statementFacts, text string, r *wire.Response, linger time.Duration) {
	h.count(f, r)
	h.transactionSet = (h.transactionSet || f.SetsTransaction) && (r.Err != nil || !r.Status.Has(wire.InTransaction))
	h.flushed, h.hiddenIsSet = h.flushed || f.Flushes, h.hiddenIsSet || f.SetsHidden
	if f.Uses || f.SetsParsing {
		h.changeScope(f, text, r.Err == nil)
	}
	h.replaceResults(f, r)
	h.noteSavepoints(f, r)
	h.locks.ran(f, r)

	switch {
	case f.CountsRows, f.SetsTransaction:
		linger *= longLinger
	case f.Reads != 0:
		h.readsResults, linger = h.readsResults || f.Reads != Warnings, 0
	case r.Err == nil && r.Warnings == 0 && !h.readsResults:
		linger = 0
	}
	h.lingerUntil = h.lastCommand.Add(linger)
}

func (h *history) count(f statementFacts, r *wire.Response) {
	if (f.CreatesTable && !h.mariaDB || f.CreatesSequence) && (r.Err == nil || r.Err.Code == errno.TableExists) {
		h.seen.Created++
	}
	h.seen.Opaque = h.seen.Opaque || f.Opaque
}

func (h *history) replaceResults(f statementFacts, r *wire.Response) {
	h.lost &^= usesRowCount
	if f.Selects && r.Err == nil && !r.OpenedCursor() {
		h.lost &^= FoundRows
	}
	// MariaDB keeps warnings through statements that use no table.
	if !h.mariaDB || r.Err != nil || r.Warnings > 0 {
		h.lost &^= Warnings
	}
}

func (h *history) noteSavepoints(f statementFacts, r *wire.Response) {
	succeeded := r.Err == nil
	switch {
	case succeeded && r.Status.Has(wire.Autocommit|wire.InTransaction):
		h.savepoint, h.called = false, false
	case succeeded && f.Ends:
		h.savepoint, h.called = f.Savepoint, f.Calls
	default:
		h.savepoint, h.called = h.savepoint || f.Savepoint && r.HasStatus, h.called || f.Calls
	}
}

// inTransaction reports whether a transaction is known to be open.
func (h *history) inTransaction() bool {
	return h.savepoint && !h.status.Has(wire.Autocommit) || !h.statusUnknown && h.status.Has(wire.InTransaction)
}

func (h *history) changeScope(f statementFacts, text string, succeeded bool) {
	schema, isUse := parseUse(h.mode(), text)
	switch {
	case isUse && succeeded:
		h.scope.schema = schema
	case isUse, text != "" && text == h.lastSetting:
	default:
		h.scope.settings++
		if h.lastSetting = ""; f.Uses {
			h.scope.schema = ""
		} else if succeeded && !strings.ContainsAny(text, "@(") {
			h.lastSetting = text
		}
	}
}

// pinged notes a COM_PING of the proxy's own.
func (h *history) pinged(status wire.Status) {
	h.status, h.statusUnknown = status, false
	h.lost |= usesRowCount | Warnings
}

// left notes that the session has left its server.
func (h *history) left(s *sessionState) {
	h.seen, h.locks = seenState{}, namedLocks{}
	h.backslashInCharacters, h.lingerUntil = s.BackslashInCharacters, time.Time{}
	h.lost |= usesRowCount | FoundRows
	if s.HadWarnings {
		h.lost |= Warnings
	}
	if h.mariaDB {
		h.lost |= LastValue
	}
}

// reset notes a COM_RESET_CONNECTION.
func (h *history) reset() {
	*h = history{
		mariaDB: h.mariaDB, status: h.status, lastCommand: h.lastCommand, scope: h.scope,
		readsResults: h.readsResults, lost: h.lost & FoundRows,
	}
}

func (h *history) checkMovable() error {
	switch {
	case h.transactionSet:
		return closing.Because(closing.Transaction, "a SET TRANSACTION may be pending")
	case len(h.temporary) > 0:
		return closing.Because(closing.TemporaryTable, "the session has not dropped a temporary table")
	case h.flushed:
		return closing.Because(closing.Lock, "the session has run FLUSH")
	case h.hiddenIsSet:
		return closing.Because(closing.Setting, "the session has set a random seed or a replication variable")
	}
	return nil
}

func (h *history) checkReads(reads resultUses) error {
	if reads&h.lost == 0 {
		return nil
	}
	return closing.Because(closing.Diagnostics, "the statement may read warnings, ROW_COUNT, FOUND_ROWS or LASTVAL from before a switchover; reconnect")
}
