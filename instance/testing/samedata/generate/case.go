// Package generate draws schemas, rows, accounts and server settings from a seed, and shrinks a case that fails.
//
// It does not model what a server accepts. A statement that the source rejects is not part of the case, so the same
// generator serves every series.
package generate

import (
	"fmt"
	"slices"
	"strings"
)

// The application's account, at localhost.
const (
	User     = "app"
	Password = "app-secret"
)

// Case is the content of a source server, and what its application does.
type Case struct {
	Seed     uint64
	Settings Settings
	// Replace means that a Restore finds the tables in place.
	Replace    bool
	Statements []Statement
}

// Settings are the source's defaults.
type Settings struct{ TimeZone, SQLMode, Collation string }

// Plain are the settings to which a case shrinks.
var Plain = Settings{TimeZone: "+00:00", SQLMode: "STRICT_TRANS_TABLES", Collation: "utf8mb4_general_ci"}

// Set returns the statement that applies the settings in a scope: GLOBAL or SESSION.
func (s Settings) Set(scope string) string {
	return fmt.Sprintf("SET %s time_zone = '%s', sql_mode = '%s', collation_server = '%s'", scope, s.TimeZone, s.SQLMode, s.Collation)
}

// Kind is the purpose of a statement.
type Kind int

// The kinds.
const (
	// Data creates a definition or rows.
	Data Kind = iota
	// Access creates an account or a grant, which only a seed copies.
	Access
	// Probe is run by the application on both sides, after the copy.
	Probe
)

// Statement is SQL with parts that can be left out.
type Statement struct {
	Kind Kind
	// Session has assignments to session variables that apply only to this statement. It may be empty.
	Session string
	// Text is the statement up to its optional parts.
	Text string

	parts []part
	tail  string
	// unit numbers statements that belong together, such as a table and its rows. Unit 0 is never left out.
	unit int
}

// part is an item of a list. The parts with the same number, such as a column and its values, are left out together.
type part struct {
	number int
	text   string
}

// SQL returns the whole statement.
func (s Statement) SQL() string {
	var sql strings.Builder
	sql.WriteString(s.Text)
	for _, p := range s.parts {
		sql.WriteString(", " + p.text)
	}
	return sql.String() + s.tail
}

// Session returns the statements that prepare a session of the application.
func (c Case) Session() []string {
	return []string{"SET NAMES utf8mb4 COLLATE utf8mb4_general_ci", c.Settings.Set("SESSION") + ", foreign_key_checks = 1, timestamp = 1700000000.5"}
}

// SQL returns the statements of one kind.
func (c Case) SQL(kind Kind) (statements []string) {
	for _, s := range c.Statements {
		if s.Kind == kind {
			statements = append(statements, s.SQL())
		}
	}
	return statements
}

// String lists the statements that reproduce the case.
func (c Case) String() string {
	lines := append([]string{c.Settings.Set("GLOBAL")}, c.Session()...)
	for _, s := range c.Statements {
		switch {
		case s.Kind == Probe:
		case s.Session == "":
			lines = append(lines, s.SQL())
		default:
			lines = append(append(lines, "SET "+s.Session, s.SQL()), c.Session()...)
		}
	}
	text := strings.Join(lines, ";\n") + fmt.Sprintf(";\n-- After the copy (replace: %t), as %s:\n", c.Replace, User)
	return text + strings.Join(append(c.SQL(Probe), ""), ";\n")
}

// WithoutChecks returns the case as MySQL 5.7 reads it, which ignores CHECK constraints.
func (c Case) WithoutChecks() Case {
	c.Statements = slices.Clone(c.Statements)
	for i, s := range c.Statements {
		c.Statements[i].parts = slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return strings.Contains(p.text, "CHECK (") })
	}
	return c
}
