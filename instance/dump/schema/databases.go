package schema

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Database is a database's definition.
type Database struct{ Name, Create, Collation string }

// ListDatabases returns the names and collations of all databases, sorted by name.
func ListDatabases(ctx context.Context, s *session.Conn) ([]Database, error) {
	return listDatabases(ctx, s, "TRUE")
}

// ReadDatabases returns the definitions of all but the server's own, sorted by name.
func ReadDatabases(ctx context.Context, s *session.Conn) ([]Database, error) {
	databases, err := listDatabases(ctx, s, "SCHEMA_NAME NOT IN "+SystemSchemas)
	if err != nil {
		return nil, err
	}
	for i, d := range databases {
		shown, err := s.Row(ctx, "SHOW CREATE DATABASE "+flavor.Identifier(d.Name))
		if err != nil {
			return nil, fmt.Errorf("reading the definition of database %s: %w", flavor.Identifier(d.Name), AsSchemaChange(err))
		}
		databases[i].Create = shown[1]
	}
	return databases, nil
}

// CollationOf returns a database's default collation, or "" if no database has exactly that name.
func CollationOf(ctx context.Context, s *session.Conn, database string) (string, error) {
	found, err := listDatabases(ctx, s, "CAST(SCHEMA_NAME AS BINARY) = "+flavor.Quote(database))
	if len(found) == 0 {
		return "", err
	}
	return found[0].Collation, nil
}

func listDatabases(ctx context.Context, s *session.Conn, condition string) ([]Database, error) {
	rows, err := s.Rows(ctx, "SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE "+condition+" ORDER BY 1")
	if err != nil {
		return nil, fmt.Errorf("listing the databases: %w", err)
	}
	databases := make([]Database, len(rows))
	for i, r := range rows {
		databases[i] = Database{Name: r[0], Collation: r[1]}
	}
	return databases, nil
}
