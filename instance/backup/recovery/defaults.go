package recovery

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/reserved"
)

// defaults notices that the source created tables under other defaults than the replay does.
type defaults struct {
	// own and storage are those of the replaying server at its start.
	own     format.TableDefaults
	storage map[Table]storage
	// otherEngine and otherRowFormat are set once a chunk has another default.
	otherEngine, otherRowFormat bool
}

// storage changes when a table is created or rebuilt.
type storage struct{ engine, rowFormat, options, created string }

func (s *Server) readDefaults(ctx context.Context) (err error) {
	own := &s.defaults.own
	if err := s.Session.QueryRowContext(ctx, format.ReadTableDefaults).Scan(&own.Engine, &own.RowFormat); err != nil {
		return fmt.Errorf("reading the defaults of tables: %w", err)
	}
	s.defaults.storage, err = s.readStorage(ctx)
	return err
}

func (s *Server) readStorage(ctx context.Context) (map[Table]storage, error) {
	rows, err := s.Rows(ctx, "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, ENGINE AS engine, ROW_FORMAT AS layout, LOWER(CREATE_OPTIONS) AS options,"+
		" CREATE_TIME AS created"+fromTables+reserved.ServerSchemas().SQL())
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	all := make(map[Table]storage, len(rows))
	for _, r := range rows {
		all[Table{r["db"], r["name"]}] = storage{r["engine"], r["layout"], r["options"], r["created"]}
	}
	return all, nil
}

// watch passes chunks on, and compares their defaults.
func (d *defaults) watch(chunks iter.Seq2[repository.Events, error]) iter.Seq2[repository.Events, error] {
	return func(yield func(repository.Events, error) bool) {
		chunks(func(e repository.Events, err error) bool {
			if source := e.Chunk.Defaults; source != (format.TableDefaults{}) {
				d.otherEngine = d.otherEngine || !strings.EqualFold(source.Engine, d.own.Engine)
				d.otherRowFormat = d.otherRowFormat || !strings.EqualFold(source.RowFormat, d.own.RowFormat)
			}
			return yield(e, err)
		})
	}
}

// Reformatted lists the tables that replay has created or rebuilt, and that may have another engine or row format than
// they had on the source.
func (s *Server) Reformatted(ctx context.Context) ([]Table, error) {
	d := s.defaults
	if !d.otherEngine && !d.otherRowFormat && !s.rules.dropped {
		return nil, nil
	}
	all, err := s.readStorage(ctx)
	var tables []Table
	for t, now := range all {
		if now != d.storage[t] && (d.otherEngine || !strings.Contains(now.options, "row_format=")) {
			tables = append(tables, t)
		}
	}
	return union(tables, nil), err
}
