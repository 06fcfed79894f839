package source

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// session is one connection. An address may route each connection to another server, so a reading uses only one.
type session struct {
	conn    *sql.Conn
	dialect *flavor.Dialect
	version flavor.Version
}

// connect opens a session and identifies the server. The caller closes it.
func connect(ctx context.Context, db *sql.DB) (*session, error) {
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	s := &session{conn: conn}
	if err := s.identify(ctx); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *session) close() { _ = s.conn.Close() }

func (s *session) identify(ctx context.Context) error {
	var text string
	if err := s.conn.QueryRowContext(ctx, "SELECT VERSION()").Scan(&text); err != nil {
		return err
	}
	kind, version, err := flavor.Parse(text)
	if err == nil {
		s.version = version
		s.dialect, err = flavor.DialectOf(kind)
	}
	if err != nil {
		return &Error{unknownServer(err)}
	}
	return nil
}

// rows returns a result by column name. NULL columns are absent.
func (s *session) rows(ctx context.Context, query string) ([]map[string]string, error) {
	return sqlconn.NamedRows(ctx, s.conn, query)
}

// column returns a result of one column.
func (s *session) column(ctx context.Context, query string) ([]string, error) {
	rows, err := sqlconn.Rows(ctx, s.conn, query)
	return slices.Concat(rows...), err
}

// variables are global variables by name. One that the server lacks is empty.
type variables map[string]string

func (v variables) on(name string) bool { return v[name] != "" && v[name] != "OFF" && v[name] != "0" }

func (s *session) variables(ctx context.Context, names ...string) (variables, error) {
	rows, err := s.rows(ctx, s.dialect.Variables.Show(names...))
	if err != nil {
		return nil, fmt.Errorf("reading the global variables: %w", err)
	}
	v := variables{}
	for _, row := range rows {
		v[row["Variable_name"]] = row["Value"]
	}
	return v, nil
}
