package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
)

const (
	// scrapeDatabase is the default database of the sessions of Ask. The manager's others have none.
	scrapeDatabase = "information_schema"
	// scrapeUnwind is how long EndScrapes waits for what it has killed.
	scrapeUnwind = 200 * time.Millisecond
)

// scrapeSession are the session variables of those connections: a second is longer than any lock is held that matters there.
var scrapeSession = map[string]string{"lock_wait_timeout": "1"}

// openScrapes opens the pool of Ask: a connection of its own, so that no other call waits for it.
func openScrapes(o Options, l *login) *sql.DB {
	c := o.config(scrapeSession)
	c.DBName = scrapeDatabase
	db := sql.OpenDB(connector{config: c, present: o.password, others: o.OtherPasswords, login: l})
	db.SetMaxOpenConns(1)
	return db
}

// Ask runs a statement for the metrics, one at a time, and hands over its rows; the values are good until row returns. Times
// are in UTC. When ctx ends, it returns; the statement may go on in the server (see EndScrapes).
func (s *Server) Ask(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error {
	rows, err := s.scrapes.QueryContext(ctx, query)
	if err != nil {
		return fmt.Errorf("querying metrics: %w", err)
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return fmt.Errorf("querying metrics: %w", err)
	}
	values, into := make([]sql.RawBytes, len(columns)), make([]any, len(columns))
	for i := range values {
		into[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return fmt.Errorf("querying metrics: %w", err)
		}
		row(columns, values)
	}
	if err := rows.Err(); err != nil {
		return fmt.Errorf("querying metrics: %w", err)
	}
	return nil
}

// EndScrapes ends the sessions that Ask has left in the server: a statement that waits does not notice that its client has
// hung up. It returns how many are left nevertheless. Those wait for what nothing interrupts, such as room on a full volume.
// Nothing may be asked meanwhile.
func (s *Server) EndScrapes(ctx context.Context) (left int, err error) {
	isScrape := func(c processlist.Session) bool { return c.User == s.o.User && c.Database == scrapeDatabase }
	for until := time.Now().Add(scrapeUnwind); ; {
		list, err := s.sessions.Read(ctx)
		if err != nil {
			return 0, err
		}
		list = slices.DeleteFunc(list, func(c processlist.Session) bool { return !isScrape(c) })
		if len(list) == 0 || time.Now().After(until) {
			return len(list), nil
		}
		if err := s.sessions.KillAll(ctx, processlist.Living(list, processlist.Highest(list), isScrape)); err != nil {
			return len(list), err
		}
		if err := processlist.Pause(ctx); err != nil {
			return len(list), err
		}
	}
}
