package sqlscript

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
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
	lexer := sqltoken.Lexer{Mode: s.mode}
	for rest := s.SQL; len(rest) > 0 && len(out) < limit; {
		kind, n := lexer.Next(rest)
		switch {
		case kind.IsQuoted() && lexer.Unclosed():
			out = append(out, Token{Text: string(rest[1:n]), Quoted: true})
		case kind.IsQuoted():
			out = append(out, Token{Text: string(rest[1 : n-1]), Quoted: true})
		case kind == sqltoken.Word, kind == sqltoken.Symbol:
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
	if all := s.assignments(variable); len(all) > 0 {
		return all[0].value, true
	}
	return Token{}, false
}

type assignment struct {
	value Token
	// global is true if the session keeps its value.
	global bool
}

// assignments returns what a SET statement assigns to a system variable, in order.
func (s Statement) assignments(variable string) (all []assignment) {
	tokens := s.Tokens(maxSetTokens)
	if len(tokens) == 0 || !tokens[0].Is("SET") {
		return nil
	}
	for i := 1; i+2 < len(tokens); i++ {
		userVariable := tokens[i-1].Is("@") && !tokens[i-2].Is("@")
		if userVariable || !strings.EqualFold(tokens[i].Text, variable) {
			continue
		}
		scope := tokens[i-1]
		if scope.Is(".") {
			scope = tokens[i-2]
		}
		global := scope.Is("GLOBAL") || scope.Is("PERSIST") || scope.Is("PERSIST_ONLY")
		switch {
		case tokens[i+1].Is("="):
			all = append(all, assignment{tokens[i+2], global})
		case tokens[i+1].Is(":") && i+3 < len(tokens):
			all = append(all, assignment{tokens[i+3], global})
		}
	}
	return all
}
