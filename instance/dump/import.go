package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/rehearsal"
)

// ImportOptions configures Import.
type ImportOptions struct {
	// Target is as for Copy. Its driver must allow packets of 1 GiB.
	Target   *sql.DB
	Dialect  *flavor.Dialect
	Contents Contents
	// SourceVersion is that of the server that was exported, if it is known.
	SourceVersion string
	// Rows opens a range of the script of the rows. The ranges ascend, and each is read before the next is opened.
	Rows func(ctx context.Context, offset, length int64) io.Reader
	// Loaded receives the bytes of that script that have been loaded, and Checked those whose rows have been compared
	// since. Calls may overlap. Neither may be nil.
	Loaded, Checked func(bytes int64)
}

// Imported describes what Import loaded.
type Imported struct {
	Databases []string
	Tables    int
	Rows      int64
	// Definers are the accounts that the views and stored programs need. Import creates none.
	Definers []Definer
	// Warnings name what the target lacks or has in another form.
	Warnings []string
	// SchedulerOff is that of Contents.
	SchedulerOff bool
}

// Definer is an account, or a role if it has no host.
type Definer struct{ User, Host string }

// importer is the state of one Import. It shares the preparation of the target with Copy.
type importer struct {
	*copier
	options  ImportOptions
	contents Contents
	result   Imported
	// warnings has the server's first warning about the rows of each table, by index in contents.
	warnings []string
}

// Import loads the output of Export into an empty server of any series and flavor, without writing to its binary log. It
// refuses what the server cannot hold exactly, before it reads any rows, and compares the checksum of every table.
//
// After an error or a crash the target's data directory must be discarded.
func Import(ctx context.Context, o ImportOptions) (Imported, error) {
	contents, err := o.Contents.Only(nil) // a copy, which is translated
	if err != nil {
		return Imported{}, err
	}
	c := &copier{Options: Options{Target: o.Target, Dialect: o.Dialect}, dialect: session.DialectOf(o.Dialect), skipped: map[schema.Skipped]bool{}}
	if c.target, err = session.Open(ctx, o.Target, session.WriteVariables); err != nil {
		return Imported{}, err
	}
	defer c.target.Close()
	m := &importer{copier: c, options: o, contents: contents, warnings: make([]string, len(contents.Tables))}
	m.result.Warnings, m.result.SchedulerOff = slices.Clone(contents.Warnings), contents.SchedulerOff
	for _, stage := range []func(context.Context) error{
		c.checkEmpty, m.translate, c.relax, m.loadNamedZones, m.createStoredTables, m.createStoredObjects,
		m.rehearseStored, m.tryStoredSamples, c.closeTables, m.loadRows, m.checkRows, m.createStoredTriggers, c.restoreReadOnlySchemas, c.restore,
	} {
		if err := stage(ctx); err != nil {
			return Imported{}, err
		}
		if err := m.refused.err(); err != nil {
			return Imported{}, err
		}
	}
	if changed := rehearsal.ChangedAnswersOf(o.SourceVersion, c.target.Version); changed != "" {
		m.result.Warnings = append(m.result.Warnings, changed+", so test the application's queries")
	}
	return m.result, nil
}

func (m *importer) translate(ctx context.Context) error {
	target, err := readAbilities(ctx, m.target, m.dialect)
	if err != nil {
		return err
	}
	m.contents, err = translate(m.contents, target)
	// A lost connection would look like a server that lacks everything.
	if lost := m.target.Exec(ctx, "DO 0"); lost != nil {
		return lost
	}
	for _, d := range m.contents.Databases {
		m.result.Databases = append(m.result.Databases, d.Name)
		m.catalog.schemas = append(m.catalog.schemas, schema.Database{Name: d.Name, Create: string(d.Create), Collation: d.Collation})
	}
	for _, o := range m.contents.Objects {
		m.catalog.objects = append(m.catalog.objects, schema.Object{Name: schema.Name{Schema: o.Database, Name: o.Name}, Kind: schema.ObjectKind(o.Kind), Definer: o.Definer})
		if user, host := schema.SplitDefiner(o.Definer); !slices.Contains(m.result.Definers, Definer{user, host}) {
			m.result.Definers = append(m.result.Definers, Definer{user, host})
		}
	}
	return err
}

// loadNamedZones fills the time zone tables if an event or a table has a named zone.
func (m *importer) loadNamedZones(ctx context.Context) error {
	if !slices.ContainsFunc(m.contents.Objects, func(o StoredObject) bool { return timezone.Canonical(o.TimeZone) != "" }) &&
		!slices.ContainsFunc(m.contents.Tables, func(t StoredTable) bool { return timezone.Canonical(t.TimeZone) != "" }) {
		return nil
	}
	loaded, err := m.target.Rows(ctx, timezone.ListLoaded)
	if err != nil {
		return fmt.Errorf("listing the time zones: %w", err)
	}
	statements, err := timezone.Statements(loaded)
	if err != nil {
		return err
	}
	return m.target.Exec(ctx, statements...)
}

func (m *importer) createStoredTables(ctx context.Context) error {
	for _, d := range m.contents.Databases {
		name := flavor.Identifier(d.Name)
		err := m.target.Exec(ctx, "DROP DATABASE IF EXISTS "+name, string(d.Create), "ALTER DATABASE "+name+" COLLATE "+flavor.Identifier(d.Collation))
		if err != nil {
			return m.refuse("database "+name, err)
		}
	}
	for _, t := range m.contents.Tables {
		if err := m.refuse("table "+t.String(), m.createStoredTable(ctx, t)); err != nil {
			return fmt.Errorf("creating table %s: %w", t, err)
		}
	}
	if len(m.refused.reasons) > 0 {
		return nil
	}
	return m.checkDefinitions(ctx)
}

func (m *importer) createStoredTable(ctx context.Context, t StoredTable) error {
	switch err := schema.CreateTable(ctx, m.target, t.Database, string(t.Create)); {
	case errors.Is(err, schema.ErrDefinitionChanged):
		m.refused.add("table "+t.String(), err.Error(), "change that column or key")
	case err != nil:
		return err
	}
	return m.target.Exec(ctx, t.Complete...)
}

// checkDefinitions finds what a definition leaves to the server's defaults.
func (m *importer) checkDefinitions(ctx context.Context) error {
	lost, err := notCloned(ctx, m.target, m.dialect)
	if err != nil {
		return err
	}
	for _, name := range lost {
		m.refused.add("table "+name.String(), "replicas and backups of this server would lack its rows", "run ALTER TABLE ... ENGINE = InnoDB")
	}
	created, err := schema.ReadColumns(ctx, m.target)
	if err != nil {
		return err
	}
	var asText []string
	for _, t := range m.contents.Tables {
		got, found := created[schema.Name{Schema: t.Database, Name: t.Name}]
		if !found { // with lower_case_table_names
			got = created[schema.Name{Schema: strings.ToLower(t.Database), Name: strings.ToLower(t.Name)}]
		}
		for i, want := range t.Columns {
			name := t.String() + "." + flavor.Identifier(want.Name)
			switch {
			case len(got) != len(t.Columns):
				return fmt.Errorf("table %s was created with %d columns instead of %d", t, len(got), len(t.Columns))
			case want.Type == "json" && got[i].DataType != "json":
				asText = append(asText, name)
			case canonical(want.Collation) != canonical(got[i].Collation):
				m.refused.add("column "+name, "the server gave it the collation "+got[i].Collation+" instead of "+want.Collation, "state its collation")
			}
		}
	}
	if len(asText) > 0 {
		m.result.Warnings = append(m.result.Warnings, "this server stores and compares JSON as text, in "+someOf(asText))
	}
	return nil
}

func (m *importer) create(ctx context.Context, o StoredObject) error {
	before, after := m.contents.session(o)
	return schema.CreateProgram(ctx, m.target, before, o.Create, after)
}

// createStoredObjects creates all objects, so that the server refuses them before the rows are loaded. It then drops the
// triggers, which must not see the rows.
func (m *importer) createStoredObjects(ctx context.Context) error {
	var views []schema.Step
	for _, o := range m.contents.Objects {
		if o.is(schema.KindView) {
			views = append(views, m.viewStep(ctx, o))
			continue
		}
		err := m.create(ctx, o)
		if err == nil && o.is(schema.KindTrigger) {
			err = m.target.Exec(ctx, "DROP TRIGGER "+schema.Name{Schema: o.Database, Name: o.Name}.String())
		}
		if err := m.refuse(o.String(), err); err != nil {
			return fmt.Errorf("creating %s: %w", o, err)
		}
	}
	return m.withMissingDefiners(ctx, func() error { return schema.RunInDependencyOrder(views) })
}

// storedFunctionCall matches the call of a function in a named database.
var storedFunctionCall = sqltoken.MustCompile(sqltoken.AnyName + `\.` + sqltoken.AnyName + `\(`)

// viewStep skips a view that needs a database which is not loaded.
func (m *importer) viewStep(ctx context.Context, view StoredObject) schema.Step {
	return schema.Step{
		Run:   func() error { return m.create(ctx, view) },
		Waits: func(err error) bool { return sqlconn.Errno(err) != 0 },
		GiveUp: func(err error) error {
			if sqlconn.HasErrno(err, errno.NoSuchTable, errno.UnknownDatabase) || sqlconn.HasErrno(err, errno.NoSuchRoutine) && storedFunctionCall.Matches(string(view.Create)) {
				m.result.Warnings = append(m.result.Warnings, fmt.Sprintf("%s was left out, because it needs a database that was not loaded (%v)", view, err))
				return nil
			}
			return m.refuse(view.String(), err)
		},
	}
}

func (m *importer) createStoredTriggers(ctx context.Context) error {
	for _, o := range m.contents.Objects {
		if !o.is(schema.KindTrigger) {
			continue
		}
		if err := m.create(ctx, o); err != nil {
			return fmt.Errorf("creating %s: %w", o, err)
		}
	}
	return nil
}
