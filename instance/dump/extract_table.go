package dump

import (
	"cmp"
	"errors"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Table is a table of an Extract. What ties it to other objects is apart from its definition, so that it can be loaded
// in another database without an effect on any other table.
type Table struct {
	Name schema.Name
	// Unsupported is why SQL cannot copy the table exactly, as a predicate; empty if it can.
	Unsupported string
	// Doubt is why the copy may not be exact, in the same form.
	Doubt string
	// Bytes is the server's estimate.
	Bytes int64
	// Triggers are in the order in which they fire.
	Triggers    []Trigger
	ForeignKeys []ForeignKey
	// Checks are the names of the CHECK constraints.
	Checks []string
	// Sequences are the columns whose default uses a sequence.
	Sequences []SequenceDefault

	source *schema.Table
	// body is the definition after the name, without ForeignKeys and Sequences.
	body string
}

// ForeignKey is a foreign key constraint.
type ForeignKey struct {
	Name string
	// Columns and ParentColumns are quoted.
	Columns       []string
	Parent        schema.Name
	ParentColumns []string
	// Actions are the ON DELETE and ON UPDATE clauses, each after a space.
	Actions string
}

// Clause returns the clause of ALTER TABLE that adds the foreign key.
func (k ForeignKey) Clause() string {
	return "ADD CONSTRAINT " + flavor.Identifier(k.Name) + " FOREIGN KEY (" + strings.Join(k.Columns, ", ") + ") REFERENCES " +
		k.Parent.String() + " (" + strings.Join(k.ParentColumns, ", ") + ")" + k.Actions
}

// SequenceDefault is a column whose default uses sequences, such as DEFAULT NEXTVAL(s).
type SequenceDefault struct {
	Column string
	// schema is that of the table.
	schema, expression string
}

// Expression returns the default with a new name for each sequence.
func (d SequenceDefault) Expression(rename func(schema.Name) schema.Name) string {
	return sequenceCall.Replace(d.expression, func(m []string) string {
		return m[1] + rename(schema.Name{Schema: cmp.Or(schema.Unquote(m[2]), d.schema), Name: schema.Unquote(m[3])}).String()
	})
}

// SHOW CREATE TABLE begins a line with each column and constraint.
const (
	nameList      = `\((` + sqltoken.AnyName + `(?:, ?` + sqltoken.AnyName + `)*)\)`
	qualifiedName = `(?:(` + sqltoken.AnyName + `)\.)?(` + sqltoken.AnyName + `)`
	constraint    = `,\n  CONSTRAINT (` + sqltoken.AnyName + `) `
)

var (
	createHead    = sqltoken.MustCompile(`^CREATE (?:TABLE|SEQUENCE) ` + sqltoken.AnyName)
	checkName     = sqltoken.MustCompile(constraint + `CHECK `)
	anyForeignKey = sqltoken.MustCompile(constraint + `FOREIGN KEY `)
	foreignKey    = sqltoken.MustCompile(constraint + `FOREIGN KEY ` + nameList + ` REFERENCES ` + qualifiedName + ` ` + nameList +
		`((?: ON (?:DELETE|UPDATE) (?:RESTRICT|CASCADE|SET NULL|SET DEFAULT|NO ACTION))*)`)
	sequenceCall = sqltoken.MustCompile(`\b((?:nextval|lastval|setval)\()` + qualifiedName)
)

var errUnknownForm = errors.New("its definition has an unknown form")

func newTable(source *schema.Table) (*Table, error) {
	t := &Table{Name: source.Name, Unsupported: source.Inexact, Doubt: source.Doubt, Bytes: source.Bytes, source: source}
	switch {
	case source.Kind == schema.KindSequence:
	case source.Kind != schema.KindTable:
		t.Unsupported = "is system-versioned"
	case !source.Transactional():
		t.Unsupported = "has the engine " + source.Engine
	}
	head := createHead.Find(source.Exact)
	if head == nil {
		return nil, errUnknownForm
	}
	t.body = source.Exact[len(head[0]):]
	qualified := func(database, name string) schema.Name {
		return schema.Name{Schema: cmp.Or(schema.Unquote(database), t.Name.Schema), Name: schema.Unquote(name)}
	}
	for _, m := range foreignKey.FindAll(t.body) {
		t.ForeignKeys = append(t.ForeignKeys, ForeignKey{
			Name: schema.Unquote(m[1]), Columns: schema.ListItems(schema.OneName, m[2]),
			Parent: qualified(m[3], m[4]), ParentColumns: schema.ListItems(schema.OneName, m[5]), Actions: m[6],
		})
	}
	for _, m := range checkName.FindAll(t.body) {
		t.Checks = append(t.Checks, schema.Unquote(m[1]))
	}
	t.body = foreignKey.Replace(t.body, func([]string) string { return "" })
	t.body = schema.AnyDefault.Replace(t.body, func(m []string) string {
		value := schema.UpTo(m[3], " ,")
		if !sequenceCall.Matches(value) {
			return m[0]
		}
		t.Sequences = append(t.Sequences, SequenceDefault{Column: schema.Unquote(m[2]), schema: t.Name.Schema, expression: value})
		return m[1] + m[3][len(value):]
	})
	if anyForeignKey.Matches(t.body) {
		return nil, errUnknownForm
	}
	return t, nil
}

// create returns the statement that creates the table under a name. checks has new names for CHECK constraints.
func (t *Table) create(name schema.Name, checks map[string]string) string {
	if t.source.Kind == schema.KindSequence {
		return "CREATE SEQUENCE " + name.String() + t.body
	}
	return "CREATE TABLE " + name.String() + checkName.Replace(t.body, func(m []string) string {
		old := schema.Unquote(m[1])
		return ",\n  CONSTRAINT " + flavor.Identifier(cmp.Or(checks[old], old)) + " CHECK "
	})
}

var checkLine = sqltoken.MustCompile(`(?m)^  (CONSTRAINT (` + sqltoken.AnyName + `) CHECK .*?),?$`)

// RenameChecks returns the statement that gives CHECK constraints of a copy their own names again. present has their
// names by those. It rebuilds the table, so it runs with the settings of the load.
func (t *Table) RenameChecks(on schema.Name, present map[string]string) schema.Definition {
	var clauses []string
	for _, m := range checkLine.FindAll(t.body) {
		if name, renamed := present[schema.Unquote(m[2])]; renamed {
			clauses = append(clauses, "DROP CHECK "+flavor.Identifier(name), "ADD "+m[1])
		}
	}
	return schema.Definition{
		Text: []byte("ALTER TABLE " + on.String() + " " + strings.Join(clauses, ", ")), Client: "utf8mb4", Collation: "utf8mb4_0900_ai_ci",
		TimeZone: cmp.Or(t.source.Settings.Zone, schema.UTC), SQLMode: strings.TrimSuffix(schema.Unquote(session.LoadMode)+","+t.source.Settings.Modes, ","),
	}
}
