package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// scrapeDatabase is the default database of Ask's sessions. The manager's other sessions have none.
	scrapeDatabase = "information_schema"
	// scrapeUnwind is how long EndScrapes waits for killed sessions to exit.
	scrapeUnwind = 200 * time.Millisecond
)

// scrapeSession holds the session variables of those connections. No lock that matters to a scrape is held for a
// second.
var scrapeSession = map[string]string{"lock_wait_timeout": "1"}

// openScrapes opens Ask's pool. It has its own connection, so that no other call waits for a scrape.
func openScrapes(o Options, l *login) *sql.DB {
	c := o.config(scrapeSession)
	c.Database = scrapeDatabase
	db := sql.OpenDB(connector{config: c, present: o.password, others: o.OtherPasswords, login: l, connected: o.connected})
	db.SetMaxOpenConns(1)
	return db
}

// Ask runs a query for the metrics, one at a time, and calls row for each row. The values are valid until row returns,
// and times are in UTC. Ask returns when ctx ends, but the query may keep running in the server; see EndScrapes.
func (s *Server) Ask(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error {
	err := sqlconn.Stream(ctx, s.scrapes, query, func(columns []string, values []sql.RawBytes) error {
		row(columns, values)
		return nil
	})
	if err != nil {
		return fmt.Errorf("querying metrics: %w", err)
	}
	return nil
}

// EndScrapes kills the sessions that Ask left in the server: a blocked query does not notice that its client
// disconnected. It returns how many remain. Those are in an uninterruptible wait, such as for disk space. Ask must not
// run concurrently.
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
