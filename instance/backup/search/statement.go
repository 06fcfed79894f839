package search

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Redefinition is what a DDL statement may do to tables. The zero value affects none.
type Redefinition struct {
	tables []table
	// DropsForeignKey is true if it may drop a foreign key from a table that stays.
	DropsForeignKey bool
}

// RedefinitionOf reads a logged DDL statement that ran in a default database.
func RedefinitionOf(statement, database string) (r Redefinition) {
	p := headParser{sqltoken.Mode{ANSIQuotes: true, MariaDBComments: true}.Reader(statement), database}
	if p.TakeAny("SET") { // MariaDB's SET STATEMENT ... FOR
		p.SkipPast("FOR")
	}
	if p.TakeAny("ANALYZE", "OPTIMIZE") {
		return r
	}
	alters := p.Is("ALTER")
	r.tables = slices.DeleteFunc(p.tables(), func(t table) bool { return t.name == noTable })
	for alters && !p.Done() {
		switch {
		case p.TakeAny("DROP"):
			r.DropsForeignKey = r.DropsForeignKey || p.TakeAny("FOREIGN", "CONSTRAINT")
		case p.TakeAny("TABLE"): // A partition is exchanged with it, or converted to or from it.
			r.tables = append(r.tables, p.names()...)
		default:
			p.Advance()
		}
	}
	return r
}

// Affects reports whether the statement may have changed a table's definition, or its rows. It ignores case.
func (r Redefinition) Affects(database, name string) bool {
	isForeign := func(c rune) bool { return c > unicode.MaxASCII }
	// A client with another character set spells such a name with other bytes.
	otherSpelling := func(t table) bool {
		return !utf8.ValidString(t.String()) && strings.ContainsFunc(database+name, isForeign)
	}
	return filter{table: table{database, name}}.hasTable(r.tables...) || slices.ContainsFunc(r.tables, otherSpelling)
}

// tablesOf names the tables that a logged statement changes. It reads only the statement's head and is no SQL parser:
// of a multi-table UPDATE or DELETE it finds the first table. Row events, which admission requires, name theirs exactly.
func tablesOf(statement, database string) []table {
	// In the head of a statement, double quotes can only enclose a name.
	return headParser{sqltoken.Mode{ANSIQuotes: true, MariaDBComments: true}.Reader(statement), database}.tables()
}

func (p headParser) tables() []table {
	switch {
	case p.TakeAny("INSERT", "REPLACE", "UPDATE", "DELETE"):
		p.Skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM")
		return p.names()
	case p.TakeAny("TRUNCATE"):
		p.TakeAny("TABLE")
		return p.names()
	case p.TakeAny("DROP"):
		if p.TakeAny("DATABASE", "SCHEMA") {
			p.Skip("IF", "EXISTS")
			return []table{{p.Value(), anyTable}}
		}
		return p.object()
	case p.TakeAny("CREATE", "ALTER", "RENAME", "OPTIMIZE", "ANALYZE", "REPAIR"):
		return p.object()
	}
	return nil
}

// headParser reads the head of a statement that ran in a default database.
type headParser struct {
	*sqltoken.Reader
	database string
}

// object passes over options such as TEMPORARY and DEFINER to the kind of object.
func (p headParser) object() []table {
	for ; !p.Done(); p.Advance() {
		switch {
		case p.TakeAny("TABLE", "TABLES", "VIEW", "SEQUENCE"):
			p.Skip("IF", "NOT", "EXISTS")
			return p.names()
		case p.TakeAny("INDEX"):
			p.SkipPast("ON")
			return p.names()
		case p.TakeAny("TRIGGER"):
			database := p.databaseOfObject()
			if p.SkipPast("ON"); p.Done() {
				return []table{{database, noTable}} // DROP TRIGGER names no table
			}
			p.database = database
			return p.names()
		case p.TakeAny("PROCEDURE", "FUNCTION", "EVENT", "PACKAGE", "LIBRARY"):
			return []table{{p.databaseOfObject(), noTable}}
		case p.TakeAny("DATABASE", "SCHEMA"):
			p.Skip("IF", "NOT", "EXISTS")
			if p.TakeAny("DEFAULT", "CHARACTER", "CHARSET", "COLLATE") { // ALTER DATABASE needs no name
				return []table{{p.database, noTable}}
			}
			return []table{{p.Value(), noTable}}
		case p.TakeAny("(", "USER", "ROLE", "TABLESPACE"):
			return nil
		}
	}
	return nil
}

// databaseOfObject reads the name of a stored program, and returns its database.
func (p headParser) databaseOfObject() string {
	p.Skip("BODY", "IF", "NOT", "EXISTS")
	if names := p.names(); len(names) > 0 {
		return names[0].database
	}
	return p.database
}

// names reads "a, db.b" or "a TO b, c TO d".
func (p headParser) names() (tables []table) {
	for p.Value() != "" {
		t := table{p.database, p.Value()}
		if p.Advance(); p.TakeAny(".") {
			t = table{t.name, p.Value()}
			p.Advance()
		}
		if tables = append(tables, t); !p.TakeAny(",", "TO") {
			break
		}
	}
	return tables
}
