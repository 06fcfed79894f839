package dump

import (
	"bytes"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// scriptHeader begins each script, so that each can run in a session of its own.
const scriptHeader = flavor.ResetNames + ";\n" +
	"SET SESSION time_zone = '+00:00', foreign_key_checks = 0, sql_mode = " + session.LoadMode + ";\n" +
	"/*M!100201 SET SESSION check_constraint_checks = 0 */;\n" +
	"/*M!110201 SET SESSION character_set_collations = '' */;\n"

// script is SQL for the mysql client.
type script struct{ bytes.Buffer }

func newScript() *script {
	s := &script{}
	s.WriteString(scriptHeader)
	return s
}

func (s *script) add(statements ...string) {
	for _, statement := range statements {
		s.WriteString(statement + ";\n")
	}
}

// addCompound adds a statement that may have semicolons, or end in a comment.
func (s *script) addCompound(statement []byte) {
	delimiter := ";;"
	for bytes.Contains(statement, []byte(delimiter)) {
		delimiter += ";"
	}
	s.WriteString("DELIMITER " + delimiter + "\n" + string(statement) + "\n" + delimiter + "\nDELIMITER ;\n")
}

// schemaScript creates the databases, sequences and tables.
func (c Contents) schemaScript() []byte {
	s := newScript()
	for _, d := range c.Databases {
		s.add("\n"+string(d.Create), "ALTER DATABASE "+flavor.Identifier(d.Name)+" COLLATE "+flavor.Identifier(d.Collation))
	}
	var tablespaces []string
	for _, t := range c.Tables {
		s.add("\nUSE " + flavor.Identifier(t.Database))
		if name := t.tablespace(); name != "" && !slices.Contains(tablespaces, name) {
			tablespaces = append(tablespaces, name)
			s.add("CREATE TABLESPACE " + name)
		}
		s.add(string(t.Create))
		s.add(t.Complete...)
	}
	return s.Bytes()
}

// tablespace is the quoted name of the general tablespace that holds the table, if any.
func (t StoredTable) tablespace() string {
	if m := schema.TablespaceOption.Find(string(t.Create)); m != nil && !strings.HasPrefix(m[1], "`innodb_") {
		return m[1]
	}
	return ""
}

// objectScript creates the stored programs and views. It runs after the rows, which triggers must not see.
func (c Contents) objectScript() []byte {
	s := newScript()
	for _, o := range c.Objects {
		before, after := c.session(o)
		s.WriteByte('\n')
		s.add(before...)
		s.addCompound(o.Create)
		s.add(after...)
	}
	for _, d := range c.Databases {
		if d.readOnly() {
			s.add("ALTER DATABASE " + flavor.Identifier(d.Name) + " READ ONLY = 1")
		}
	}
	return s.Bytes()
}

func (d StoredDatabase) readOnly() bool { return strings.HasSuffix(string(d.Create), readOnlyOption) }

// inCreationOrder moves the views to the end, each after those whose names it has.
func inCreationOrder(objects []StoredObject) []StoredObject {
	var ordered, views []StoredObject
	var names [][]byte
	for _, o := range objects {
		if o.is(schema.KindView) {
			views, names = append(views, o), append(names, []byte(schema.Name{Schema: o.Database, Name: o.Name}.String()))
		} else {
			ordered = append(ordered, o)
		}
	}
	visited := make([]bool, len(views))
	var visit func(i int)
	visit = func(i int) {
		if visited[i] {
			return
		}
		visited[i] = true
		for j := range views {
			if !visited[j] && bytes.Contains(views[i].Create, names[j]) {
				visit(j)
			}
		}
		ordered = append(ordered, views[i])
	}
	for i := range views {
		visit(i)
	}
	return ordered
}
