package proxy

import "bytes"

// dynamicStage is a position in a PREPARE or EXECUTE IMMEDIATE.
type dynamicStage uint8

const (
	notDynamic dynamicStage = iota
	beforeText
	afterText // which was a harmless literal
)

// followDynamic takes every token but a harmless literal.
func (s *statementScanner) followDynamic(w word) {
	if s.dynamic == beforeText || s.dynamic == afterText && w != semicolon && w != using {
		s.Opaque = true
		s.Reads |= usesAllResults &^ s.replaced
	}
	s.dynamic = notDynamic
	// Within MariaDB's compound statements, neither need be the first word.
	prepares := w == from && (s.verb == prepare || s.recent[1] == prepare)
	if s.verb != selectVerb && (prepares || w == immediate && s.recent[0] == execute) {
		s.dynamic = beforeText
	}
}

// harmless reports whether a literal is a statement that the proxy need not see run. The server counts those on tables.
func (s *statementScanner) harmless(literal []byte) bool {
	if s.nested || s.lexer.Unclosed() || len(literal) < 2 || bytes.ContainsRune(literal, '\\') {
		return false
	}
	inner, quote := newStatementScanner(s.lexer.Mode), literal[:1]
	inner.nested = true
	inner.Scan(bytes.ReplaceAll(literal[1:len(literal)-1], bytes.Repeat(quote, 2), quote), true)
	return inner.statementFacts == statementFacts{Selects: inner.Selects, ChangesTables: inner.ChangesTables}
}
