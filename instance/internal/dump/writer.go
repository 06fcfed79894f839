package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/flavor"
)

// loggedVariables suit a server that has clients and replicas. They relax only what a replica relaxes too. A statement
// waits one second for a lock, because a waiting metadata lock blocks every later statement on its table.
var loggedVariables = slices.Concat(commonVariables, []string{
	"sql_mode = " + loadMode, "sql_notes = 0", "max_error_count = 1024", "lock_wait_timeout = 1", "innodb_lock_wait_timeout = 1",
	"foreign_key_checks = 0", "check_constraint_checks = 0", "explicit_defaults_for_timestamp = ON",
	"sql_generate_invisible_primary_key = OFF", "character_set_collations = ''", "net_read_timeout = 600", "net_write_timeout = 600",
})

// Writer is one session on a live server. It never reconnects, so all its statements reach the same server. Its writes
// are logged, and foreign keys are not checked.
type Writer struct {
	session *session
	// batchLimit is the size in bytes at which a batch of rows is sent.
	batchLimit int
}

// OpenWriter connects. The caller must close the Writer.
func OpenWriter(ctx context.Context, db *sql.DB) (*Writer, error) {
	s, err := openSession(ctx, db, loggedVariables)
	if err != nil {
		return nil, err
	}
	text, err := s.value(ctx, "SELECT @@max_allowed_packet")
	packet, parseErr := strconv.Atoi(text)
	if err != nil || parseErr != nil {
		s.close()
		return nil, fmt.Errorf("reading max_allowed_packet: %w", errors.Join(err, parseErr))
	}
	return &Writer{session: s, batchLimit: min(batchBytes, packet/4)}, nil
}

// Close disconnects.
func (w *Writer) Close() { w.session.close() }

// Exec runs statements until one fails.
func (w *Writer) Exec(ctx context.Context, statements ...string) error {
	return w.session.exec(ctx, statements...)
}

// Rows returns a small result, with NULL as the empty string.
func (w *Writer) Rows(ctx context.Context, query string) ([][]string, error) {
	return w.session.rows(ctx, query)
}

// Programs lists the routines, views and events of some databases, without their definitions.
func (w *Writer) Programs(ctx context.Context, databases []string) ([]Program, error) {
	objects, err := listPrograms(ctx, w.session, databases)
	programs := make([]Program, len(objects))
	for i, o := range objects {
		programs[i] = Program{Kind: string(o.kind), Name: o.Name}
	}
	return programs, err
}

// Create runs a definition in a database, as its original session did.
func (w *Writer) Create(ctx context.Context, database string, d Definition) error {
	err := w.Exec(ctx, "USE "+flavor.Identifier(database),
		flavor.EventSession(d.Client, d.Collation)+", time_zone = "+flavor.Quote(d.TimeZone)+", sql_mode = "+flavor.Quote(d.SQLMode), string(d.Text))
	reset := w.Exec(ctx, flavor.ResetNames, "SET SESSION character_set_results = binary, time_zone = '+00:00', sql_mode = "+loadMode)
	if reset != nil {
		w.Close() // it would misread every later statement
		return reset
	}
	return err
}

// CreateTrigger creates a trigger on a table. It fires after the trigger follows, or last if that is empty.
func (w *Writer) CreateTrigger(ctx context.Context, t Trigger, on Name, follows string) error {
	head := t.head(on.Name, follows)
	if !strings.HasPrefix(t.Client, "utf8") {
		var err error
		if head, err = w.session.value(ctx, flavor.InCharacterSet(head, t.Client)); err != nil {
			return err
		}
	}
	t.Text = append([]byte(head), t.Text...)
	return w.Create(ctx, on.Schema, t.Definition)
}
