package warmup

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Path answers GET with the instance's hot indexes, a JSON list of Index.
const Path = "/v1/hot-indexes"

const (
	// maxIndexes limits the list, and listTimeout the time to read it.
	maxIndexes  = 500
	listTimeout = 20 * time.Second
	// minPages leaves out indexes that load in a moment anyway.
	minPages = 16
)

// Index is an InnoDB index, and how many of its pages are in a buffer pool.
type Index struct {
	Schema    string `json:"schema"`
	Table     string `json:"table"`
	Partition string `json:"partition,omitempty"`
	Name      string `json:"name"`
	Pages     int64  `json:"pages"`
}

// Hot returns the indexes with the most pages in the buffer pool, largest first.
func (s Server) Hot(ctx context.Context) ([]Index, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	d, hot := s.sql(), []Index{}
	err := s.session(ctx, listTimeout, func(conn *sql.Conn) error {
		var affordable bool
		if err := conn.QueryRowContext(ctx, d.affordable).Scan(&affordable); err != nil {
			return err
		}
		if !affordable {
			return errors.New("the server has too many tables or pages")
		}
		return sqlconn.Each(ctx, conn, fmt.Sprintf("%s ORDER BY 3 DESC LIMIT %d", d.cached, maxIndexes), func(rows *sql.Rows) error {
			var table string
			var i Index
			if err := rows.Scan(&table, &i.Name, &i.Pages); err != nil {
				return err
			}
			// The server's own tables and shared tablespaces do not match.
			if m := d.table.FindStringSubmatch(table); m != nil && i.Pages >= minPages {
				i.Schema, i.Table, i.Partition = d.unquote.Replace(m[1]), d.unquote.Replace(m[2]), d.unquote.Replace(m[3])
				hot = append(hot, i)
			}
			return nil
		})
	})
	if err != nil {
		return nil, fmt.Errorf("listing the indexes in the buffer pool: %w", err)
	}
	return hot, nil
}
