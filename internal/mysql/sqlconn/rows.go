package sqlconn

import (
	"context"
	"database/sql"
)

// Querier is a pool or one session.
type Querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// Each runs a query and calls scan on each row until it fails. The session stays usable.
func Each(ctx context.Context, q Querier, query string, scan func(*sql.Rows) error) error {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	return each(rows, scan)
}

// Stream reads a result of any size without copying it. A value is nil for NULL, and is valid only during the call. If
// visit fails, Stream abandons the query, and the session must not be used again.
func Stream(ctx context.Context, q Querier, query string, visit func(columns []string, values []sql.RawBytes) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var row buffer[sql.RawBytes]
	return Each(ctx, q, query, func(rows *sql.Rows) error {
		if err := row.scan(rows); err != nil {
			return err
		}
		err := visit(row.columns, row.values)
		if err != nil {
			cancel() // closes the connection; otherwise closing the rows would read all that remain
		}
		return err
	})
}

// Rows returns a small result by column position. NULL is the empty string.
func Rows(ctx context.Context, q Querier, query string) ([][]string, error) {
	var all [][]string
	err := Stream(ctx, q, query, func(_ []string, values []sql.RawBytes) error {
		row := make([]string, len(values))
		for i, v := range values {
			row[i] = string(v)
		}
		all = append(all, row)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// NamedRows returns a small result by column name. A NULL column is absent, so it reads as the empty string.
func NamedRows(ctx context.Context, q Querier, query string) ([]map[string]string, error) {
	results, err := NamedResults(ctx, q, query)
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// NamedResults is [NamedRows] for a query with several results; see [Config.MultiStatements]. It returns at least one.
func NamedResults(ctx context.Context, q Querier, query string) ([][]map[string]string, error) {
	rows, err := q.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var results [][]map[string]string
	for more := true; more; more = rows.NextResultSet() {
		result, err := namedResult(rows)
		if err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return results, nil
}

// Values returns a copy of the current row, for a caller that advances the rows itself.
func Values(rows *sql.Rows) ([]sql.NullString, error) {
	var row buffer[sql.NullString]
	if err := row.scan(rows); err != nil {
		return nil, err
	}
	return row.values, nil
}

func namedResult(rows *sql.Rows) (all []map[string]string, err error) {
	var row buffer[sql.NullString]
	err = each(rows, func(rows *sql.Rows) error {
		if err := row.scan(rows); err != nil {
			return err
		}
		named := make(map[string]string, len(row.columns))
		for i, v := range row.values {
			if v.Valid {
				named[row.columns[i]] = v.String
			}
		}
		all = append(all, named)
		return nil
	})
	return all, err
}

func each(rows *sql.Rows, scan func(*sql.Rows) error) error {
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

// buffer holds the current row of one result, whatever its columns are.
type buffer[T sql.RawBytes | sql.NullString] struct {
	columns []string
	values  []T
	targets []any
}

func (b *buffer[T]) scan(rows *sql.Rows) (err error) {
	if b.targets == nil {
		if b.columns, err = rows.Columns(); err != nil {
			return err
		}
		b.values, b.targets = make([]T, len(b.columns)), make([]any, len(b.columns))
		for i := range b.values {
			b.targets[i] = &b.values[i]
		}
	}
	return rows.Scan(b.targets...)
}
