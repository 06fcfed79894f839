package sqlscript

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Statement is one piece of a script.
type Statement struct {
	// Raw is the input that the piece covers, with the comments before it and its delimiter.
	Raw []byte
	// SQL is the part of Raw that goes to the server. It is empty for DELIMITER and for a piece with only comments.
	SQL []byte
	// Line is where SQL begins, counted from 1.
	Line int
	// Comments is the part of Raw before SQL.
	Comments []byte
	// Unfinished is set if the input ends before the statement's delimiter, or inside a comment.
	Unfinished bool

	mode sqltoken.Mode
}

// Scanner reads a script statement by statement. It holds one statement in memory, and reads no further than the
// end of the line that completes it.
type Scanner struct {
	// NoBackslashEscapes is whether sql_mode has NO_BACKSLASH_ESCAPES. The Scanner follows SET sql_mode statements.
	NoBackslashEscapes bool
	// MariaDBComments is whether /*M! ... */ is a version comment, whose content is SQL. It also selects the
	// other rules of the mariadb client, which follows ANSI_QUOTES and has no dollar quotes.
	MariaDBComments bool

	in        *bufio.Reader
	err       error // what ended the input
	delimiter []byte
	line      int // of buf[0]

	buf   []byte         // whole lines that are not returned yet
	pos   int            // how much of buf is scanned
	start int            // where the SQL begins in buf, or -1
	lexer sqltoken.Lexer // at pos
}

// NewScanner returns a Scanner whose delimiter is the semicolon.
func NewScanner(in io.Reader) *Scanner {
	return &Scanner{in: bufio.NewReaderSize(in, 64<<10), delimiter: []byte(";"), line: 1, start: -1}
}

// Next returns the next piece, which is valid until the next call, or io.EOF. The last statement needs no delimiter.
// After a read error the unfinished statement is not returned.
func (s *Scanner) Next() (Statement, error) {
	s.lexer.Mode.NoBackslashEscapes, s.lexer.Mode.MariaDBComments = s.NoBackslashEscapes, s.MariaDBComments
	s.lexer.Mode.DollarQuotes = false
	for {
		if statement, found := s.scan(); found {
			s.followSQLMode(statement)
			return statement, nil
		}
		switch {
		case s.err == nil:
			s.readLine()
		case errors.Is(s.err, io.EOF) && len(s.buf) > 0:
			unfinished := s.start >= 0 || s.lexer.Unclosed()
			statement := s.cut(len(s.buf), len(s.buf))
			statement.Unfinished = unfinished
			return statement, nil
		default:
			return Statement{}, s.err
		}
	}
}

// Delimiter returns the text that ends the next statement.
func (s *Scanner) Delimiter() string { return string(s.delimiter) }

// byteOrderMark is what some editors put before a script. The clients skip it.
const byteOrderMark = "\ufeff"

func (s *Scanner) readLine() {
	before := len(s.buf)
	for {
		part, err := s.in.ReadSlice('\n')
		s.buf = append(s.buf, part...)
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if s.err = err; err != nil && !errors.Is(err, io.EOF) {
			s.buf = s.buf[:before]
		}
		if s.line == 1 && before == 0 && bytes.HasPrefix(s.buf, []byte(byteOrderMark)) {
			s.pos = len(byteOrderMark)
		}
		return
	}
}

// scan continues to the end of a statement or of the buffer.
func (s *Scanner) scan() (Statement, bool) {
	for s.pos < len(s.buf) {
		rest := s.buf[s.pos:]
		if s.lexer.Unclosed() || sqltoken.IsSpace(rest[0]) {
			_, n := s.lexer.Next(rest)
			s.pos += n
		} else if statement, found := s.scanCode(rest); found {
			return statement, true
		}
	}
	return Statement{}, false
}

// scanCode takes one step outside quotes and comments.
func (s *Scanner) scanCode(rest []byte) (Statement, bool) {
	if s.start < 0 {
		if statement, found := s.command(rest); found {
			return statement, true
		}
	}
	switch c := rest[0]; {
	case s.atDelimiter(rest):
		return s.cut(s.pos, s.pos+len(s.delimiter)), true
	case c == '\\' && len(rest) > 1 && (rest[1] == 'g' || rest[1] == 'G'):
		return s.cut(s.pos, s.pos+2), true
	case s.start < 0 && bytes.HasPrefix(rest, []byte("--")):
		s.pos += len(firstLine(rest))
	default:
		s.scanToken(rest)
	}
	return Statement{}, false
}

// scanToken passes over a token, or over its part before a delimiter, as in END$$.
func (s *Scanner) scanToken(rest []byte) {
	kind, n := s.lexer.Next(rest)
	if s.start < 0 && !kind.IsComment() {
		s.start = s.pos
	}
	if kind == sqltoken.Word && bytes.EqualFold(rest[:n], []byte("LANGUAGE")) {
		s.lexer.Mode.DollarQuotes = !s.MariaDBComments
	}
	if !kind.IsComment() && !kind.IsQuoted() && kind != sqltoken.DollarQuoted {
		for i := 1; i < n; i++ {
			if s.atDelimiter(rest[i:]) {
				n = i
			}
		}
	}
	s.pos += n
}

func (s *Scanner) atDelimiter(rest []byte) bool {
	return rest[0] == s.delimiter[0] && bytes.HasPrefix(rest, s.delimiter)
}

var (
	delimiterCommand = regexp.MustCompile("^(?:(?i:delimiter)|\\\\d)[ \t]+(?:'([^'\n]+)'|\"([^\"\n]+)\"|`([^`\n]+)`|(\\S+))")
	useCommand       = regexp.MustCompile(`^(?i:use)[ \t]+\S`)
	// sandboxCommand begins the output of mariadb-dump. It has no delimiter, and no server runs its content.
	sandboxCommand = regexp.MustCompile(`^/\*M?!999999\\-[^\n]*?\*/`)
)

// command recognizes the client's commands that end with their line.
func (s *Scanner) command(rest []byte) (Statement, bool) {
	if m := delimiterCommand.FindSubmatch(rest); m != nil {
		s.delimiter = bytes.Join(m[1:], nil)
		end := s.pos + len(firstLine(rest))
		return s.cut(end, end), true
	}
	if m := sandboxCommand.Find(rest); m != nil {
		return s.cut(s.pos+len(m), s.pos+len(m)), true
	}
	if !useCommand.Match(rest) || bytes.Contains(firstLine(rest), s.delimiter) {
		return Statement{}, false
	}
	s.start = s.pos
	end := s.pos + len(firstLine(rest))
	return s.cut(end, end), true
}

// cut returns the piece whose SQL ends at sqlEnd and whose delimiter ends at end. It includes the end of the line,
// without which a client that is given Raw would not run the statement yet.
func (s *Scanner) cut(sqlEnd, end int) Statement {
	if s.buf[end-1] != '\n' {
		end = len(s.buf) - len(bytes.TrimLeft(s.buf[end:], " \t\r\n"))
	}
	out := Statement{Raw: s.buf[:end], Comments: s.buf[:end], Line: s.line, mode: s.lexer.Mode}
	if s.start >= 0 {
		out.Comments = s.buf[:s.start]
		out.SQL = bytes.TrimRight(s.buf[s.start:sqlEnd], " \t\r\n")
		out.Line += bytes.Count(s.buf[:s.start], []byte("\n"))
	}
	s.line += bytes.Count(out.Raw, []byte("\n"))
	s.buf, s.pos, s.start = s.buf[end:], 0, -1
	s.lexer = sqltoken.Lexer{Mode: s.lexer.Mode}
	return out
}

// followSQLMode takes a mode that is not a literal for one without NO_BACKSLASH_ESCAPES, as where a dump restores it.
func (s *Scanner) followSQLMode(statement Statement) {
	if first := statement.Tokens(1); len(first) == 0 || !first[0].Is("SET") {
		return
	}
	if tokens := statement.Tokens(2); len(tokens) == 2 && tokens[1].Is("STATEMENT") {
		return // MariaDB's SET STATEMENT ... FOR leaves the session's mode alone
	}
	for _, a := range statement.assignments("sql_mode") {
		if a.global {
			continue
		}
		mode := sqltoken.ParseMode(a.value.Text)
		s.NoBackslashEscapes, s.lexer.Mode.ANSIQuotes = mode.NoBackslashEscapes, mode.ANSIQuotes && s.MariaDBComments
	}
}

func firstLine(text []byte) []byte {
	if i := bytes.IndexByte(text, '\n'); i >= 0 {
		return text[:i+1]
	}
	return text
}
