package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/timezone"
)

// restoreTimeout bounds restoring the target's settings after a failed or cancelled copy.
const restoreTimeout = time.Minute

// loadSettings are global variables of the target during the copy.
var loadSettings = []flavor.Setting{
	{Name: "local_infile", Value: "1"},
	{Name: "innodb_flush_log_at_trx_commit", Value: "0"},
	{Name: "max_allowed_packet", Value: "1073741824"},
	// The source has already accepted its functions and tables.
	{Name: "log_bin_trust_function_creators", Value: "1"},
	{Name: "innodb_force_primary_key", Value: "0"},
}

// checkEmpty refuses a target with data. Databases without tables, such as an image's default one, are replaced.
func (c *copier) checkEmpty(ctx context.Context) error {
	rows, err := c.target.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA NOT IN "+schema.SystemSchemas+" LIMIT 1")
	if err != nil {
		return fmt.Errorf("listing the target's tables: %w", err)
	}
	if len(rows) > 0 {
		return fmt.Errorf("the target is not empty: it has table %s", schema.Name{Schema: rows[0][0], Name: rows[0][1]})
	}
	return nil
}

// relax gives up durability for speed, and records how to restore it.
func (c *copier) relax(ctx context.Context) error {
	for _, v := range loadSettings {
		old, err := c.target.Value(ctx, "SELECT @@global."+v.Name+" + 0")
		if sqlconn.HasErrno(err, errno.UnknownVariable) {
			continue
		}
		if err == nil {
			c.undo = append(c.undo, flavor.SetGlobal(v.Name, old))
			err = c.target.Exec(ctx, flavor.SetGlobal(v.Name, v.Value))
		}
		if err != nil {
			return fmt.Errorf("setting %s: %w", v.Name, err)
		}
	}
	if c.dialect.DisableRedo == "" {
		return nil
	}
	c.undo = append(c.undo, c.dialect.EnableRedo)
	if err := c.target.Exec(ctx, c.dialect.DisableRedo); err != nil {
		return fmt.Errorf("disabling the redo log: %w", err)
	}
	return nil
}

// restore undoes relax, and makes everything durable. It uses a new session, because cancellation closes the others.
func (c *copier) restore(ctx context.Context) error {
	if len(c.undo) == 0 {
		return nil
	}
	s, err := session.Open(ctx, c.Target, session.WriteVariables)
	if err == nil {
		defer s.Close()
		for _, statement := range append(c.undo, "FLUSH LOCAL ENGINE LOGS") {
			err = errors.Join(err, s.Exec(ctx, statement))
		}
	}
	if err != nil {
		return fmt.Errorf("restoring the target's settings: %w", err)
	}
	c.undo = nil
	return nil
}

// readOnlyOption is how SHOW CREATE DATABASE marks a read-only database.
const readOnlyOption = " /* READ ONLY = 1 */"

func (c *copier) createSchemas(ctx context.Context) error {
	for _, s := range c.catalog.schemas {
		name := flavor.Identifier(s.Name)
		if err := c.target.Exec(ctx, "DROP DATABASE IF EXISTS "+name, s.Create, "ALTER DATABASE "+name+" COLLATE "+flavor.Identifier(s.Collation)); err != nil {
			return c.refuse("database "+name, fmt.Errorf("creating database %s: %w", name, err))
		}
	}
	return nil
}

func (c *copier) restoreReadOnlySchemas(ctx context.Context) error {
	for _, s := range c.catalog.schemas {
		if !strings.HasSuffix(s.Create, readOnlyOption) {
			continue
		}
		if err := c.target.Exec(ctx, "ALTER DATABASE "+flavor.Identifier(s.Name)+" READ ONLY = 1"); err != nil {
			return fmt.Errorf("making database %s read-only: %w", flavor.Identifier(s.Name), err)
		}
	}
	return nil
}

// createTables creates the sequences, which a column's default may use, and then the tables.
func (c *copier) createTables(ctx context.Context) error {
	for _, kind := range []schema.TableKind{schema.KindSequence, schema.KindTable} {
		for _, t := range c.catalog.tables {
			if t.Kind != kind {
				continue
			}
			if err := c.refuse("table "+t.String(), c.createTable(ctx, t)); err != nil {
				return fmt.Errorf("creating table %s: %w", t, err)
			}
		}
	}
	if len(c.refused.reasons) > 0 {
		return nil
	}
	// Row events are applied by column position and without conversion, so a different default would corrupt them.
	created, err := schema.ReadColumns(ctx, c.target)
	if err != nil {
		return err
	}
	for _, t := range c.catalog.tables {
		if want, got := describe(t.Columns), describe(created[t.Name]); t.Kind == schema.KindTable && !slices.Equal(want, got) {
			return fmt.Errorf("table %s has the columns %q on the source, but was created with %q; check that lower_case_table_names is the same", t, want, got)
		}
	}
	return nil
}

func (c *copier) createTable(ctx context.Context, t *schema.Table) error {
	err := schema.CreateTable(ctx, c.target, t.Schema, t.Exact)
	if errors.Is(err, schema.ErrDefinitionChanged) {
		return fmt.Errorf("%w: %w; change that column or key on the source", ErrUnsupported, err)
	}
	if err != nil || t.Kind != schema.KindSequence {
		return err
	}
	// A sequence is not transactional, so this state may be newer than the snapshot. Its row events overwrite it.
	state, err := schema.SequenceState(ctx, c.snapshot.control, t.Name, t.Name)
	if err != nil {
		return schema.AsSchemaChange(err)
	}
	return c.target.Exec(ctx, state)
}

// setPosition replaces the target's GTID position, and reads it back.
func (c *copier) setPosition(ctx context.Context, position gtid.Set) error {
	logging, err := c.target.Value(ctx, "SELECT @@global.log_bin + 0")
	if err != nil {
		return fmt.Errorf("reading log_bin: %w", err)
	}
	quoted := flavor.Quote(position.String())
	switch {
	case c.dialect.IsMariaDB() && logging == "1":
		err = c.resetBinaryLog(ctx, c.dialect.DataTools().SetPosition(position.String())...)
	case c.dialect.IsMariaDB():
		err = c.target.Exec(ctx, flavor.SetGlobal("gtid_slave_pos", quoted))
	default:
		if err = c.resetBinaryLog(ctx, "RESET BINARY LOGS AND GTIDS"); sqlconn.HasErrno(err, errno.Syntax) {
			err = c.resetBinaryLog(ctx, "RESET MASTER")
		}
		if err == nil {
			err = c.target.Exec(ctx, flavor.SetGlobal("gtid_purged", quoted))
		}
	}
	if err == nil {
		err = c.target.Exec(ctx, "FLUSH LOCAL ENGINE LOGS")
	}
	if err != nil {
		return fmt.Errorf("setting the GTID position: %w", err)
	}
	text, err := c.target.Value(ctx, c.dialect.Executed)
	if err != nil {
		return fmt.Errorf("reading the GTID position: %w", err)
	}
	if got, err := c.dialect.ParseGTIDs(text); err != nil || !got.Equal(position) {
		return errors.Join(fmt.Errorf("the target's GTID position is %q instead of %q", text, position), err)
	}
	return nil
}

func (c *copier) resetBinaryLog(ctx context.Context, statements ...string) error {
	return processlist.ResetBinaryLog(ctx, c.target.Conn, c.dialect.Dialect, statements...)
}

// loadTimeZones fills the target's time zone tables if the source has named zones. Events, replicated statements and
// applications may use them.
func (c *copier) loadTimeZones(ctx context.Context) error {
	named, err := c.snapshot.control.Rows(ctx, "SELECT 1 FROM mysql.time_zone_name LIMIT 1")
	if err != nil || len(named) == 0 {
		return err
	}
	loaded, err := c.target.Rows(ctx, timezone.ListLoaded)
	if err != nil {
		return fmt.Errorf("listing the time zones: %w", err)
	}
	statements, err := timezone.Statements(loaded)
	if err == nil {
		err = c.target.Exec(ctx, statements...)
	}
	if err != nil {
		return fmt.Errorf("loading the time zones: %w", err)
	}
	return nil
}

func describe(columns []schema.Column) []string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = c.Quoted() + " " + c.DataType
		if c.Collation != "" {
			list[i] += " COLLATE " + c.Collation
		}
	}
	return list
}

// closeTables empties the target's table cache. A server resolves a table's expressions with the settings of the session
// that opens it, which must be the one that loads it.
func (c *copier) closeTables(ctx context.Context) error {
	return c.target.Exec(ctx, "FLUSH LOCAL TABLES")
}
