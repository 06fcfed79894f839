// Package survey builds the inventory of one server. It only reads.
//
// It checks the work of package dump, so it must not import it, and takes another route: information_schema and the grant
// tables instead of SHOW CREATE TABLE and SHOW GRANTS. No rule hides a user's object; a rule only marks it as left out.
//
// A snapshot does not cover definitions. So they are read before the snapshot and again after the rows, and an object
// that changed in between is not compared.
package survey

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/tablecompare"
)

// Options configure a Survey.
type Options struct {
	Dialect *flavor.Dialect
	// Source is true for the source of a replica cluster, whose provider's accounts are left out.
	Source bool
	// BytesPerSecond limits each session's reading of rows, unless it is 0.
	BytesPerSecond int64
}

// Survey holds no connection between its two steps.
type Survey struct {
	Options
	db          *sql.DB
	before      *catalog
	alterations string
}

// Begin reads the definitions and accounts.
func Begin(ctx context.Context, db *sql.DB, o Options) (*Survey, error) {
	conn, err := connect(ctx, db)
	if err != nil {
		return nil, err
	}
	defer sqlconn.Discard(conn)
	s := &Survey{Options: o, db: db}
	if s.alterations, err = countAlterations(ctx, conn); err != nil {
		return nil, err
	}
	s.before, err = readCatalog(ctx, conn, o)
	return s, err
}

// Tables returns the tables that the snapshot must cover, in the caller's type.
func Tables[N ~struct{ Schema, Name string }](s *Survey) (names []N) {
	for _, t := range s.before.sortedTables() {
		if t.inSnapshot() {
			names = append(names, N{Schema: t.schema, Name: t.name})
		}
	}
	return names
}

// Finish reads all rows, and disconnects the readers. They must share a snapshot that began after Begin. Calls of
// progress do not overlap.
func (s *Survey) Finish(ctx context.Context, readers []*sql.Conn, progress func(percent int32)) (tablecompare.Inventory, error) {
	conn, err := connect(ctx, s.db)
	if err != nil {
		return tablecompare.Inventory{}, err
	}
	defer sqlconn.Discard(conn)
	if err := s.readRows(ctx, conn, readers, progress); err != nil {
		return tablecompare.Inventory{}, err
	}
	alterations, err := countAlterations(ctx, conn)
	if err != nil {
		return tablecompare.Inventory{}, err
	}
	after, err := readCatalog(ctx, conn, s.Options)
	if err != nil {
		return tablecompare.Inventory{}, err
	}
	s.before.markChanges(after)
	found := tablecompare.Inventory{Series: s.before.series, Hidden: s.before.hidden, Altered: alterations != s.alterations}
	for _, o := range s.before.objects {
		found.Objects = append(found.Objects, o)
	}
	return found, nil
}

const changedMeanwhile = "it changed during the comparison; compare again"

func (c *catalog) markChanges(after *catalog) {
	var changed []*tablecompare.Object
	for key, o := range after.objects {
		if c.objects[key] == nil {
			c.objects[key], changed = o, append(changed, o)
		}
	}
	for key, o := range c.objects {
		if now := after.objects[key]; now == nil || !slices.Equal(o.Properties, now.Properties) {
			changed = append(changed, o)
		}
	}
	for _, o := range changed {
		o.Unread = changedMeanwhile
		if t := c.objects[tablecompare.ObjectKey{Kind: tablecompare.KindTable, Name: o.Table}]; t != nil {
			t.Unread = changedMeanwhile
		}
	}
}

func countAlterations(ctx context.Context, conn *sql.Conn) (string, error) {
	rows, err := sqlconn.Rows(ctx, conn, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_alter_table', 'Com_rename_table')")
	if err != nil {
		return "", fmt.Errorf("reading the statement counters: %w", err)
	}
	return fmt.Sprint(rows), nil
}
