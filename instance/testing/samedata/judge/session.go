package judge

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// session is a connection that does nothing after its first error.
type session struct {
	conn *sql.Conn
	err  error
}

type row []sql.NullString

func connect(ctx context.Context, db *sql.DB, statements ...string) *session {
	s := &session{}
	s.conn, s.err = db.Conn(ctx)
	for _, statement := range statements {
		s.rows(ctx, statement)
	}
	return s
}

func (s *session) close() {
	if s.conn != nil {
		_ = s.conn.Close()
	}
}

// rows runs a statement that must succeed. With arguments it uses the binary protocol, which has every bit of a FLOAT.
func (s *session) rows(ctx context.Context, query string, args ...any) (all []row) {
	if s.err == nil {
		if all, s.err = s.query(ctx, query, args); s.err != nil {
			s.err = fmt.Errorf("%.200s: %w", query, s.err)
		}
	}
	return all
}

func (s *session) query(ctx context.Context, query string, args []any) (all []row, err error) {
	result, err := s.conn.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer result.Close()
	columns, err := result.Columns()
	for err == nil && result.Next() {
		r, into := make(row, len(columns)), make([]any, len(columns))
		for i := range r {
			into[i] = &r[i]
		}
		all, err = append(all, r), result.Scan(into...)
	}
	return all, errors.Join(err, result.Err())
}

// sameError has the two numbers of a foreign key violation. MySQL 8.0 uses the first for an account with few privileges.
var sameError = map[uint16]uint16{1216: 1452, 1217: 1451}

// try runs a statement that the server may reject, and returns the error number then.
func (s *session) try(ctx context.Context, query string, args ...any) ([]row, uint16) {
	if s.err != nil {
		return nil, 0
	}
	rows := s.rows(ctx, query, args...)
	if rejected, ok := errors.AsType[*mysql.MySQLError](s.err); ok {
		s.err = nil
		return nil, cmp.Or(sameError[rejected.Number], rejected.Number)
	}
	return rows, 0
}

// answer returns the sorted rows and the error number.
func (s *session) answer(ctx context.Context, query string, args ...any) (lines []string) {
	rows, number := s.try(ctx, query, args...)
	for _, r := range rows {
		values := make([]string, len(r))
		for i, v := range r {
			if values[i] = "NULL"; v.Valid {
				values[i] = literal(v.String)
			}
		}
		lines = append(lines, strings.Join(values, " "))
	}
	slices.Sort(lines)
	return append(lines, "error "+strconv.Itoa(int(number)))
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
