package dump

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// insert is one statement of the script of the rows.
type insert struct {
	// table is an index in the contents.
	table int
	sql   string
}

// inParallel runs feed, and gives each item that it sends to one of several sessions.
func inParallel[T any](ctx context.Context, m *importer, feed func(ctx context.Context, send func(T) error) error,
	do func(context.Context, *session.Conn, T) error,
) error {
	workers, err := workersFor(m.Target, 0, 1)
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	queue := make(chan T)
	for range workers {
		group.Go(func() error {
			s, err := session.Open(ctx, m.Target, session.WriteVariables)
			if err != nil {
				return err
			}
			defer s.Close()
			for item := range queue {
				if err := do(ctx, s, item); err != nil {
					return err
				}
			}
			return nil
		})
	}
	group.Go(func() error {
		defer close(queue)
		return feed(ctx, func(item T) error {
			select {
			case queue <- item:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
	return group.Wait()
}

func (m *importer) loadRows(ctx context.Context) error {
	return inParallel(ctx, m, func(ctx context.Context, send func(insert) error) error {
		in := bufio.NewReaderSize(nil, 64<<10)
		for i, t := range m.contents.Tables {
			in.Reset(m.options.Rows(ctx, t.Offset, t.Length))
			for left := t.Length; left > 0; {
				sql, err := readInsert(in, t.Insert)
				if err != nil {
					return fmt.Errorf("reading the rows of %s: %w", t, err)
				}
				if err := send(insert{i, sql}); err != nil {
					return err
				}
				left -= int64(len(sql))
			}
		}
		return nil
	}, func(ctx context.Context, s *session.Conn, next insert) error {
		t := m.contents.Tables[next.table]
		return schema.WithSettings(ctx, s, schema.RowSettings{Zone: t.TimeZone, Modes: t.SQLModes}, func() error { return m.run(ctx, s, next) })
	})
}

// readInsert reads a statement with its line break. The names in its prefix may have line breaks too.
func readInsert(in *bufio.Reader, prefix string) (string, error) {
	var sql strings.Builder
	for {
		piece, err := in.ReadSlice('\n')
		sql.Write(piece)
		switch {
		case errors.Is(err, bufio.ErrBufferFull), err == nil && sql.Len() <= len(prefix):
		case err == nil && strings.HasPrefix(sql.String(), prefix):
			return sql.String(), nil
		case err == nil, errors.Is(err, io.EOF):
			return "", protocol.Failf(protocol.CauseObjectDamaged, "the script does not match the backup's table of contents; use another backup")
		default:
			return "", err
		}
	}
}

// run loads one statement. The server turns most bad values into warnings; checkRows finds their effect.
func (m *importer) run(ctx context.Context, s *session.Conn, next insert) error {
	t := m.contents.Tables[next.table]
	err := s.Exec(ctx, next.sql)
	if sqlconn.HasErrno(err, errno.TableFull) {
		return protocol.Failf(protocol.CauseVolumeFull, "loading %s: %v; use a larger volume", t, err)
	}
	if err != nil {
		return protocol.Failf(protocol.CauseImportFailed, "loading %s: %.500s", t, strings.ToValidUTF8(err.Error(), "?"))
	}
	warnings, err := s.Rows(ctx, "SHOW WARNINGS LIMIT 1")
	if len(warnings) > 0 {
		m.mu.Lock()
		m.warnings[next.table] = cmp.Or(m.warnings[next.table], warnings[0][2])
		m.mu.Unlock()
	}
	m.options.Loaded(int64(len(next.sql)))
	return err
}

// checkRows reads every table back, and compares it with the source's.
func (m *importer) checkRows(ctx context.Context) error {
	return inParallel(ctx, m, func(_ context.Context, send func(int) error) error {
		for i, t := range m.contents.Tables {
			if t.Check == "" {
				continue
			}
			if err := send(i); err != nil {
				return err
			}
		}
		return nil
	}, m.compare)
}

func (m *importer) compare(ctx context.Context, s *session.Conn, table int) error {
	t, got := m.contents.Tables[table], rows.NewSummer()
	if err := s.Each(ctx, t.Check, got.AddRow); err != nil {
		return fmt.Errorf("checking table %s: %w", t, err)
	}
	m.options.Checked(t.Length)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.result.Tables, m.result.Rows = m.result.Tables+1, m.result.Rows+got.Rows
	if got.Rows != t.Rows || got.String() != t.Checksum {
		why := cmp.Or(m.warnings[table], "a stored generated column may depend on session settings or on the server, and MariaDB has no -0")
		m.refused.add("table "+t.String(), fmt.Sprintf("its %d rows differ from the source's %d (%.200s)", got.Rows, t.Rows, why), "change that column or value")
	}
	return nil
}
