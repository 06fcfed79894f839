package dumpfilter

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/sqlscript"
)

// headTokens is enough to reach the name in every statement that target knows.
const headTokens = 20

// headOf returns the first tokens of a statement, without the OR REPLACE of a CREATE.
func headOf(statement sqlscript.Statement) []sqlscript.Token {
	head := statement.Tokens(headTokens)
	if len(head) > 3 && head[0].Is("CREATE") && head[1].Is("OR") {
		return slices.Delete(head, 1, 3)
	}
	return head
}

// target returns what a statement writes to, for the kinds of statement that dumps use. The table is empty for CREATE
// and DROP DATABASE. head has at least two tokens.
func target(head []sqlscript.Token, database string) (schema, table string, found bool) {
	var name []sqlscript.Token
	switch {
	case isAny(head[0], "INSERT", "REPLACE"):
		name = after(head[1:], "LOW_PRIORITY", "DELAYED", "HIGH_PRIORITY", "IGNORE", "INTO")
	case isAny(head[0], "CREATE", "DROP", "ALTER", "LOCK") && isAny(head[1], "TABLE", "TABLES"):
		name = after(head[2:], "IF", "NOT", "EXISTS")
	case isAny(head[0], "CREATE", "DROP") && isAny(head[1], "VIEW", "ALGORITHM"): // MariaDB's mysql.user is a view
		if view := slices.IndexFunc(head, func(t sqlscript.Token) bool { return t.Is("VIEW") }); view >= 0 {
			name = after(head[view+1:], "IF", "NOT", "EXISTS")
		}
	case isAny(head[0], "CREATE", "DROP") && isAny(head[1], "DATABASE", "SCHEMA"):
		if name = after(head[2:], "IF", "NOT", "EXISTS"); len(name) > 0 {
			return name[0].Text, "", true
		}
	}
	switch {
	case len(name) == 0:
		return "", "", false
	case len(name) >= 3 && name[1].Is("."):
		return name[0].Text, name[2].Text, true
	}
	return database, name[0].Text, true
}

// after drops leading keywords.
func after(tokens []sqlscript.Token, keywords ...string) []sqlscript.Token {
	for len(tokens) > 0 && isAny(tokens[0], keywords...) {
		tokens = tokens[1:]
	}
	return tokens
}

func isAny(t sqlscript.Token, keywords ...string) bool { return slices.ContainsFunc(keywords, t.Is) }
