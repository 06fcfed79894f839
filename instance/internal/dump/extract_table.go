package dump

import (
	"cmp"
	"errors"
	"regexp"
	"strings"

	"cnmsql.co/operator/instance/flavor"
)

// Table is a table of an Extract. What ties it to other objects is apart from its definition, so that it can be loaded
// in another database without an effect on any other table.
type Table struct {
	Name Name
	// Unsupported is why SQL cannot copy the table exactly, as a predicate; empty if it can.
	Unsupported string
	// Bytes is the server's estimate.
	Bytes int64
	// Triggers are in the order in which they fire.
	Triggers    []Trigger
	ForeignKeys []ForeignKey
	// Checks are the names of the CHECK constraints.
	Checks []string
	// Sequences are the columns whose default is the next value of a sequence.
	Sequences []SequenceDefault

	source *table
	// body is the definition after the name, without ForeignKeys and Sequences.
	body string
}

// ForeignKey is a foreign key constraint.
type ForeignKey struct {
	Name string
	// Columns and ParentColumns are quoted.
	Columns       []string
	Parent        Name
	ParentColumns []string
	// Actions are the ON DELETE and ON UPDATE clauses, each after a space.
	Actions string
}

// Clause returns the clause of ALTER TABLE that adds the foreign key.
func (k ForeignKey) Clause() string {
	return "ADD CONSTRAINT " + flavor.Identifier(k.Name) + " FOREIGN KEY (" + strings.Join(k.Columns, ", ") + ") REFERENCES " +
		k.Parent.String() + " (" + strings.Join(k.ParentColumns, ", ") + ")" + k.Actions
}

// SequenceDefault is a column with DEFAULT NEXTVAL(sequence).
type SequenceDefault struct {
	Column   string
	Sequence Name
}

// SHOW CREATE TABLE begins a line with each column and constraint, and escapes the line breaks in strings.
const (
	nameList      = `\((` + quotedName + `(?:, ?` + quotedName + `)*)\)`
	qualifiedName = `(?:(` + quotedName + `)\.)?(` + quotedName + `)`
	constraint    = `,\n  CONSTRAINT (` + quotedName + `) `
)

var (
	oneName       = regexp.MustCompile(quotedName)
	createHead    = regexp.MustCompile(`^CREATE (?:TABLE|SEQUENCE) ` + quotedName)
	checkName     = regexp.MustCompile(constraint + `CHECK `)
	anyForeignKey = regexp.MustCompile(constraint + `FOREIGN KEY `)
	foreignKey    = regexp.MustCompile(constraint + `FOREIGN KEY ` + nameList + ` REFERENCES ` + qualifiedName + ` ` + nameList +
		`((?: ON (?:DELETE|UPDATE) (?:RESTRICT|CASCADE|SET NULL|SET DEFAULT|NO ACTION))*)`)
	nextValue = regexp.MustCompile(`(\n  (` + quotedName + `) [^'\n]*?) DEFAULT nextval\(` + qualifiedName + `\)`)
)

func unquote(name string) string {
	if name == "" {
		return ""
	}
	return strings.ReplaceAll(name[1:len(name)-1], "``", "`")
}

func newTable(source *table) (*Table, error) {
	t := &Table{Name: source.Name, Bytes: source.bytes, source: source}
	switch {
	case source.kind == kindSequence:
	case source.kind != kindTable:
		t.Unsupported = "is system-versioned"
	case !source.transactional():
		t.Unsupported = "has the engine " + source.engine
	}
	head := createHead.FindString(source.create)
	t.body = source.create[len(head):]
	qualified := func(schema, name string) Name { return Name{cmp.Or(unquote(schema), t.Name.Schema), unquote(name)} }
	for _, m := range foreignKey.FindAllStringSubmatch(t.body, -1) {
		t.ForeignKeys = append(t.ForeignKeys, ForeignKey{
			Name: unquote(m[1]), Columns: oneName.FindAllString(m[2], -1),
			Parent: qualified(m[3], m[4]), ParentColumns: oneName.FindAllString(m[5], -1), Actions: m[6],
		})
	}
	for _, m := range nextValue.FindAllStringSubmatch(t.body, -1) {
		t.Sequences = append(t.Sequences, SequenceDefault{Column: unquote(m[2]), Sequence: qualified(m[3], m[4])})
	}
	for _, m := range checkName.FindAllStringSubmatch(t.body, -1) {
		t.Checks = append(t.Checks, unquote(m[1]))
	}
	t.body = nextValue.ReplaceAllString(foreignKey.ReplaceAllString(t.body, ""), "$1")
	if head == "" || anyForeignKey.MatchString(t.body) {
		return nil, errors.New("its definition has an unknown form")
	}
	return t, nil
}

// create returns the statement that creates the table under a name. checks has new names for CHECK constraints.
func (t *Table) create(name Name, checks map[string]string) string {
	if t.source.kind == kindSequence {
		return "CREATE SEQUENCE " + name.String() + t.body
	}
	return "CREATE TABLE " + name.String() + checkName.ReplaceAllStringFunc(t.body, func(clause string) string {
		old := unquote(oneName.FindString(clause))
		return ",\n  CONSTRAINT " + flavor.Identifier(cmp.Or(checks[old], old)) + " CHECK "
	})
}
