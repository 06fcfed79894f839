package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// The code in facts*.go reads the state of a server into the form in which it is reported. No read waits for a commit: the state
// matters most while commits are stalled.

// factReader reads one server. It is safe for concurrent use.
type factReader struct {
	Dialect *flavor.Dialect
	// DB must allow several statements in one query.
	DB *sql.DB
	// KeepUsers are the accounts of the Cluster's own replicas.
	KeepUsers []string
	// BinlogDir has the binary logs. It may be empty.
	BinlogDir string

	beats          factBeats
	oldestLog      Cached[oldestLog]
	readOnlyAdmins Cached[[]string]
}

// cachedFor returns the policy for a query that can block behind a stalled commit.
func cachedFor(maxAge time.Duration) CachePolicy {
	return CachePolicy{MaxAge: maxAge, Wait: 100 * time.Millisecond}
}

// Forget drops what was cached about the server, which has been started again.
func (f *factReader) Forget() {
	f.oldestLog.Expire()
	f.readOnlyAdmins.Expire()
}

// Read returns the server's state. variables is the statement that lists the variables for semiSyncFacts.
func (f *factReader) Read(ctx context.Context, names flavor.SemiSync, variables string) (*protocol.MySQL, error) {
	results, err := sqlconn.NamedResults(ctx, f.DB, f.Dialect.Facts.Read+"; "+variables+"; "+f.Dialect.Facts.SemiSyncStatus)
	if err != nil {
		return nil, err
	}
	own := len(results) - 2
	if own < 1 {
		return nil, fmt.Errorf("unexpected number of result sets: %d", len(results))
	}
	semiSync, err := semiSyncFacts(f.Dialect, names, results[own], results[own+1])
	if err != nil {
		return nil, err
	}
	if f.Dialect.Facts.Positions != nil {
		return f.positions(ctx, results[:own], semiSync)
	}
	m, err := f.sets(results[:own])
	if err != nil {
		return nil, err
	}
	if m.SemiSync = semiSync; semiSync.SourceEnabled {
		if m.SemiSync.Outsiders, err = f.externalAckers(ctx); err != nil {
			return nil, err
		}
	}
	if r := m.Replication; r != nil && r.SQLErrno != 0 {
		r.SQLError = cmp.Or(f.workersError(ctx), r.SQLError)
	}
	return m, nil
}

// ReadWith returns the global variables of a flavor with GTID sets, and the results of further statements.
func (f *factReader) ReadWith(ctx context.Context, statements string) (*protocol.MySQL, [][]map[string]string, error) {
	results, err := sqlconn.NamedResults(ctx, f.DB, f.Dialect.Facts.Globals+"; "+statements)
	if err != nil {
		return nil, nil, err
	}
	if len(results[0]) != 1 {
		return nil, nil, fmt.Errorf("unexpected number of rows: %d", len(results[0]))
	}
	m, err := globalFacts(f.Dialect, results[0][0])
	if err == nil && !m.ReadOnly {
		m.Committing, err = parseOwned(results[0][0]["owned"])
	}
	return m, results[1:], err
}
