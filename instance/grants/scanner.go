package grants

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"cnmsql.co/operator/instance/flavor/grantsql"
)

// scanner reads tokens from the front of a text. A method that does not find its token consumes only white space.
type scanner struct{ rest string }

func (s *scanner) done() bool {
	s.rest = strings.TrimLeft(s.rest, " \t\r\n")
	return s.rest == ""
}

func (s *scanner) symbol(symbol string) (found bool) {
	if !s.done() {
		s.rest, found = strings.CutPrefix(s.rest, symbol)
	}
	return found
}

// word reads an unquoted name or keyword. It is empty if there is none.
func (s *scanner) word() string {
	if s.done() {
		return ""
	}
	after := strings.TrimLeftFunc(s.rest, inWord)
	word := strings.TrimSuffix(s.rest, after)
	s.rest = after
	return word
}

func inWord(r rune) bool {
	return r == '_' || r == '$' || r >= utf8.RuneSelf || unicode.IsLetter(r) || unicode.IsDigit(r)
}

// keywords reads these words in any case, all or none.
func (s *scanner) keywords(words ...string) bool {
	try := *s
	for _, w := range words {
		if !strings.EqualFold(try.word(), w) {
			return false
		}
	}
	*s = try
	return true
}

// name reads a word, or a text in one of the quotes, in which a doubled quote stands for itself.
func (s *scanner) name(quotes string) (string, bool) {
	if s.done() || !strings.Contains(quotes, s.rest[:1]) {
		word := s.word()
		return word, word != ""
	}
	quote, rest := s.rest[:1], s.rest[1:]
	var name strings.Builder
	for {
		part, after, closed := strings.Cut(rest, quote)
		if !closed {
			return "", false
		}
		name.WriteString(part)
		var doubled bool
		if rest, doubled = strings.CutPrefix(after, quote); !doubled {
			s.rest = rest
			return name.String(), true
		}
		name.WriteString(quote)
	}
}

// target reads *.*, schema.* or schema.object.
func (s *scanner) target() (t grantsql.Target, ok bool) {
	if s.symbol("*") {
		return t, s.symbol(".") && s.symbol("*")
	}
	if t.Schema, _ = s.name("`"); t.Schema == "" || !s.symbol(".") {
		return t, false
	}
	if s.symbol("*") {
		return t, true
	}
	t.Object, _ = s.name("`")
	return t, t.Object != ""
}

// schemaPattern reads a schema name, which may contain wildcards and escapes even without backticks.
func (s *scanner) schemaPattern() (string, bool) {
	if s.done() || s.rest[0] == '`' {
		name, _ := s.name("`")
		return name, name != ""
	}
	after := strings.TrimLeftFunc(s.rest, func(r rune) bool { return inWord(r) || r == '%' || r == '\\' })
	name := strings.TrimSuffix(s.rest, after)
	s.rest = after
	return name, name != ""
}

// account reads user@host, or a role without a host.
func (s *scanner) account() (n grantsql.Name, ok bool) {
	if n.User, ok = s.name("`'"); ok && s.symbol("@") {
		n.Host, ok = s.name("`'")
	}
	return n, ok
}
