package dump

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/instance/server/eventstate"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// ExportOptions configures Export.
type ExportOptions struct {
	// Source is a physical copy of a server, on which nothing writes. The account needs all privileges.
	Source  *sql.DB
	Dialect *flavor.Dialect
	// Databases is empty for all but the server's and the operator's.
	Databases []string
	// Schema, Rows and Objects receive the scripts, which the mysql client can run in this order.
	Schema, Rows, Objects io.Writer
	// Progress receives a rising estimate. It may be nil.
	Progress func(percent int32)
}

// exporter is the state of one Export.
type exporter struct {
	ExportOptions
	dialect  session.Dialect
	source   *session.Conn
	owned    *schema.Owned
	contents Contents
}

// Export writes databases as SQL scripts, without accounts. Its memory depends on the number of definitions and on the
// largest row, not on the number of rows.
func Export(ctx context.Context, o ExportOptions) (Contents, error) {
	source, err := session.Open(ctx, o.Source, session.ReadVariables)
	if err != nil {
		return Contents{}, err
	}
	defer source.Close()
	e := &exporter{ExportOptions: o, dialect: session.DialectOf(o.Dialect), source: source}
	if err := e.readDatabases(ctx); err != nil {
		return Contents{}, err
	}
	tables, err := e.readTables(ctx)
	if err != nil {
		return Contents{}, err
	}
	if err := e.readObjects(ctx); err != nil {
		return Contents{}, err
	}
	if _, err := o.Schema.Write(e.contents.schemaScript()); err != nil {
		return Contents{}, err
	}
	if err := e.writeRows(ctx, tables); err != nil {
		return Contents{}, err
	}
	_, err = o.Objects.Write(e.contents.objectScript())
	return e.contents, err
}

func (e *exporter) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(e.contents.Warnings, text) {
		e.contents.Warnings = append(e.contents.Warnings, text)
	}
}

func (e *exporter) selected(database string) bool {
	return slices.ContainsFunc(e.contents.Databases, func(d StoredDatabase) bool { return d.Name == database })
}

func (e *exporter) readDatabases(ctx context.Context) error {
	schemas, err := schema.ReadDatabases(ctx, e.source)
	if err != nil {
		return err
	}
	if e.owned, err = schema.ReadOwned(ctx, e.source); err != nil {
		return err
	}
	var have, missing []string
	for _, s := range schemas {
		if e.owned.Database(s.Name) && !slices.Contains(e.Databases, s.Name) {
			continue
		}
		if have = append(have, flavor.Identifier(s.Name)); len(e.Databases) == 0 || slices.Contains(e.Databases, s.Name) {
			e.contents.Databases = append(e.contents.Databases, StoredDatabase{Name: s.Name, Create: []byte(s.Create), Collation: s.Collation})
		}
	}
	for _, name := range e.Databases {
		if !e.selected(name) {
			missing = append(missing, flavor.Identifier(name))
		}
	}
	switch {
	case len(have) == 0:
		return protocol.Failf(protocol.CauseNotDumpable, "the Cluster has only system databases; create a database, or use method clone")
	case len(missing) > 0:
		return protocol.Failf(protocol.CauseNotDumpable, "database %s does not exist; set spec.logical.databases to some of %s", someOf(missing), someOf(have))
	}
	return nil
}

// notCloned lists the tables whose rows a physical copy of the server lacks. Those of MEMORY tables, which no restart
// keeps either, do not count.
func notCloned(ctx context.Context, s *session.Conn, d session.Dialect) ([]schema.Name, error) {
	rows, err := s.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE "+schema.UserTables+
		" AND ENGINE <> 'MEMORY' AND "+d.Replay().NotCopied+" ORDER BY 1, 2")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	names := make([]schema.Name, len(rows))
	for i, r := range rows {
		names[i] = schema.Name{Schema: r[0], Name: r[1]}
	}
	return names, nil
}

// readTables fills in the definitions, and returns the tables in the same order.
func (e *exporter) readTables(ctx context.Context) ([]*schema.Table, error) {
	all, err := schema.ReadTables(ctx, e.source, false)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(t *schema.Table) bool { return !e.selected(t.Schema) || e.owned.Table(t.Name) })
	if err := e.refuseIncomplete(ctx, all); err != nil {
		return nil, err
	}
	var tables []*schema.Table
	for _, kind := range []schema.TableKind{schema.KindSequence, schema.KindTable} { // a column's default may use a sequence
		for _, t := range all {
			if t.Kind != kind {
				continue
			}
			stored, err := e.define(ctx, t)
			if err != nil {
				return nil, fmt.Errorf("reading the definition of %s: %w", t, err)
			}
			tables, e.contents.Tables = append(tables, t), append(e.contents.Tables, stored)
		}
	}
	return tables, nil
}

func (e *exporter) refuseIncomplete(ctx context.Context, tables []*schema.Table) error {
	empty, err := notCloned(ctx, e.source, e.dialect)
	if err != nil {
		return err
	}
	if _, err := rows.PrepareAll(ctx, e.source, e.dialect, tables); err != nil {
		return err
	}
	var engines, versioned, problems []string
	for _, t := range tables {
		switch {
		case slices.Contains(empty, t.Name):
			engines = append(engines, t.String())
		case t.Kind != schema.KindTable && t.Kind != schema.KindSequence:
			versioned = append(versioned, t.String())
		}
	}
	if len(engines) > 0 {
		problems = append(problems, "the backup would lack the rows of tables that are not InnoDB: run ALTER TABLE ... ENGINE = InnoDB on "+someOf(engines))
	}
	if len(versioned) > 0 {
		problems = append(problems, "a dump cannot copy the history of system-versioned tables: use method clone for "+someOf(versioned))
	}
	if len(problems) > 0 {
		return protocol.Failf(protocol.CauseNotDumpable, "%s; or leave their databases out of spec.logical.databases", strings.Join(problems, "; "))
	}
	return nil
}

func (e *exporter) define(ctx context.Context, t *schema.Table) (stored StoredTable, err error) {
	stored = StoredTable{Database: t.Schema, Name: t.Name.Name, Create: []byte(t.Exact), TimeZone: t.Settings.Zone, SQLModes: t.Settings.Modes}
	if stored.Inexact = t.Inexact; t.Inexact != "" {
		e.warn("table %s %s, so an import refuses it, and only kubectl cnmsql backup download returns its rows: change the table, or use method clone", t, t.Inexact)
	}
	if t.Doubt != "" {
		e.warn("table %s %s", t, t.Doubt)
	}
	if t.Kind == schema.KindSequence {
		state, err := schema.SequenceState(ctx, e.source, t.Name, t.Name)
		stored.Complete = []string{state}
		return stored, err
	}
	for _, c := range t.Columns {
		stored.Columns = append(stored.Columns, StoredColumn{Name: c.Name, Type: c.DataType, Collation: c.Collation})
	}
	if t.Engine == "MEMORY" {
		e.warn("the backup has no rows of the MEMORY table %s", t)
	}
	stored.Sample, err = rows.TakeSample(ctx, t, e.source, e.dialect)
	return stored, err
}

func (e *exporter) readObjects(ctx context.Context) error {
	objects, err := schema.ReadObjects(ctx, e.source, e.dialect)
	if err != nil {
		return err
	}
	for _, o := range objects {
		if !e.selected(o.Schema) {
			continue
		}
		invalid := false
		switch o.Kind {
		case schema.KindView:
			invalid, err = e.invalid(ctx, o)
		case schema.KindEvent:
			o.Create, err = e.withPrimaryStatus(ctx, o)
			o.Create = schema.RunnableEvent(o.Create, o.SQLMode)
		default:
		}
		if err != nil {
			return fmt.Errorf("reading %s: %w", o, err)
		}
		if invalid {
			e.warn("the backup lacks %s, which is invalid: repair or drop it", o)
			continue
		}
		e.contents.Objects = append(e.contents.Objects, StoredObject{
			Kind: string(o.Kind), Database: o.Schema, Name: o.Name.Name, Definer: o.Definer, Create: []byte(o.Create),
			SQLMode: o.SQLMode, TimeZone: o.TimeZone, Client: o.Client, Collation: o.Collation, DatabaseCollation: o.SchemaCollation,
			ParameterCollation: o.ParameterCollation,
		})
	}
	e.contents.Objects = inCreationOrder(e.contents.Objects)
	e.contents.Lookups, err = schema.LookUp(ctx, e.source, objectsOf(e.contents.Objects))
	return err
}

// invalid reports whether a view refers to something that does not exist. No server would create it.
func (e *exporter) invalid(ctx context.Context, view schema.Object) (bool, error) {
	if _, err := e.source.Rows(ctx, "SHOW CREATE VIEW "+view.Name.String()); err != nil {
		return false, err
	}
	warnings, err := e.source.Rows(ctx, "SHOW WARNINGS")
	return slices.ContainsFunc(warnings, func(w []string) bool { return w[1] == errno.Text(errno.InvalidView) }), err
}

// withPrimaryStatus returns the definition of an event with the status that it has on the primary. A replica disables
// every event, so only the primary's record shows which of them run.
func (e *exporter) withPrimaryStatus(ctx context.Context, event schema.Object) (string, error) {
	rows, err := e.source.Rows(ctx, e.dialect.Events.ReadRecord)
	if err != nil && !sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable) {
		return "", err
	}
	var record eventstate.Record
	if len(rows) > 0 {
		record, err = eventstate.ParseRecord(rows[0][1])
	}
	known := len(rows) > 0 && err == nil
	e.contents.SchedulerOff = record.SchedulerOff
	m := schema.EventStatus.Find(event.Create)
	if m == nil || !strings.HasPrefix(m[2], "DISABLE ON") {
		return event.Create, nil
	}
	status := "DISABLE"
	switch {
	case !known:
		e.warn("%s is stored as disabled, because the donor does not know whether the primary runs it: use target primary", event)
	case !slices.Contains(record.Disabled, [2]string{event.Schema, event.Name.Name}):
		status = "ENABLE"
	}
	return m[1] + status + event.Create[len(m[0]):], nil
}
