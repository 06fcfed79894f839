package sqlscript

import (
	"bytes"
	"strings"
)

// Token is a word, a quoted text or a single other character.
type Token struct {
	// Text is without the enclosing quotes. Escapes inside them are not resolved.
	Text   string
	Quoted bool
}

// Is reports whether the token is this keyword or punctuation, in any case.
func (t Token) Is(word string) bool { return !t.Quoted && strings.EqualFold(t.Text, word) }

// Tokens returns the first tokens of the statement, at most limit. Comments are left out, but the content of a
// version comment such as /*!40000 ... */ counts.
func (s Statement) Tokens(limit int) []Token {
	var out []Token
	for rest := s.SQL; len(rest) > 0 && len(out) < limit; {
		n := versionComment(rest, s.mariaDBComments)
		if n == 0 {
			n = ignored(rest)
		}
		switch {
		case n > 0:
		case isQuote(rest[0]):
			end := closingQuote(rest)
			out, n = append(out, Token{Text: string(rest[1:end]), Quoted: true}), min(end+1, len(rest))
		default:
			n = max(1, len(rest)-len(bytes.TrimLeftFunc(rest, isWord)))
			out = append(out, Token{Text: string(rest[:n])})
		}
		rest = rest[n:]
	}
	return out
}

// maxSetTokens bounds how much of a SET statement is searched.
const maxSetTokens = 256

// Assigned returns the first token of the value that a SET statement gives a system variable, in any scope.
func (s Statement) Assigned(variable string) (value Token, found bool) {
	tokens := s.Tokens(maxSetTokens)
	if len(tokens) == 0 || !tokens[0].Is("SET") {
		return Token{}, false
	}
	for i := 1; i+2 < len(tokens); i++ {
		userVariable := tokens[i-1].Is("@") && !tokens[i-2].Is("@")
		if userVariable || !tokens[i].Is(variable) {
			continue
		}
		switch {
		case tokens[i+1].Is("="):
			return tokens[i+2], true
		case tokens[i+1].Is(":") && i+3 < len(tokens):
			return tokens[i+3], true
		}
	}
	return Token{}, false
}

// versionComment is the length of the mark, with its version, by which text begins a version comment, or 0.
func versionComment(text []byte, mariaDB bool) int {
	rest, found := bytes.CutPrefix(text, []byte("/*!"))
	if !found && mariaDB {
		rest, found = bytes.CutPrefix(text, []byte("/*M!"))
	}
	if !found {
		return 0
	}
	return len(text) - len(bytes.TrimLeft(rest, "0123456789"))
}

// ignored is the length of the space, comment or end of a version comment that text begins with.
func ignored(text []byte) int {
	switch {
	case isSpace(text[0]):
		return 1
	case isLineComment(text):
		return len(firstLine(text))
	case bytes.HasPrefix(text, []byte("*/")):
		return 2
	case bytes.HasPrefix(text, []byte("/*")):
		_, after, _ := bytes.Cut(text[2:], []byte("*/"))
		return len(text) - len(after)
	}
	return 0
}

// closingQuote is the index of the quote that closes text[0], or len(text).
func closingQuote(text []byte) int {
	quote := text[0]
	for i := 1; i < len(text); i++ {
		doubled := text[i] == quote && i+1 < len(text) && text[i+1] == quote
		switch {
		case doubled, text[i] == '\\' && quote != '`':
			i++
		case text[i] == quote:
			return i
		}
	}
	return len(text)
}

func isWord(r rune) bool {
	return r == '_' || r == '$' || r >= 0x80 || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
}
