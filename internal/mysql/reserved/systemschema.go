package reserved

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// The code in systemschema*.go names the schemas that hold no user data: the server's and the operator's.
//
// The package is pure.

// Schemas is a list of schema names in lower case.
type Schemas []string

// ServerSchemas returns the schemas that MySQL and MariaDB create themselves.
func ServerSchemas() Schemas {
	return Schemas{"mysql", "sys", "performance_schema", "information_schema"}
}

// OperatorSchemas returns the schemas that the operator creates in a Cluster. On any other server, they may hold user data.
func OperatorSchemas() Schemas { return Schemas{flavor.HeartbeatDatabase, flavor.LocalDatabase} }

// AllSchemas returns the server's schemas and the operator's.
func AllSchemas() Schemas { return slices.Concat(ServerSchemas(), OperatorSchemas()) }

// LostAndFound is the schema that a server lists for the directory lost+found in its data directory.
const LostAndFound = "#mysql50#lost+found"

// Reserved reports whether users may not give a schema this name. It ignores case, as a server with
// lower_case_table_names does.
func Reserved(name string) bool { return AllSchemas().Contains(strings.ToLower(name)) }

// Contains reports whether the set has exactly this name. On a case-sensitive server, SYS is a user's schema.
func (s Schemas) Contains(name string) bool { return slices.Contains(s, name) }

// With returns a copy of the set with one more name.
func (s Schemas) With(name string) Schemas { return slices.Concat(s, Schemas{name}) }

// SQL returns the set as the operand of IN, with its parentheses. The names are binary, because MariaDB's
// information_schema ignores case and accents.
func (s Schemas) SQL() string {
	literals := make([]string, len(s))
	for i, name := range s {
		literals[i] = "CAST(" + flavor.Quote(name) + " AS BINARY)"
	}
	return "(" + strings.Join(literals, ", ") + ")"
}
