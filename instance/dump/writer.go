package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Writer is one session on a live server. It never reconnects, so all its statements reach the same server. Its writes
// are logged, and foreign keys are not checked.
type Writer struct {
	session *session.Conn
	// batchLimit is the size in bytes at which a batch of rows is sent.
	batchLimit int
}

// OpenWriter connects. The caller must close the Writer.
func OpenWriter(ctx context.Context, db *sql.DB) (*Writer, error) {
	s, err := session.Open(ctx, db, session.LoggedVariables)
	if err != nil {
		return nil, err
	}
	text, err := s.Value(ctx, "SELECT @@max_allowed_packet")
	packet, parseErr := strconv.Atoi(text)
	if err != nil || parseErr != nil {
		s.Close()
		return nil, fmt.Errorf("reading max_allowed_packet: %w", errors.Join(err, parseErr))
	}
	return &Writer{session: s, batchLimit: min(rows.BatchBytes, packet/4)}, nil
}

// Close disconnects.
func (w *Writer) Close() { w.session.Close() }

// Exec runs statements until one fails.
func (w *Writer) Exec(ctx context.Context, statements ...string) error {
	return w.session.Exec(ctx, statements...)
}

// Rows returns a small result, with NULL as the empty string.
func (w *Writer) Rows(ctx context.Context, query string) ([][]string, error) {
	return w.session.Rows(ctx, query)
}

// Each streams a result. A value is nil for NULL, and is valid only during the call.
func (w *Writer) Each(ctx context.Context, query string, visit func([]sql.RawBytes) error) error {
	return w.session.Each(ctx, query, visit)
}

// Databases lists the names of all databases.
func (w *Writer) Databases(ctx context.Context) ([]string, error) {
	databases, err := schema.ListDatabases(ctx, w.session)
	names := make([]string, len(databases))
	for i, d := range databases {
		names[i] = d.Name
	}
	return names, err
}

// Collation returns a database's default collation, or "" if it does not exist.
func (w *Writer) Collation(ctx context.Context, database string) (string, error) {
	return schema.CollationOf(ctx, w.session, database)
}

// Columns lists the columns of a table.
func (w *Writer) Columns(ctx context.Context, table schema.Name) ([]schema.Column, error) {
	return schema.ColumnsOf(ctx, w.session, table)
}

// Programs lists the routines, views and events of some databases, without their definitions.
func (w *Writer) Programs(ctx context.Context, databases []string) ([]Program, error) {
	objects, err := schema.ListPrograms(ctx, w.session, databases)
	programs := make([]Program, len(objects))
	for i, o := range objects {
		programs[i] = Program{Kind: string(o.Kind), Name: o.Name}
	}
	return programs, err
}

// Create runs a definition in a database, as its original session did. It does not alter the database's collation.
func (w *Writer) Create(ctx context.Context, database string, d schema.Definition) error {
	before, after := d.Session(database, "")
	return schema.CreateProgram(ctx, w.session, before, d.Text, after)
}

// CreateTrigger creates a trigger on a table. It fires after the trigger follows, or last if that is empty.
func (w *Writer) CreateTrigger(ctx context.Context, t Trigger, on schema.Name, follows string) error {
	d, err := w.TriggerDefinition(ctx, t, on, follows)
	if err != nil {
		return err
	}
	return w.Create(ctx, on.Schema, d)
}

// TriggerDefinition returns the statement that CreateTrigger runs.
func (w *Writer) TriggerDefinition(ctx context.Context, t Trigger, on schema.Name, follows string) (schema.Definition, error) {
	head := t.head(on.Name, follows)
	if !strings.HasPrefix(t.Client, "utf8") {
		var err error
		if head, err = w.session.Value(ctx, flavor.InCharacterSet(head, t.Client)); err != nil {
			return schema.Definition{}, err
		}
	}
	t.Text = append([]byte(head), t.Text...)
	return t.Definition, nil
}

// OperatorTables returns those of some tables that the operator maintains on this server.
func (w *Writer) OperatorTables(ctx context.Context, names []schema.Name) ([]schema.Name, error) {
	if !slices.ContainsFunc(names, func(n schema.Name) bool { return schema.OperatorSchemas.Contains(n.Schema) }) {
		return nil, nil
	}
	o, err := schema.ReadOwned(ctx, w.session)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(names), func(n schema.Name) bool { return !o.Table(n) }), nil
}
