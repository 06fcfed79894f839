package dump

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Readers are sessions that all see the same transactions, for a caller that lists and reads tables in its own way.
type Readers struct {
	Sessions []*sql.Conn
	// Position is exactly what they see, including heartbeat writes.
	Position gtid.Set
	// File and Offset are the same position in the binary log of a MariaDB server that is not paused.
	File   string
	Offset uint64
}

// OpenReaders is OpenSnapshot without a catalog. It may have to lock the tables, which are all that use InnoDB.
func OpenReaders(ctx context.Context, db *sql.DB, o SnapshotOptions, tables []schema.Name) (r Readers, err error) {
	s := &Snapshot{options: o, db: db, dialect: session.DialectOf(o.Dialect)}
	defer s.Close()
	for _, name := range tables {
		s.catalog.tables = append(s.catalog.tables, &schema.Table{Name: name, Kind: schema.KindTable, Engine: "InnoDB"})
	}
	if err := s.connect(ctx); err != nil {
		return r, err
	}
	if r.Position, err = s.synchronize(ctx); err != nil {
		return r, fmt.Errorf("taking a snapshot: %w", schema.AsSchemaChange(err))
	}
	if s.dialect.SnapshotPosition && !o.Paused {
		at, err := snapshotPosition(ctx, s.readers[0])
		if err == nil {
			r.File = at.file
			r.Offset, err = strconv.ParseUint(at.offset, 10, 64)
		}
		if err != nil {
			return r, fmt.Errorf("reading the position of a snapshot: %w", err)
		}
	}
	for _, reader := range s.readers {
		r.Sessions = append(r.Sessions, reader.Conn)
	}
	s.readers = nil
	return r, nil
}

// Close disconnects the sessions. It may be called more than once.
func (r *Readers) Close() {
	for _, conn := range r.Sessions {
		sqlconn.Discard(conn)
	}
}
