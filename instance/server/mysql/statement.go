package mysql

import (
	"context"
	"database/sql"
	"fmt"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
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
	if sqlconn.Errno(err) == errno.Syntax {
		return &driver.MySQLError{Number: errno.Syntax, Message: "SQL syntax error (the statement is withheld because it may contain a password)"}
	}
	return err
}

// readPairs reads a result of names and values. NULL is an error.
func readPairs(ctx context.Context, db *sql.DB, query string) (map[string]string, error) {
	pairs := map[string]string{}
	err := sqlconn.Each(ctx, db, query, func(rows *sql.Rows) error {
		var name, value string
		err := rows.Scan(&name, &value)
		pairs[name] = value
		return err
	})
	if err != nil {
		return nil, err
	}
	return pairs, nil
}
