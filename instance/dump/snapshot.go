package dump

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	defaultWorkers = 4
	// extraSessions are the sessions that a snapshot needs besides its readers: one for control, and one for locks.
	extraSessions = 2
	// catalogAttempts is how often a snapshot is taken again because a definition changed around it.
	catalogAttempts = 3
	watchPeriod     = 500 * time.Millisecond
)

// SnapshotOptions configures OpenSnapshot.
type SnapshotOptions struct {
	Dialect *flavor.Dialect
	// Workers is the largest number of sessions that read rows. Default: 4.
	Workers int
	// Paused means that nothing commits on the server. The snapshot then takes no locks, and needs no binary log.
	Paused bool
	Log    logr.Logger

	// everything also reads databases, views, stored programs and accounts.
	everything bool
	// once is for a copy that will not replicate. The snapshot then has no Position.
	once bool
	// lockFirst skips the attempts without locks, in tests.
	lockFirst bool
}

// Snapshot is a number of sessions that all see the same transactions. It is not safe for concurrent use.
type Snapshot struct {
	// Position is exactly the set of transactions that the sessions see, including heartbeat writes.
	Position gtid.Set

	options SnapshotOptions
	db      *sql.DB
	dialect session.Dialect
	server  string
	control *session.Conn
	readers []*session.Conn
	catalog catalog
	// alterations is the value of countAlterations before the catalog was read.
	alterations string
}

// OpenSnapshot takes a snapshot of a server that may be under writes. The caller must close it, and should read it
// within an hour: the server disconnects idle sessions.
func OpenSnapshot(ctx context.Context, db *sql.DB, o SnapshotOptions) (*Snapshot, error) {
	s := &Snapshot{options: o, db: db, dialect: session.DialectOf(o.Dialect)}
	s.dialect.NeedsProviderTables = s.dialect.NeedsProviderTables && !o.once
	err := s.connect(ctx)
	if err == nil {
		for range catalogAttempts {
			if err = s.take(ctx); !errors.Is(err, schema.ErrSchemaChanged) {
				break
			}
		}
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close disconnects all sessions.
func (s *Snapshot) Close() {
	session.CloseAll(s.readers)
	if s.control != nil {
		s.control.Close()
	}
}

// workersFor limits the number of workers to what the pool allows beside the reserved sessions.
func workersFor(db *sql.DB, wanted, reserved int) (int, error) {
	wanted = max(cmp.Or(wanted, defaultWorkers), 1)
	limit := db.Stats().MaxOpenConnections
	switch {
	case limit == 0:
		return wanted, nil
	case limit <= reserved:
		return 0, fmt.Errorf("the connection pool allows %d connections, but at least %d are needed", limit, reserved+1)
	}
	return min(wanted, limit-reserved), nil
}

func (s *Snapshot) connect(ctx context.Context) error {
	workers, err := workersFor(s.db, s.options.Workers, extraSessions)
	if err != nil {
		return err
	}
	if s.control, err = s.open(ctx); err != nil {
		return err
	}
	for range workers {
		reader, err := s.open(ctx)
		if len(s.readers) > 0 && sqlconn.HasErrno(err, errno.TooManyConnections, errno.UserConnections, errno.UserLimit) {
			s.keepReaders(s.readers[:max(len(s.readers)-1, 1)]) // leaves a connection for the locks
			s.options.Log.Info("Reading with fewer sessions, because the server allows no more connections", "sessions", len(s.readers))
			break
		}
		if err != nil {
			return err
		}
		s.readers = append(s.readers, reader)
	}
	return nil
}

// keepReaders closes all other readers.
func (s *Snapshot) keepReaders(keep []*session.Conn) {
	for _, r := range s.readers {
		if !slices.Contains(keep, r) {
			r.Close()
		}
	}
	s.readers = keep
}

// open opens a session, and checks that it reached the same server as the others.
func (s *Snapshot) open(ctx context.Context) (*session.Conn, error) {
	c, err := session.Open(ctx, s.db, session.ReadVariables)
	if err != nil {
		return nil, err
	}
	server, err := c.Value(ctx, "SELECT CONCAT(@@hostname, ' with server_id ', @@server_id)")
	if s.server = cmp.Or(s.server, server); err == nil && server != s.server {
		err = fmt.Errorf("the address leads to both %s and %s; use the address of one server", s.server, server)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// take reads the catalog before and after it starts the snapshot. If both are equal, they belong to the snapshot.
func (s *Snapshot) take(ctx context.Context) (err error) {
	if s.alterations, err = s.countAlterations(ctx); err != nil {
		return err
	}
	if s.catalog, err = readCatalog(ctx, s.control, s.dialect, s.options.everything); err != nil {
		return err
	}
	if s.options.everything {
		if err := s.catalog.refuseUnsupported(); err != nil {
			return err
		}
	}
	if s.Position, err = s.synchronize(ctx); err != nil {
		return fmt.Errorf("taking a snapshot: %w", schema.AsSchemaChange(err))
	}
	after, err := readCatalog(ctx, s.control, s.dialect, s.options.everything)
	if err != nil {
		return err
	}
	if !after.equal(s.catalog) {
		return fmt.Errorf("%w (a definition or an account changed)", schema.ErrSchemaChanged)
	}
	s.catalog = after // has AUTO_INCREMENT counters that are not older than the snapshot
	if err := s.onReaders(ctx, "SAVEPOINT "+rows.Savepoint); err != nil {
		return err
	}
	return s.checkAlterations(ctx)
}

// onReaders runs a statement on all readers at once.
func (s *Snapshot) onReaders(ctx context.Context, statement string) error {
	var group errgroup.Group
	for _, r := range s.readers {
		group.Go(func() error { return r.Exec(ctx, statement) })
	}
	return group.Wait()
}

// countAlterations returns the server's counters of ALTER TABLE and RENAME TABLE. These statements can exchange tables,
// partitions or columns without a trace in any definition, and without an error in an older snapshot.
func (s *Snapshot) countAlterations(ctx context.Context) (string, error) {
	rows, err := s.control.Rows(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_alter_table', 'Com_rename_table')")
	if err != nil {
		return "", fmt.Errorf("reading the statement counters: %w", err)
	}
	if len(rows) != 2 {
		return "", errors.New("the server does not report Com_alter_table and Com_rename_table, so schema changes cannot be detected")
	}
	return fmt.Sprint(rows), nil
}

func (s *Snapshot) checkAlterations(ctx context.Context) error {
	now, err := s.countAlterations(ctx)
	if err == nil && now != s.alterations {
		return fmt.Errorf("%w (ALTER TABLE or RENAME TABLE ran)", schema.ErrSchemaChanged)
	}
	return err
}

// read distributes parts of tables over the readers, and closes the readers. DDL aborts it at once, because a statement
// that waits for a reader's metadata lock blocks the table's writers.
func (s *Snapshot) read(ctx context.Context, parts []rows.Part, visit func(ctx context.Context, worker int, p rows.Part) error) error {
	queue := make(chan rows.Part, len(parts))
	for _, p := range parts {
		queue <- p
	}
	close(queue)
	reading, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	var workers errgroup.Group
	for n, reader := range s.readers {
		workers.Go(func() error {
			defer reader.Close()
			for p := range queue {
				if err := visit(reading, n, p); err != nil {
					abort(fmt.Errorf("table %s: %w", p.Table, err))
					return err
				}
			}
			return nil
		})
	}
	done := make(chan error, 1)
	go func() { done <- workers.Wait() }()
	watch := time.NewTicker(watchPeriod)
	defer watch.Stop()
	for {
		select {
		case err := <-done:
			if err != nil {
				return context.Cause(reading)
			}
			return s.checkAlterations(ctx)
		case <-watch.C:
			if err := s.checkAlterations(reading); err != nil {
				abort(err)
			}
		}
	}
}

// plan divides the tables into parts, the largest first. A table is split only if it would otherwise finish last,
// because loading one table from several sessions is less efficient.
func (s *Snapshot) plan(ctx context.Context, tables []*schema.Table) ([]rows.Part, error) {
	var total int64
	for _, t := range tables {
		total += t.Bytes
	}
	var parts []rows.Part
	for _, t := range tables {
		var bounds []string
		if t.Bytes >= rows.SplitBytes && t.Bytes > total/int64(len(s.readers)) && len(t.Key) > 0 && t.Key[0].Integer() {
			key := t.Key[0].Quoted()
			row, err := s.control.Row(ctx, "SELECT MIN("+key+"), MAX("+key+") FROM "+t.String())
			if err != nil {
				return nil, fmt.Errorf("reading the key range of %s: %w", t, schema.AsSchemaChange(err))
			}
			bounds = rows.Divide(row[0], row[1], len(s.readers))
		}
		// The first and the last part are open, so the parts cover the snapshot whatever the bounds are.
		for i := range len(bounds) + 1 {
			p := rows.Part{Table: t, Bytes: t.Bytes / int64(len(bounds)+1)}
			if i > 0 {
				p.Conditions = append(p.Conditions, t.Key[0].Quoted()+" >= "+bounds[i-1])
			}
			if i < len(bounds) {
				p.Conditions = append(p.Conditions, t.Key[0].Quoted()+" < "+bounds[i])
			}
			parts = append(parts, p)
		}
	}
	slices.SortStableFunc(parts, func(a, b rows.Part) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return parts, nil
}
