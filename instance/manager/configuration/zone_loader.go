package configuration

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/timezone"
	"cnmsql.co/operator/internal/protocol"
)

// This file keeps the time zone tables of a running server loaded.
//
// Only the primary writes them, through the binary log. Statements that use a named zone carry the name to replicas
// and into a recovery, so the rows must precede them there.

const (
	checkEvery = 2 * time.Second
	// maxBackoff is the longest pause after an error.
	maxBackoff = time.Minute
	// reportAfter is how many errors in a row are reported. A change of primary causes one or two.
	reportAfter = 3
)

// zoneIntent is what the Cluster asks of this instance.
type zoneIntent struct {
	// Load is true if the Cluster needs the tables.
	Load bool
	// Once is true if the user has not asked for them. Tables that were complete are then left alone, because the user may be
	// replacing them with the output of mysql_tzinfo_to_sql.
	Once bool
	// Primary is true if the server is the writable primary.
	Primary bool
	// Running and Wanted are the named default_time_zone of the running and of the wanted my.cnf, or empty.
	Running, Wanted string
}

// zoneOptions configure a Loader.
type zoneOptions struct {
	Server *mysql.Server
	// Intent is the zero value while the server is not running.
	Intent func() zoneIntent
	// SetGlobal runs a statement that sets time_zone.
	SetGlobal func(ctx context.Context, statement string) error
	Log       logr.Logger
}

// zoneLoader loads the tables on the primary. On any instance, it applies a default_time_zone that the tables lacked when
// the server started.
type zoneLoader struct {
	o zoneOptions
	// complete is the number of names when none was last missing.
	complete string
	// filled is true once the tables have had every zone.
	filled bool

	mu sync.Mutex
	// known is the wanted zone, once the server has it.
	known      string
	deviations []protocol.Deviation
}

// newZoneLoader returns a Loader that is not running yet.
func newZoneLoader(o zoneOptions) *zoneLoader { return &zoneLoader{o: o} }

// Knows reports whether the server was seen to know the wanted zone. It is true for "".
func (l *zoneLoader) Knows(zone string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return zone == "" || zone == l.known
}

// Deviations returns what the last check found wrong.
func (l *zoneLoader) Deviations() []protocol.Deviation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.deviations
}

// Run checks the server until ctx is done.
func (l *zoneLoader) Run(ctx context.Context) error {
	first := clock.Backoff(checkEvery, maxBackoff)
	for backoff, failures := first, 0; ctx.Err() == nil; clock.Sleep(ctx, backoff.Step()) {
		intent := l.o.Intent()
		found, err := l.check(ctx, intent)
		if err == nil {
			backoff, failures = first, 0
		} else if failures++; failures == reportAfter {
			l.o.Log.Error(err, "cannot load the time zones; retrying")
		}
		if failures >= reportAfter {
			found = append(found, protocol.Deviation{Variable: "time_zone", Kind: protocol.DeviationTimeZonesMissing})
		}
		l.mu.Lock()
		l.deviations = found
		l.mu.Unlock()
	}
	return nil
}

func (l *zoneLoader) check(ctx context.Context, in zoneIntent) ([]protocol.Deviation, error) {
	if done := in.Once && l.filled; in.Load && in.Primary && !done {
		// Without enough replicas nothing can commit, which other conditions report.
		if err := l.load(ctx); err != nil && !errors.Is(err, mysql.ErrUnacknowledged) {
			return nil, err
		}
	}
	if in.Wanted == "" {
		return nil, nil
	}
	rows, err := mysql.Rows(ctx, l.o.Server, timezone.Inspect(in.Wanted))
	if err != nil {
		return nil, fmt.Errorf("reading the time zone: %w", err)
	}
	inUse, loaded := rows[0][0], rows[0][1] == "1"
	l.mu.Lock()
	if l.known = ""; loaded {
		l.known = in.Wanted
	}
	l.mu.Unlock()
	switch {
	case in.Running != in.Wanted || inUse != "SYSTEM":
		return nil, nil // A change of my.cnf is the reloader's to apply.
	case !loaded:
		return []protocol.Deviation{{Variable: "time_zone", Kind: protocol.DeviationTimeZonesMissing}}, nil
	}
	return nil, l.o.SetGlobal(ctx, timezone.SetDefault(in.Wanted))
}

func (l *zoneLoader) load(ctx context.Context) error {
	count, err := mysql.Rows(ctx, l.o.Server, timezone.Count)
	if err != nil {
		return fmt.Errorf("counting the time zones: %w", err)
	}
	if count[0][0] == l.complete {
		return nil
	}
	loaded, err := mysql.Rows(ctx, l.o.Server, timezone.ListLoaded)
	if err != nil {
		return fmt.Errorf("listing the time zones: %w", err)
	}
	statements, err := timezone.Statements(loaded)
	if err != nil {
		return err
	}
	if len(statements) == 0 {
		l.complete, l.filled = count[0][0], true
		return nil
	}
	if err := l.write(ctx, statements); err != nil {
		return fmt.Errorf("writing the time zone tables: %w", err)
	}
	l.filled = true
	l.o.Log.Info("loaded the time zones")
	return nil
}

func (l *zoneLoader) write(ctx context.Context, statements []string) error {
	// MariaDB's logged writes use an account with few privileges. The grant is local to this server, like the account.
	if writer := l.o.Server.Dialect().Events.Writer; writer != nil {
		for _, table := range timezone.Tables {
			grant := timezone.GrantLoading(table, flavor.Account(writer(api.AccountControl), "localhost"))
			if err := l.o.Server.Execute(ctx, grant); err != nil {
				return err
			}
		}
	}
	for _, statement := range statements {
		if err := mysql.WriteLogged(ctx, l.o.Server, false, func(exec func(string) error) error { return exec(statement) }); err != nil {
			return err
		}
	}
	return nil
}
