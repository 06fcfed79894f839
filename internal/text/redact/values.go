package redact

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Values returns a statement without its comments, and with ? for each string and number. It cuts the statement at a
// string with a backslash before a quote, because the end of that string depends on the session's sql_mode.
func Values(statement string) string {
	var b strings.Builder
	for t := range (sqltoken.Mode{DollarQuotes: true}).Tokens(statement) {
		isString := t.Kind == sqltoken.String || t.Kind == sqltoken.DollarQuoted
		isNumber := t.Kind == sqltoken.Word && '0' <= t.Text[0] && t.Text[0] <= '9'
		switch {
		case isString && strings.Contains(t.Text, `\`+t.Text[:1]):
			return b.String() + "?…"
		case isString, isNumber:
			b.WriteByte('?')
		case t.Kind.IsComment():
			b.WriteByte(' ')
		default:
			b.WriteString(t.Text)
		}
	}
	return b.String()
}
