package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Definitions is what some databases of a live server hold besides columns and rows.
type Definitions struct {
	// Tables have only Name, Triggers, ForeignKeys and Sequences, and cannot be loaded.
	Tables map[schema.Name]*Table
	// Programs are in an order in which they can be created.
	Programs []Program
	// InvalidViews use a table, column or function that does not exist, so they cannot be created.
	InvalidViews []schema.Name
}

// Dialect returns the dialect of the server.
func (w *Writer) Dialect() *flavor.Dialect {
	if strings.Contains(w.session.Version, "MariaDB") {
		return flavor.Server{Flavor: flavor.MariaDB}.Dialect()
	}
	return flavor.Default()
}

// Definitions reads those of some databases, without the tables for which skip is true.
func (w *Writer) Definitions(ctx context.Context, databases []string, skip func(schema.Name) bool) (*Definitions, error) {
	all, dialect := &Definitions{Tables: map[schema.Name]*Table{}}, session.DialectOf(w.Dialect())
	for _, database := range databases {
		rows, err := w.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE <> 'VIEW' AND TABLE_SCHEMA = "+
			flavor.Quote(database))
		if err != nil {
			return nil, fmt.Errorf("listing the tables of %s: %w", flavor.Identifier(database), err)
		}
		for _, r := range rows {
			name := schema.Name{Schema: r[0], Name: r[1]}
			if name.Schema != database || skip(name) {
				continue
			}
			if all.Tables[name], err = w.readTies(ctx, name); err != nil {
				return nil, fmt.Errorf("reading the definition of %s: %w", name, err)
			}
		}
	}
	if err := readTriggers(ctx, w.session, dialect, all.Tables); err != nil {
		return nil, err
	}
	programs, err := readPrograms(ctx, w.session, dialect, databases)
	if err != nil {
		return nil, err
	}
	return all, w.addInOrder(ctx, all, programs)
}

// readTies returns a table with its foreign keys and the defaults that use sequences.
func (w *Writer) readTies(ctx context.Context, name schema.Name) (*Table, error) {
	shown, err := w.session.Row(ctx, "SHOW CREATE TABLE "+name.String())
	if err != nil {
		return nil, err
	}
	t, err := newTable(&schema.Table{Name: name, Exact: shown[1]})
	if err != nil {
		return nil, err
	}
	return &Table{Name: name, ForeignKeys: t.ForeignKeys, Sequences: t.Sequences}, nil
}

// addInOrder adds the routines, then each view after those that it uses, then the events.
func (w *Writer) addInOrder(ctx context.Context, all *Definitions, programs []Program) error {
	var views []StoredObject
	var events []Program
	byName := map[schema.Name]Program{}
	for _, p := range programs {
		switch schema.ObjectKind(p.Kind) {
		case schema.KindEvent:
			events = append(events, p)
		case schema.KindView:
			// Unlike p.Text, this text qualifies every name.
			text, err := w.session.Value(ctx, "SELECT VIEW_DEFINITION FROM information_schema.VIEWS WHERE "+p.Name.Condition())
			if err != nil {
				return fmt.Errorf("reading the definition of %s: %w", p, err)
			}
			if _, err := w.Rows(ctx, "SHOW COLUMNS FROM "+p.Name.String()); sqlconn.HasErrno(err, errno.InvalidView) {
				all.InvalidViews = append(all.InvalidViews, p.Name)
			}
			views, byName[p.Name] = append(views, StoredObject{Kind: p.Kind, Database: p.Name.Schema, Name: p.Name.Name, Create: []byte(text)}), p
		default:
			all.Programs = append(all.Programs, p)
		}
	}
	for _, v := range inCreationOrder(views) {
		all.Programs = append(all.Programs, byName[schema.Name{Schema: v.Database, Name: v.Name}])
	}
	all.Programs = slices.Concat(all.Programs, events)
	return nil
}

// Script is SQL for the mysql client, which runs without foreign key checks.
type Script struct{ text *script }

// NewScript returns a script that only prepares its session.
func NewScript() Script { return Script{newScript()} }

// Add adds simple statements.
func (s Script) Add(statements ...string) { s.text.add(statements...) }

// Comment adds a comment of one line.
func (s Script) Comment(text string) {
	s.text.WriteString("\n-- " + strings.NewReplacer("\n", `\n`, "\r", `\r`).Replace(text) + "\n")
}

// Define adds a statement with the settings of its original session. collation is that of the database at that point.
func (s Script) Define(database, collation string, d schema.Definition) {
	before, after := d.Session(database, collation)
	s.text.add(before...)
	s.text.addCompound(d.Text)
	s.text.add(after...)
}

// Bytes returns the text.
func (s Script) Bytes() []byte { return s.text.Bytes() }
