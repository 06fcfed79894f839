package dump

import (
	"errors"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func startWithoutGTIDs(t *testing.T) origin {
	t.Helper()
	socket, _ := mysqltest.StartBitnami(t, mysqltest.Root(t))
	return originOf(t, mysqltest.Connect(t, socket, "root", ""), socket)
}

func TestReadersWithoutAPositionShareASnapshot(t *testing.T) {
	mysqltest.Extended(t)
	g, source := NewWithT(t), startWithoutGTIDs(t)
	readers := func() int {
		s, err := OpenSnapshot(t.Context(), source.hosted, SnapshotOptions{Dialect: mysqltest.Dialect(t), once: true})
		check(t, err)
		defer s.Close()
		first, err := s.readers[0].Value(t.Context(), countLedger)
		check(t, err)
		for _, reader := range s.readers {
			g.Expect(reader.Row(t.Context(), countLedger)).To(Equal([]string{first, first}))
		}
		return len(s.readers)
	}
	writers := startLedger(t, source, 2)
	g.Expect(readers()).To(Equal(1), "a writable server is not locked")
	source.do(t, "SET GLOBAL read_only = ON") // which the writers bypass
	for range 10 {
		readers()
	}
	writers.stop()

	source.do(t, "BEGIN", "INSERT INTO app.a VALUES ()")
	g.Expect(readers()).To(Equal(1), "an open transaction could commit between two readers")
	source.do(t, "ROLLBACK")
	if mysqltest.IsMySQL(t) {
		source.do(t, "SET GLOBAL super_read_only = ON")
	}
	g.Eventually(readers, "1m").Should(Equal(defaultWorkers), "a read-only server is read in parallel")
}

func TestCopyOnceNoticesEveryWriteAfterItsSnapshot(t *testing.T) {
	mysqltest.Extended(t)
	source, target := startWithoutGTIDs(t), startTarget(t)
	source.do(t, "CREATE DATABASE app", "CREATE TABLE app.t (id int PRIMARY KEY, v int)", fill("app.t", 3, "n, 0"),
		"CREATE TABLE app.p (id int PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2", "GRANT INSERT ON app.* TO migrate@localhost")
	for _, tc := range []struct {
		statement            string
		refused, allowWrites bool
		want                 error
	}{
		{statement: "SELECT COUNT(*) FROM app.t"},
		{statement: "INSERT INTO app.t VALUES (9, 9)", refused: true},
		{statement: "UPDATE app.t SET v = 1", want: ErrWritten},
		{statement: "UPDATE app.t SET v = 2", want: ErrWritten}, // within a second of the last one
		{statement: "UPDATE app.t SET v = 3", allowWrites: true},
		{statement: "INSERT INTO app.p VALUES (1)", want: ErrWritten},
		{statement: "DELETE FROM app.t WHERE id = 1", want: ErrWritten},
		{statement: "TRUNCATE app.t", want: ErrWritten},
		{statement: "DROP TABLE app.p", want: ErrWritten},
		{statement: "CREATE USER late", want: ErrWritten},
		{statement: "SET GLOBAL read_only = OFF", want: ErrWritten},
	} {
		source.do(t, "SET GLOBAL read_only = ON")
		target.do(t, "DROP DATABASE IF EXISTS app")
		afterTheRows := func(percent int32) {
			if percent < 100 {
				return
			}
			db := source.db
			if tc.refused {
				db = source.hosted
			}
			if _, err := db.ExecContext(t.Context(), tc.statement); (err != nil) != tc.refused {
				t.Errorf("%s returned %v, want a refusal: %t", tc.statement, err, tc.refused)
			}
		}
		o := Options{Source: source.hosted, Target: target.db, Dialect: mysqltest.Dialect(t), Progress: afterTheRows}
		if _, err := CopyOnce(t.Context(), o, tc.allowWrites); !errors.Is(err, tc.want) {
			t.Errorf("a copy during %s returned %v, want %v", tc.statement, err, tc.want)
		}
	}
}

func TestCopyOnceOutlastsARoundOfBitpokesOperator(t *testing.T) {
	mysqltest.Extended(t)
	g, source, target := NewWithT(t), startWithoutGTIDs(t), startTarget(t)
	source.do(t, "CREATE DATABASE sys_operator", "CREATE TABLE sys_operator.heartbeat (id int)", "SET GLOBAL read_only = ON")
	heartbeat := func(int32) {
		_, _ = source.db.ExecContext(t.Context(), "INSERT INTO sys_operator.heartbeat VALUES (1)")
	}
	copied, err := CopyOnce(t.Context(), Options{Source: source.hosted, Target: target.db, Dialect: mysqltest.Dialect(t), Progress: heartbeat}, false)
	g.Expect(err).NotTo(HaveOccurred(), "its heartbeat is no write")
	g.Expect(time.Since(copied.ConsistentAt)).To(BeNumerically(">", 10*time.Second))
}
