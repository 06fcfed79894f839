package plan

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// Schema is a schema as it was read. The zero value is one that does not exist.
type Schema struct{ Name, CharacterSet, Collation string }

// WantSchema validates a declaration and returns it in the server's own spelling. The error is a Refusal.
func (s Server) WantSchema(d protocol.DeclaredSchema) (protocol.DeclaredSchema, error) {
	if err := grants.CheckSchema(d.Name); err != nil {
		return d, invalid("name: %.100q %v", d.Name, err)
	}
	if err := grants.CheckCharacterSet(d.CharacterSet); err != nil {
		return d, invalid("characterSet: %.100q %v", d.CharacterSet, err)
	}
	if err := grants.CheckCharacterSet(d.Collation); err != nil {
		return d, invalid("collation: %.100q %v", d.Collation, err)
	}
	d.Name, d.CharacterSet, d.Collation = s.fold(d.Name), canonical(d.CharacterSet), canonical(d.Collation)
	return d, nil
}

// canonical resolves the alias utf8 in the name of a character set or a collation.
func canonical(name string) string {
	name = strings.ToLower(name)
	if name == "utf8" || strings.HasPrefix(name, "utf8_") {
		return "utf8mb3" + name[len("utf8"):]
	}
	return name
}

// NextForSchema returns the step for a schema, or none if it matches. want is from WantSchema.
func NextForSchema(want protocol.DeclaredSchema, have Schema) []Step {
	characterSet, collation := canonical(have.CharacterSet), canonical(have.Collation)
	// Some collations, such as uca1400_ai_ci, may be named without their character set.
	sameCollation := want.Collation == "" || want.Collation == collation || characterSet+"_"+want.Collation == collation
	switch exists := have != (Schema{}); {
	case want.Absent && exists:
		return []Step{{Change: "dropped the schema", SQL: []string{grantsql.DropSchema(want.Name)}, Long: true}}
	case want.Absent:
		return nil
	case !exists:
		return step("created the schema", grantsql.CreateSchema(want.Name, want.CharacterSet, want.Collation))
	case want.CharacterSet != "" && want.CharacterSet != characterSet || !sameCollation:
		return step("set the character set and the collation", grantsql.AlterSchema(want.Name, want.CharacterSet, want.Collation))
	}
	return nil
}
