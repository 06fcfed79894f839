package sqltoken

import (
	"strings"
	"unicode/utf8"
)

// Lookahead is how many bytes decide the kind of a token.
const Lookahead = len("/*M!")

// Lexer finds the tokens of a text that may arrive in pieces. It allocates only for the tag of a dollar quote.
type Lexer struct {
	// Mode may change between tokens.
	Mode Mode

	open      Kind // the quote or comment that the last piece ended in, or End
	quote     byte // what closes the open quote
	last      byte // the previous byte inside the quote or comment
	escaped   bool // that byte began an escape
	versioned bool // inside a version comment
	ambiguous bool
	afterAS   bool   // a dollar quote may begin
	tag       string // what closes the open dollar quote
}

// Next returns the kind and length of the token that piece begins with. The caller passes the bytes after it next.
// A token that spans pieces is returned in parts, of which the last may be empty. A piece that is shorter than
// Lookahead must end a line or the text.
func (l *Lexer) Next(piece []byte) (kind Kind, length int) { return next(l, piece) }

// Unclosed reports whether the text so far ends inside quotes or a block comment.
func (l *Lexer) Unclosed() bool { return l.open != End && l.open != LineComment }

// Ambiguous reports whether a string so far might end elsewhere with NO_BACKSLASH_ESCAPES, or in a character set such
// as Shift JIS, where a backslash can be the second byte of a character.
func (l *Lexer) Ambiguous() bool { return l.ambiguous }

func (l *Lexer) tokenAt(text string, start int) Token {
	kind, n := next(l, text[start:])
	return Token{Kind: kind, Text: text[start : start+n], Start: start, Unclosed: l.Unclosed(), escapes: l.escapes(kind)}
}

func (l *Lexer) escapes(kind Kind) bool { return kind == String && !l.Mode.NoBackslashEscapes }

// input lets strings and buffers share the code without a copy.
type input interface{ string | []byte }

func next[T input](l *Lexer, text T) (kind Kind, n int) {
	if len(text) == 0 {
		return End, 0
	}
	if kind = l.open; kind == End {
		kind, n = begin(l, text)
		l.quote, l.last = text[0], 0
	}
	content, closed := 0, true
	switch kind {
	case String, QuotedName:
		content, closed = endOfQuote(l, text[n:], l.escapes(kind))
	case DollarQuoted:
		content, closed = endOfDollarQuote(text[n:], l.tag)
	case BlockComment:
		content, closed = endOfComment(l, text[n:])
	case LineComment:
		n = skip(text, n, func(c byte) bool { return c != '\n' })
		closed = n < len(text)
	case VersionStart, VersionEnd:
		l.versioned = kind == VersionStart
	default:
	}
	if kind != Space && !kind.IsComment() {
		l.afterAS = kind == Word && n == len("AS") && strings.EqualFold(string(text[:n]), "AS")
	}
	if l.open = kind; closed {
		l.open = End
	}
	return kind, n + content
}

// begin reads a token, or only the opening mark of a quote or comment.
func begin[T input](l *Lexer, text T) (Kind, int) {
	switch c := text[0]; {
	case c == '$' && l.afterAS && l.Mode.DollarQuotes:
		return beginDollarQuote(l, text)
	case inWord(c):
		return Word, skip(text, 1, inWord)
	case IsSpace(c):
		return Space, skip(text, 1, IsSpace)
	case c == '`', c == '"' && l.Mode.ANSIQuotes:
		return QuotedName, 1
	case c == '\'', c == '"':
		return String, 1
	case c == '#', hasPrefix(text, "--") && (len(text) == 2 || text[2] <= ' '):
		return LineComment, 1
	case hasPrefix(text, "/*"):
		return beginComment(l.Mode, text)
	case l.versioned && hasPrefix(text, "*/"):
		return VersionEnd, len("*/")
	}
	return Symbol, 1
}

func beginComment[T input](m Mode, text T) (Kind, int) {
	switch {
	case m.SkipVersionComments:
	case hasPrefix(text, "/*!"):
		return VersionStart, skip(text, len("/*!"), isDigit)
	case m.MariaDBComments && hasPrefix(text, "/*M!"):
		return VersionStart, skip(text, len("/*M!"), isDigit)
	}
	return BlockComment, len("/*")
}

func beginDollarQuote[T input](l *Lexer, text T) (Kind, int) {
	n := skip(text, 1, func(c byte) bool { return c != '$' && inWord(c) })
	if !hasPrefix(text[n:], "$") {
		return Word, n
	}
	l.tag = string(text[:n+1])
	return DollarQuoted, len(l.tag)
}

func endOfDollarQuote[T input](text T, tag string) (n int, closed bool) {
	for ; n < len(text); n++ {
		if hasPrefix(text[n:], tag) {
			return n + len(tag), true
		}
	}
	return n, false
}

func endOfQuote[T input](l *Lexer, text T, escapes bool) (n int, closed bool) {
	quote, last, escaped := l.quote, l.last, l.escaped // in registers: most of a dump passes through this loop
	for ; n < len(text) && !closed; n++ {
		c := text[n]
		switch {
		case escaped:
			escaped, l.ambiguous = false, l.ambiguous || c == quote
		case c == '\\' && escapes:
			escaped, l.ambiguous = true, l.ambiguous || last >= utf8.RuneSelf
		case c != quote:
		case n+1 < len(text) && text[n+1] == quote:
			n++
		default:
			closed = true
		}
		last = c
	}
	l.last, l.escaped = last, escaped
	return n, closed
}

func endOfComment[T input](l *Lexer, text T) (n int, closed bool) {
	for ; n < len(text) && !closed; n++ {
		closed, l.last = l.last == '*' && text[n] == '/', text[n]
	}
	return n, closed
}

// skip returns the offset of the first byte from i on that does not match.
func skip[T input](text T, i int, matches func(byte) bool) int {
	for i < len(text) && matches(text[i]) {
		i++
	}
	return i
}

func hasPrefix[T input](text T, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

// IsSpace reports whether a byte is white space.
func IsSpace(c byte) bool { return c == ' ' || '\t' <= c && c <= '\r' }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func inWord(c byte) bool {
	return isDigit(c) || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_' || c == '$' || c >= utf8.RuneSelf
}
