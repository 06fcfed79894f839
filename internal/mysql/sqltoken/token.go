package sqltoken

import (
	"iter"
	"slices"
	"strings"
)

// Mode has the settings that change how SQL is read. The zero value is MySQL's default.
type Mode struct {
	// NoBackslashEscapes and ANSIQuotes are the flags of sql_mode.
	NoBackslashEscapes, ANSIQuotes bool
	// MariaDBComments is whether /*M! begins a version comment, as /*! does.
	MariaDBComments bool
	// SkipVersionComments reads version comments as plain ones, as a server does that is too old for them.
	SkipVersionComments bool
	// DollarQuotes is whether $$ or $tag$ after AS quotes the body of a routine. Elsewhere it stays a name, as in
	// MySQL 8.0. A Lexer then needs whole lines.
	DollarQuotes bool
}

// ansiModes are ANSI_QUOTES and the combination modes that include it.
var ansiModes = []string{"ANSI_QUOTES", "ANSI", "DB2", "MAXDB", "MSSQL", "ORACLE", "POSTGRESQL"}

// ParseMode reads a value of sql_mode.
func ParseMode(sqlMode string) (m Mode) {
	for name := range strings.SplitSeq(strings.ToUpper(sqlMode), ",") {
		name = strings.TrimSpace(name)
		m.NoBackslashEscapes = m.NoBackslashEscapes || name == "NO_BACKSLASH_ESCAPES"
		m.ANSIQuotes = m.ANSIQuotes || slices.Contains(ansiModes, name)
	}
	return m
}

// Kind is the class of a token.
type Kind uint8

// The kinds of tokens.
const (
	End          Kind = iota // no text is left
	Space                    // white space
	LineComment              // from # or "-- " up to the line break
	BlockComment             // /* ... */, including an optimizer hint
	VersionStart             // /*! with its version; SQL follows
	VersionEnd               // the */ after a VersionStart
	Word                     // a keyword, an unquoted name or digits
	QuotedName               // in backticks, or in double quotes with ANSI_QUOTES
	String                   // in other quotes
	DollarQuoted             // the body of a routine, with its tags
	Symbol                   // any other byte
)

// IsComment reports whether the kind is a comment that no server runs.
func (k Kind) IsComment() bool { return k == LineComment || k == BlockComment }

// IsQuoted reports whether the kind is a string or a quoted name.
func (k Kind) IsQuoted() bool { return k == QuotedName || k == String }

// Token is a part of a text.
type Token struct {
	Kind Kind
	// Text is as written, with any quotes. It begins at the byte offset Start.
	Text  string
	Start int
	// Unclosed is true if the text ends inside this quote or block comment.
	Unclosed bool

	escapes bool
}

// End is the offset of the byte after the token.
func (t Token) End() int { return t.Start + len(t.Text) }

// Is reports whether the token is one of these keywords or symbols, in any case.
func (t Token) Is(words ...string) bool {
	return (t.Kind == Word || t.Kind == Symbol) && slices.ContainsFunc(words, func(w string) bool { return strings.EqualFold(w, t.Text) })
}

// unescaped has the bytes that do not stand for themselves after a backslash. \% and \_ are kept for LIKE.
var unescaped = map[byte]string{'0': "\x00", 'b': "\b", 'n': "\n", 'r': "\r", 't': "\t", 'Z': "\x1a", '%': `\%`, '_': `\_`}

// Value is what a string or a quoted name stands for, and the Text of any other token.
func (t Token) Value() string {
	if !t.Kind.IsQuoted() {
		return t.Text
	}
	var value strings.Builder
	content := t.content()
	for i := 0; i < len(content); i++ {
		if c := content[i]; i+1 < len(content) && (c == t.Text[0] || c == '\\' && t.escapes) {
			i++
			if special, found := unescaped[content[i]]; found {
				value.WriteString(special)
				continue
			}
		}
		value.WriteByte(content[i])
	}
	return value.String()
}

// content is the text between the quotes.
func (t Token) content() string {
	if t.Unclosed {
		return t.Text[1:]
	}
	return t.Text[1 : len(t.Text)-1]
}

// First returns the token that text begins with.
func (m Mode) First(text string) Token {
	l := Lexer{Mode: m}
	return l.tokenAt(text, 0)
}

// Tokens returns all tokens, including white space and comments. They add up to the text.
func (m Mode) Tokens(text string) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		l := Lexer{Mode: m}
		for t := l.tokenAt(text, 0); t.Kind != End; t = l.tokenAt(text, t.End()) {
			if !yield(t) {
				return
			}
		}
	}
}
