package dump

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Selection names whole databases and single tables, as the server spells them.
type Selection struct {
	Databases []string
	Tables    []schema.Name
}

// Extract has the definitions of a Selection, from a server on which nothing commits. It omits what does not exist.
type Extract struct {
	// Tables are sorted by name, and include sequences.
	Tables []*Table
	// Programs are the routines, views and events of the whole databases.
	Programs []Program
	// Collations has the default collation of every database on the server.
	Collations map[string]string

	db      *sql.DB
	dialect session.Dialect
}

// Select reads the definitions of a selection. db must stay open for as long as the Extract is loaded.
func Select(ctx context.Context, db *sql.DB, d *flavor.Dialect, selection Selection) (*Extract, error) {
	x := &Extract{db: db, dialect: session.DialectOf(d), Collations: map[string]string{}}
	s, err := x.open(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	schemas, err := s.Rows(ctx, "SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA")
	if err != nil {
		return nil, fmt.Errorf("listing the databases: %w", err)
	}
	for _, r := range schemas {
		x.Collations[r[0]] = r[1]
	}
	operator, err := schema.ReadOwned(ctx, s)
	if err != nil {
		return nil, err
	}
	tables, err := schema.ReadSomeTables(ctx, s, false, func(n schema.Name) bool {
		return slices.Contains(selection.Databases, n.Schema) && !operator.Table(n) || slices.Contains(selection.Tables, n)
	})
	if err != nil {
		return nil, err
	}
	byName := map[schema.Name]*Table{}
	for _, t := range tables {
		if err := rows.Prepare(ctx, t, s, x.dialect); err != nil {
			return nil, err
		}
		if byName[t.Name], err = newTable(t); err != nil {
			return nil, fmt.Errorf("table %s: %w", t, err)
		}
		x.Tables = append(x.Tables, byName[t.Name])
	}
	if err := readTriggers(ctx, s, x.dialect, byName); err != nil {
		return nil, err
	}
	x.Programs, err = readPrograms(ctx, s, x.dialect, selection.Databases)
	return x, err
}

// CreateDatabase returns the definition of a database.
func (x *Extract) CreateDatabase(ctx context.Context, name string) (string, error) {
	s, err := x.open(ctx)
	if err != nil {
		return "", err
	}
	defer s.Close()
	shown, err := s.Row(ctx, "SHOW CREATE DATABASE "+flavor.Identifier(name))
	if err != nil {
		return "", err
	}
	return shown[1], nil
}

// open returns a session whose reads may pause for as long as the target does.
func (x *Extract) open(ctx context.Context) (*session.Conn, error) {
	return session.Open(ctx, x.db, append(slices.Clone(session.ReadVariables), "net_write_timeout = 604800", "wait_timeout = 604800"))
}
