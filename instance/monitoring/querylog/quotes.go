package querylog

import (
	"bytes"
	"slices"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// quotes follows the strings, quoted names and comments of a statement that arrives in pieces. The statement may be
// invalid, and of any length.
type quotes struct {
	lexer sqltoken.Lexer
	// held is the end of a piece that was cut within a line. It may begin a comment.
	held []byte
	// unsure is set by syntax whose meaning depends on the session's sql_mode or character set, or on the version.
	unsure bool
}

// reset begins a statement.
func (q *quotes) reset() {
	*q = quotes{lexer: sqltoken.Lexer{Mode: sqltoken.Mode{SkipVersionComments: true}}}
}

func (q *quotes) inside() bool { return q.lexer.Unclosed() }

func (q *quotes) feed(text []byte) {
	if len(q.held) > 0 {
		text = slices.Concat(q.held, text)
	}
	for len(text) >= sqltoken.Lookahead || bytes.HasSuffix(text, []byte("\n")) {
		kind, n := q.lexer.Next(text)
		q.unsure = q.unsure || q.lexer.Ambiguous() || dependsOnServer(kind, text[:n])
		text = text[n:]
	}
	q.held = append(q.held[:0], text...)
}

// dependsOnServer reports whether a token may be a version comment, one of MySQL's dollar quotes, or the bracket that
// quotes a name in MariaDB's MSSQL mode.
func dependsOnServer(kind sqltoken.Kind, token []byte) bool {
	switch kind {
	case sqltoken.BlockComment:
		return bytes.ContainsRune(token, '!')
	case sqltoken.Word, sqltoken.Symbol:
		return bytes.ContainsAny(token, "$[")
	default:
		return false
	}
}
