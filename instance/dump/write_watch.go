package dump

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// ErrWritten means that the source of CopyOnce may have changes that the copy lacks.
var ErrWritten = errors.New("the source did not stay read-only")

// writeWatch notices writes to a server without GTIDs, including those of accounts that bypass read_only. It has a single
// session, so a restart of the server is an error too.
//
// It relies on each table's UPDATE_TIME, because statement counters include the writes that read_only refuses. InnoDB
// forgets that time when it evicts a table from its cache.
type writeWatch struct {
	conn   *session.Conn
	before writeTraces
}

// writeTraces are what writes leave behind on a server.
type writeTraces struct {
	// updated has the UPDATE_TIME of the tables that have one. recent is true if one of them is the present second.
	updated map[schema.Name]string
	recent  bool
	// counters are those of the statements that change rows without setting that time.
	counters []string
}

// openWriteWatch must precede the snapshot. The caller closes its session.
func openWriteWatch(ctx context.Context, db *sql.DB) (*writeWatch, error) {
	conn, err := session.Open(ctx, db, session.ReadVariables)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	w := &writeWatch{conn: conn}
	if err = w.checkReadOnly(ctx); err == nil {
		w.before, err = w.traces(ctx)
	}
	// UPDATE_TIME has whole seconds, and a write after the snapshot must get another one.
	if w.before.recent && !clock.Sleep(ctx, time.Second) {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return w, nil
}

func (w *writeWatch) traces(ctx context.Context) (writeTraces, error) {
	tables, err := w.conn.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, UPDATE_TIME, UPDATE_TIME >= NOW() FROM information_schema.TABLES WHERE "+
		schema.UserTables+" AND TABLE_TYPE = 'BASE TABLE' AND TABLE_SCHEMA NOT IN "+reserved.OperatorSchemas().With(hosted.BitpokeSchema).SQL())
	if err != nil {
		return writeTraces{}, fmt.Errorf("reading when the source's tables were written: %w", err)
	}
	counters, err := w.conn.Rows(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_truncate', 'Com_alter_table', 'Com_rename_table')")
	if err != nil {
		return writeTraces{}, fmt.Errorf("reading the source's statement counters: %w", err)
	}
	t := writeTraces{updated: map[schema.Name]string{}, counters: slices.Concat(counters...)}
	for _, r := range tables {
		if r[2] != "" {
			t.updated[schema.Name{Schema: r[0], Name: r[1]}] = r[2]
			t.recent = t.recent || r[3] == "1"
		}
	}
	return t, nil
}

func (w *writeWatch) checkReadOnly(ctx context.Context) error {
	switch value, err := w.conn.Value(ctx, "SELECT @@global.read_only"); {
	case err != nil:
		return fmt.Errorf("reading the source's read_only: %w", err)
	case value == "0", value == "OFF": // an enumeration from MariaDB 12 on
		return fmt.Errorf("%w: read_only was turned off", ErrWritten)
	}
	return nil
}

// during runs work, and aborts it as soon as read_only is off.
func (w *writeWatch) during(ctx context.Context, work func(context.Context) error) error {
	group, running := errgroup.WithContext(ctx)
	working, done := context.WithCancel(running)
	defer done()
	group.Go(func() error {
		defer done()
		return work(running)
	})
	group.Go(func() error {
		for clock.Sleep(working, watchPeriod) {
			// The end of the work must not cancel a query, which would close the session.
			if err := w.checkReadOnly(running); err != nil {
				return err
			}
		}
		return nil
	})
	return group.Wait()
}

// finish returns ErrWritten if rows have changed since the watch was opened, or if read_only is off.
func (w *writeWatch) finish(ctx context.Context) error {
	now, err := w.traces(ctx)
	if err != nil {
		return err
	}
	var written []string
	for name, at := range now.updated {
		if at != w.before.updated[name] {
			written = append(written, name.String())
		}
	}
	slices.Sort(written)
	switch {
	case len(written) > 0:
		return fmt.Errorf("%w: a client wrote to %s", ErrWritten, someOf(written))
	case !slices.Equal(now.counters, w.before.counters):
		return fmt.Errorf("%w: a client ran TRUNCATE, ALTER or RENAME TABLE", ErrWritten)
	}
	return w.checkReadOnly(ctx)
}
