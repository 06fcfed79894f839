package dump

import (
	"cmp"
	"errors"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/internal/sqltoken"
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

// SHOW CREATE TABLE begins a line with each column and constraint.
const (
	nameList      = `\((` + sqltoken.AnyName + `(?:, ?` + sqltoken.AnyName + `)*)\)`
	qualifiedName = `(?:(` + sqltoken.AnyName + `)\.)?(` + sqltoken.AnyName + `)`
	constraint    = `,\n  CONSTRAINT (` + sqltoken.AnyName + `) `
)

var (
	oneName       = sqltoken.MustCompile(sqltoken.AnyName)
	createHead    = sqltoken.MustCompile(`^CREATE (?:TABLE|SEQUENCE) ` + sqltoken.AnyName)
	checkName     = sqltoken.MustCompile(constraint + `CHECK `)
	anyForeignKey = sqltoken.MustCompile(constraint + `FOREIGN KEY `)
	foreignKey    = sqltoken.MustCompile(constraint + `FOREIGN KEY ` + nameList + ` REFERENCES ` + qualifiedName + ` ` + nameList +
		`((?: ON (?:DELETE|UPDATE) (?:RESTRICT|CASCADE|SET NULL|SET DEFAULT|NO ACTION))*)`)
	nextValue = sqltoken.MustCompile(`(\n  (` + sqltoken.AnyName + `) .*?) DEFAULT nextval\(` + qualifiedName + `\)`)
)

var errUnknownForm = errors.New("its definition has an unknown form")

func unquote(name string) string { return sqltoken.Mode{}.First(name).Value() }

func newTable(source *table) (*Table, error) {
	t := &Table{Name: source.Name, Bytes: source.bytes, source: source}
	switch {
	case source.kind == kindSequence:
	case source.kind != kindTable:
		t.Unsupported = "is system-versioned"
	case !source.transactional():
		t.Unsupported = "has the engine " + source.engine
	}
	head := createHead.Find(source.create)
	if head == nil {
		return nil, errUnknownForm
	}
	t.body = source.create[len(head[0]):]
	qualified := func(schema, name string) Name { return Name{cmp.Or(unquote(schema), t.Name.Schema), unquote(name)} }
	for _, m := range foreignKey.FindAll(t.body) {
		t.ForeignKeys = append(t.ForeignKeys, ForeignKey{
			Name: unquote(m[1]), Columns: listItems(oneName, m[2]),
			Parent: qualified(m[3], m[4]), ParentColumns: listItems(oneName, m[5]), Actions: m[6],
		})
	}
	for _, m := range nextValue.FindAll(t.body) {
		t.Sequences = append(t.Sequences, SequenceDefault{Column: unquote(m[2]), Sequence: qualified(m[3], m[4])})
	}
	for _, m := range checkName.FindAll(t.body) {
		t.Checks = append(t.Checks, unquote(m[1]))
	}
	t.body = foreignKey.Replace(t.body, func([]string) string { return "" })
	t.body = nextValue.Replace(t.body, func(m []string) string { return m[1] })
	if anyForeignKey.Matches(t.body) {
		return nil, errUnknownForm
	}
	return t, nil
}

// create returns the statement that creates the table under a name. checks has new names for CHECK constraints.
func (t *Table) create(name Name, checks map[string]string) string {
	if t.source.kind == kindSequence {
		return "CREATE SEQUENCE " + name.String() + t.body
	}
	return "CREATE TABLE " + name.String() + checkName.Replace(t.body, func(m []string) string {
		old := unquote(m[1])
		return ",\n  CONSTRAINT " + flavor.Identifier(cmp.Or(checks[old], old)) + " CHECK "
	})
}
