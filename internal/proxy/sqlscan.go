package proxy

import (
	"bytes"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// The code in sqlscan*.go finds what a statement's text means for moving its session. It covers only what the session cannot
// be asked later. When in doubt, it reports the fact that closes the session.
//
// The package is pure.

// resultUses is a set of the results of earlier statements, which stay behind when a session moves.
type resultUses uint8

// The results that a statement can read.
const (
	usesRowCount resultUses = 1 << iota // ROW_COUNT()
	FoundRows                           // FOUND_ROWS()
	Warnings                            // SHOW WARNINGS and the like
	LastValue                           // MariaDB's LASTVAL() and last_gtid

	usesAllResults = usesRowCount | FoundRows | Warnings | LastValue
)

// statementFacts describe the text of one command.
type statementFacts struct {
	// Reads are the results of earlier commands that it uses.
	Reads resultUses
	// Several is whether it has more than one statement.
	Several bool
	// Selects is whether it has a SELECT statement, and CountsRows whether it has SQL_CALC_FOUND_ROWS.
	Selects, CountsRows bool
	// CreatesTable and CreatesSequence are whether it begins by creating one that is not temporary.
	CreatesTable, CreatesSequence bool
	// SetsTransaction is whether it sets the characteristics of the next transaction only, and does not begin it.
	SetsTransaction bool
	// Savepoint is whether it sets or returns to a savepoint, Calls whether it has a CALL, and Ends whether it has a
	// COMMIT or ROLLBACK.
	Savepoint, Calls, Ends bool
	// Uses and SetsParsing are whether it changes the schema, or a setting that a prepared statement keeps.
	Uses, SetsParsing bool
	// Flushes is whether it has a FLUSH, which may take a lock or reset the session's counters.
	Flushes bool
	// SetsHidden is whether it sets a variable that cannot be read back.
	SetsHidden bool
	// Kills is whether it has a KILL.
	Kills bool
	// ChangesTables is whether parseTableChanges may find something.
	ChangesTables bool
	// ReleasesAll is whether it calls RELEASE_ALL_LOCKS. Locks is the later calls of GET_LOCK less those of RELEASE_LOCK.
	ReleasesAll bool
	Locks       int
	// Executes is whether it has an EXECUTE. Opaque is whether it gives PREPARE or EXECUTE IMMEDIATE a text that is
	// computed, or that has facts of its own.
	Executes, Opaque bool
}

// margin exceeds every token that matters, so one that begins this far from the end of a piece is whole.
const margin = 64

// statementScanner reads a text that arrives in pieces, in constant memory.
type statementScanner struct {
	statementFacts

	lexer sqltoken.Lexer
	held  []byte
	// replaced are the results that earlier statements of this text have produced.
	replaced resultUses
	// Of the current statement: the number of tokens, the first, and the last three, the most recent first.
	count  int
	verb   word
	recent [3]word
	// inPrefix is whether the token is within MariaDB's SET STATEMENT ... FOR, and depth within how many parentheses.
	inPrefix bool
	depth    int
	dynamic  dynamicStage
	// nested is whether the text is itself that of a PREPARE or EXECUTE IMMEDIATE.
	nested bool
}

// newStatementScanner returns a statementScanner at the start of a text.
func newStatementScanner(mode sqltoken.Mode) statementScanner {
	return statementScanner{lexer: sqltoken.Lexer{Mode: mode}}
}

// Ambiguous reports whether the facts may be wrong in a character set such as Shift JIS.
func (s *statementScanner) Ambiguous() bool { return s.lexer.Ambiguous() }

// Scan takes the next piece. The facts are complete after the last.
func (s *statementScanner) Scan(piece []byte, last bool) {
	if len(s.held) > 0 {
		s.held = append(s.held, piece...)
		piece = s.held
	}
	for len(piece) > margin || last && len(piece) > 0 {
		continued := s.lexer.Unclosed()
		kind, n := s.lexer.Next(piece)
		switch {
		case continued:
		case kind == sqltoken.String && s.dynamic == beforeText && s.harmless(piece[:n]):
			s.dynamic = afterText
		case kind == sqltoken.Word, kind == sqltoken.Symbol:
			s.take(lookUp(piece[:n]))
		case kind == sqltoken.QuotedName, kind == sqltoken.String && piece[0] == '"': // a name with ANSI_QUOTES
			s.take(lookUpName(bytes.Trim(piece[:n], "`\"")))
		case kind == sqltoken.String:
			s.take(other)
		}
		piece = piece[n:]
	}
	s.held = append(s.held[:0], piece...)
}

func (s *statementScanner) take(w word) {
	s.followDynamic(w)
	if w == semicolon {
		s.endStatement()
		return
	}
	if s.endsPrefix(w) {
		s.restart()
		return
	}
	if s.count == 0 {
		s.beginStatement(w)
	}
	if w != other {
		s.Reads |= s.read(w) &^ s.replaced
		s.noteLock(w)
		s.noteChange(w)
	}
	s.count++
	s.recent = [3]word{w, s.recent[0], s.recent[1]}
}

func (s *statementScanner) beginStatement(verb word) {
	s.verb, s.Several = verb, s.replaced != 0
	switch verb {
	case selectVerb:
		s.Selects = true
	case use:
		s.Uses = true
	case flush:
		s.Flushes = true
	case kill:
		s.Kills = true
	case endTransaction:
		s.Ends = true
	case start:
		s.SetsTransaction = false
	case execute:
		s.Executes = true
	case dropOrAlter:
		s.ChangesTables = true
	default:
	}
}

func (s *statementScanner) endStatement() {
	if s.replaced |= usesRowCount; s.verb == selectVerb {
		s.replaced |= FoundRows
	}
	s.restart()
}

func (s *statementScanner) restart() {
	s.count, s.verb, s.recent, s.inPrefix, s.depth = 0, other, [3]word{}, false, 0
}

// endsPrefix follows SET STATEMENT, whose settings last only for the statement after its FOR.
func (s *statementScanner) endsPrefix(w word) bool {
	switch {
	case !s.inPrefix:
		s.inPrefix = w == scannedStatement && s.verb == set && s.count == 1
	case w == assign && s.count == 2: // a local variable of that name
		s.inPrefix = false
	case w == parenthesis:
		s.depth++
	case w == closingParenthesis:
		s.depth--
	}
	return s.inPrefix && w == forWord && s.depth == 0
}

func (s *statementScanner) noteLock(w word) {
	if w != parenthesis || s.verb == create {
		return
	}
	switch s.recent[0] {
	case getLock:
		s.Locks++
	case releaseLock:
		s.Locks--
	case releaseAllLocks:
		s.Locks, s.ReleasesAll = 0, true
	default:
	}
}

// read returns the results that a token reads.
func (s *statementScanner) read(w word) resultUses {
	previous := s.recent[0]
	variable := previous == at || s.recent == [3]word{dot, wordScope, at}
	switch {
	case w == parenthesis && previous == rowCount:
		return usesRowCount
	case w == parenthesis && previous == foundRows:
		return FoundRows
	case w == warnings && s.verb == show, w == warningCount && variable:
		return Warnings
	case w == diagnostics && (previous == get || s.recent[1] == get):
		return Warnings | usesRowCount
	case w == parenthesis && previous == lastVal, w == lastVal && previous == dot, w == value && previous == previousWord,
		w == lastGTID && variable:
		return LastValue
	}
	return 0
}

func (s *statementScanner) noteChange(w word) {
	switch {
	case s.inPrefix:
	case w == temporary && s.verb == create:
		s.ChangesTables = true
	case w == calcFoundRows:
		s.CountsRows = true
	case w == savepoint, w == to && s.verb == endTransaction:
		s.Savepoint = true
	case w == call:
		s.Calls = true
	case s.verb == create && s.count == 1 && !s.Several:
		s.CreatesTable, s.CreatesSequence = w == table, w == sequence
	case w == transaction && s.recent[0] == set && s.verb != update:
		s.SetsTransaction = true
	case s.verb != set:
	case w == characteristic && s.recent[0] == at:
		s.SetsTransaction = true
	case w == parsingSetting:
		s.SetsParsing = true
	case w == hiddenSetting:
		s.SetsHidden = true
	}
}
