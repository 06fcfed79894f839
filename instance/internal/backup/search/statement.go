package search

import (
	"slices"
	"strings"
)

// tablesOf names the tables that a logged statement changes. It reads only the statement's head and is no SQL parser:
// of a multi-table UPDATE or DELETE it finds the first table. Row events, which admission requires, name theirs exactly.
func tablesOf(statement, database string) []table {
	l := &lexer{rest: statement, database: database}
	l.advance()
	switch {
	case l.take("INSERT", "REPLACE", "UPDATE", "DELETE"):
		l.skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM")
		return l.names()
	case l.take("TRUNCATE"):
		l.take("TABLE")
		return l.names()
	case l.take("DROP"):
		if l.take("DATABASE", "SCHEMA") {
			l.skip("IF", "EXISTS")
			return []table{{l.token, anyTable}}
		}
		return l.object()
	case l.take("CREATE", "ALTER", "RENAME", "OPTIMIZE", "ANALYZE", "REPAIR"):
		return l.object()
	}
	return nil
}

// lexer holds the current token of a statement: a word, a quoted name or one other character.
type lexer struct {
	rest, database, token string
	quoted                bool
}

// object passes over options such as TEMPORARY and DEFINER to the kind of object.
func (l *lexer) object() []table {
	for ; l.token != ""; l.advance() {
		switch {
		case l.take("TABLE", "TABLES", "VIEW", "SEQUENCE"):
			l.skip("IF", "NOT", "EXISTS")
			return l.names()
		case l.take("INDEX", "TRIGGER"):
			for l.token != "" && !l.take("ON") {
				l.advance()
			}
			return l.names()
		case l.take("(", "PROCEDURE", "FUNCTION", "EVENT", "USER", "ROLE", "DATABASE", "SCHEMA", "TABLESPACE"):
			return nil
		}
	}
	return nil
}

// names reads "a, db.b" or "a TO b, c TO d".
func (l *lexer) names() (tables []table) {
	for l.token != "" {
		t := table{l.database, l.token}
		if l.advance(); l.take(".") {
			t = table{t.name, l.token}
			l.advance()
		}
		if tables = append(tables, t); !l.take(",", "TO") {
			break
		}
	}
	return tables
}

// take advances if the token is one of the keywords.
func (l *lexer) take(keywords ...string) bool {
	found := !l.quoted && slices.ContainsFunc(keywords, func(k string) bool { return strings.EqualFold(k, l.token) })
	if found {
		l.advance()
	}
	return found
}

func (l *lexer) skip(keywords ...string) {
	for more := true; more; {
		more = l.take(keywords...)
	}
}

func (l *lexer) advance() {
	l.skipSpace()
	l.token, l.quoted = "", false
	if l.rest == "" {
		return
	}
	if quote := l.rest[:1]; strings.ContainsAny(quote, "`\"'") {
		var name strings.Builder
		for {
			var part string
			part, l.rest, _ = strings.Cut(l.rest[1:], quote)
			name.WriteString(part)
			if !strings.HasPrefix(l.rest, quote) {
				break
			}
			name.WriteString(quote) // a doubled quote
		}
		l.token, l.quoted = name.String(), true
		return
	}
	n := max(1, len(l.rest)-len(strings.TrimLeftFunc(l.rest, inWord)))
	l.token, l.rest = l.rest[:n], l.rest[n:]
}

func inWord(r rune) bool {
	return r == '_' || r == '$' || r >= 0x80 || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
}

// skipSpace also skips comments. The content of a version comment, /*!80000 ... */, is part of the statement.
func (l *lexer) skipSpace() {
	for {
		switch l.rest = strings.TrimLeft(l.rest, " \t\r\n"); {
		case strings.HasPrefix(l.rest, "/*!"):
			l.rest = strings.TrimLeft(l.rest[3:], "0123456789")
		case strings.HasPrefix(l.rest, "/*M!"):
			l.rest = strings.TrimLeft(l.rest[4:], "0123456789")
		case strings.HasPrefix(l.rest, "*/"):
			l.rest = l.rest[2:]
		case strings.HasPrefix(l.rest, "/*"):
			_, l.rest, _ = strings.Cut(l.rest[2:], "*/")
		case strings.HasPrefix(l.rest, "#"), strings.HasPrefix(l.rest, "--"):
			_, l.rest, _ = strings.Cut(l.rest, "\n")
		default:
			return
		}
	}
}
