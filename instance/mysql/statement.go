package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql/internal/facts"
)

// Execute runs one statement. No error contains its text.
func (s *Server) Execute(ctx context.Context, statement string) error {
	if _, err := s.db.ExecContext(ctx, statement); err != nil {
		return redactSyntaxError(err)
	}
	return nil
}

// short runs a statement that has nothing to wait for.
func (s *Server) short(ctx context.Context, what, statement string) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.Execute(ctx, statement); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// step applies StepTimeout unless ctx already has a deadline.
func step(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, bounded := ctx.Deadline(); bounded {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, StepTimeout)
}

// redactSyntaxError removes the quoted statement from a syntax error, because it may contain a password.
func redactSyntaxError(err error) error {
	if number(err) == flavor.ErrnoSyntax {
		return &driver.MySQLError{Number: flavor.ErrnoSyntax, Message: "SQL syntax error (the statement is withheld because it may contain a password)"}
	}
	return err
}

// number returns the server's error number, or 0 for any other error.
func number(err error) uint16 {
	if e, ok := errors.AsType[*driver.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

// among reports whether the server returned one of these error numbers.
func among(err error, numbers []uint16) bool { return slices.Contains(numbers, number(err)) }

func pairs(rows *sql.Rows) (map[string]string, error) {
	out := map[string]string{}
	for rows.Next() {
		var name, value string
		if err := rows.Scan(&name, &value); err != nil {
			return nil, err
		}
		out[name] = value
	}
	return out, rows.Err()
}

// row returns the current row by column name. NULL columns are absent.
func row(rows *sql.Rows) (map[string]string, error) { return facts.Row(rows) }
