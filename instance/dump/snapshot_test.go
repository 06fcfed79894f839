package dump

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// ledger writes transactions that each add one row to two tables, so a GTID set determines the number of rows.
type ledger struct {
	base                gtid.Set
	commits, deadlocks  atomic.Int64
	longestMilliseconds atomic.Int64
	stop                func()
}

func startLedger(t *testing.T, source origin, writers int) *ledger {
	t.Helper()
	source.do(t, "CREATE DATABASE app", "CREATE TABLE app.a (id int AUTO_INCREMENT PRIMARY KEY)", "CREATE TABLE app.b (v int)")
	l := &ledger{base: source.position(t)}
	var stopped atomic.Bool
	var running sync.WaitGroup
	for n := range writers {
		s, order := serverOf(t, source.db), []string{"a", "b"}
		running.Go(func() {
			for !stopped.Load() {
				began := time.Now()
				err := s.Exec(context.Background(), "BEGIN", "INSERT INTO app."+order[n%2]+" VALUES ()", "INSERT INTO app."+order[1-n%2]+" VALUES ()", "COMMIT")
				l.longestMilliseconds.Store(max(l.longestMilliseconds.Load(), time.Since(began).Milliseconds()))
				switch {
				case sqlconn.HasErrno(err, errno.Deadlock):
					l.deadlocks.Add(1)
				case err != nil:
					t.Error(err)
					return
				default:
					l.commits.Add(1)
				}
			}
		})
	}
	l.stop = sync.OnceFunc(func() {
		stopped.Store(true)
		running.Wait()
		t.Logf("%d commits, %d deadlocks, longest transaction %d ms", l.commits.Load(), l.deadlocks.Load(), l.longestMilliseconds.Load())
	})
	t.Cleanup(l.stop)
	NewWithT(t).Eventually(l.commits.Load, time.Minute).Should(BeNumerically(">", 100))
	return l
}

// rowsAt returns the number of rows in each table at a position.
func (l *ledger) rowsAt(t *testing.T, position gtid.Set) string {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return fmt.Sprint(position.Minus(l.base).Count())
	}
	number := func(s gtid.Set) int {
		n, err := strconv.Atoi(strings.Split(s.String(), "-")[2])
		check(t, err)
		return n
	}
	return strconv.Itoa(number(position) - number(l.base))
}

const countLedger = "SELECT (SELECT COUNT(*) FROM app.a), (SELECT COUNT(*) FROM app.b)"

func TestPositionIsExactUnderWrites(t *testing.T) {
	mysqltest.Extended(t)
	for _, writers := range []int{1, 16} {
		t.Run(fmt.Sprint(writers, " writers"), func(t *testing.T) {
			g, source, target := NewWithT(t), startSource(t), startTarget(t)
			l := startLedger(t, source, writers)
			for i := range 6 {
				s, err := OpenSnapshot(t.Context(), source.hosted, SnapshotOptions{Dialect: mysqltest.Dialect(t), Log: mysqltest.Log(t, "snapshot"), lockFirst: i%2 == 1})
				check(t, err)
				rows := l.rowsAt(t, s.Position)
				t.Logf("%d readers at %s rows", len(s.readers), rows)
				for _, reader := range s.readers {
					g.Expect(reader.Row(t.Context(), countLedger)).To(Equal([]string{rows, rows}))
				}
				s.Close()
			}
			got, err := copyInto(t.Context(), t, source, target)
			check(t, err)
			rows := l.rowsAt(t, got.position)
			g.Expect(target.Row(t.Context(), countLedger)).To(Equal([]string{rows, rows}))
		})
	}
}

func TestSnapshotOnABusyServer(t *testing.T) {
	mysqltest.Extended(t)
	source := startSource(t)
	source.do(t, "CREATE DATABASE app", "USE app")
	open := func(t *testing.T) *Snapshot {
		t.Helper()
		s, err := OpenSnapshot(t.Context(), source.hosted, SnapshotOptions{Dialect: mysqltest.Dialect(t)})
		check(t, err)
		t.Cleanup(s.Close)
		return s
	}
	reset := func(t *testing.T) {
		t.Helper()
		source.do(t, "DROP TABLE IF EXISTS a, b", "CREATE TABLE a (id int PRIMARY KEY)", "CREATE TABLE b LIKE a", "INSERT INTO a VALUES (1)", "INSERT INTO b VALUES (2)")
	}
	for _, ddl := range [][]string{
		{"RENAME TABLE a TO c, b TO a, c TO b"}, {"ALTER TABLE a ADD COLUMN v int"}, {"TRUNCATE TABLE a"}, {"DROP TABLE a"},
		{"DROP TABLE a", "CREATE TABLE a LIKE b"},
	} {
		t.Run(strings.Join(ddl, "; ")+" is an error", func(t *testing.T) {
			reset(t)
			s := open(t)
			source.do(t, ddl...)
			_, err := s.Checksums(t.Context(), nil)
			NewWithT(t).Expect(err).To(MatchError(schema.ErrSchemaChanged))
		})
	}
	t.Run("DDL that waits for a reader aborts the read", func(t *testing.T) {
		reset(t)
		s, altered := open(t), make(chan error, 1)
		err := s.read(t.Context(), []rows.Part{{Table: s.catalog.tables[0]}}, func(ctx context.Context, worker int, _ rows.Part) error {
			if err := s.readers[worker].Exec(ctx, "SELECT * FROM app.a"); err != nil {
				return err
			}
			go func() { altered <- source.Exec(t.Context(), "ALTER TABLE a ADD COLUMN v int") }()
			<-ctx.Done()
			return ctx.Err()
		})
		NewWithT(t).Expect(err).To(MatchError(schema.ErrSchemaChanged))
		check(t, <-altered)
	})
	t.Run("an open transaction does not prevent a snapshot, but locks give up", func(t *testing.T) {
		reset(t)
		g, writer := NewWithT(t), serverOf(t, source.db)
		writer.do(t, "BEGIN", "INSERT INTO app.b VALUES (3)")
		s := open(t)
		if mysqltest.IsMySQL(t) {
			_, err := s.tryWithLocks(t.Context(), "READ")
			g.Expect(err).To(MatchError(errBusy))
		}
		writer.do(t, "INSERT INTO app.a VALUES (3)", "COMMIT")
	})
	t.Run("a prepared XA transaction prevents a snapshot", func(t *testing.T) {
		reset(t)
		g, s, writer := NewWithT(t), open(t), serverOf(t, source.db)
		writer.do(t, "XA START 'x'", "INSERT INTO app.b VALUES (3)", "XA END 'x'", "XA PREPARE 'x'")
		_, err := s.tryWithoutLocks(t.Context(), 0)
		g.Expect(err).To(MatchError(errPreparedXA))
		if mysqltest.IsMySQL(t) {
			_, err = s.tryWithLocks(t.Context(), "READ")
			g.Expect(err).To(MatchError(errBusy))
		}
		writer.do(t, "XA COMMIT 'x'")
		g.Expect(open(t).Position.String()).To(Equal(source.position(t).String()))
	})
	t.Run("a connection limit reduces the readers", func(t *testing.T) {
		source.do(t, "CREATE USER few@localhost WITH MAX_USER_CONNECTIONS 4", strings.Replace(hostedGrant, "migrate", "few", 1))
		s, err := OpenSnapshot(t.Context(), mysqltest.Connect(t, source.get(t, "SELECT @@socket"), "few", ""), SnapshotOptions{Dialect: mysqltest.Dialect(t)})
		check(t, err)
		defer s.Close()
		NewWithT(t).Expect(s.readers).To(HaveLen(2))
	})
}
