package search

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/termtext"
)

// maxShown is how much of a statement a match holds, in bytes.
const maxShown = 1024

// anyTable stands for all tables of a database, in a filter and in DROP DATABASE.
const anyTable = "*"

// noTable stands for another part of a database, such as a routine. Only a filter for the whole database matches it.
const noTable = ""

type table struct{ database, name string }

func (t table) String() string {
	if t.database == "" {
		return t.name
	}
	return t.database + "." + t.name
}

// filter is what one statement must satisfy. The zero value accepts all.
type filter struct {
	table table
	text  string
}

func newFilter(q protocol.FindQuery) filter {
	f := filter{text: normalize(q.Match), table: table{name: strings.ReplaceAll(q.Table, "`", "")}}
	if database, name, qualified := strings.Cut(f.table.name, "."); qualified {
		f.table = table{database, name}
	}
	return f
}

func (f filter) hasTable(tables ...table) bool {
	return f.table == table{} || slices.ContainsFunc(tables, func(t table) bool {
		return (f.table.database == "" || strings.EqualFold(f.table.database, t.database)) &&
			(f.table.name == anyTable || t.name == anyTable || strings.EqualFold(f.table.name, t.name))
	})
}

func (f filter) hasText(statement string) bool {
	return f.text == "" || strings.Contains(normalize(statement), f.text)
}

// normalize drops backticks because the server adds them when it rewrites DROP TABLE for the log.
func normalize(text string) string {
	return strings.Join(strings.Fields(strings.ToLower(strings.ReplaceAll(text, "`", ""))), " ")
}

// printable is the beginning of a text on one line, without anything that a terminal would interpret.
func printable(text string) string {
	if len(text) > maxShown {
		text = strings.ToValidUTF8(text[:maxShown], "?") + "..."
	}
	return termtext.Escape(strings.Join(strings.Fields(text), " "))
}
