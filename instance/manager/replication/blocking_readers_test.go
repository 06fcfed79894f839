package replication

import (
	"context"
	"database/sql"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

// scripted has the reader 1, and from the first check on also the writer 2.
type scripted struct {
	reads  int
	waits  func(check int) bool
	killed []uint64
}

func (s *scripted) Locks(context.Context) (mysql.Locks, error) {
	l := mysql.Locks{Clients: []uint64{1, 2}[:min(s.reads+1, 2)]}
	if s.waits(s.reads) {
		l.Waiting = []uint64{2}
	}
	s.reads++
	return l, nil
}

func (s *scripted) KillSessions(_ context.Context, ids []uint64) error {
	s.killed = ids
	return nil
}

func TestWhenReadersAreDisconnected(t *testing.T) {
	for name, tc := range map[string]struct {
		waits  func(int) bool
		killed []uint64
	}{
		"a wait lasts":             {func(check int) bool { return check > 5 }, []uint64{1}},
		"waits are brief":          {func(check int) bool { return check%2 == 1 }, nil},
		"a wait begins much later": {func(check int) bool { return check > checks }, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, s := gomega.NewWithT(t), &scripted{waits: tc.waits}
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			w := newReaderWatcher(s, logr.Discard())
			w.BeforeWrites(ctx)
			g.Expect(w.Run(ctx)).To(gomega.Succeed())
			g.Expect(s.killed).To(gomega.Equal(tc.killed), name)
		})
	}
}

func TestALockFromBeforeThePromotionDoesNotBlockWrites(t *testing.T) {
	mysqltest.Extended(t)
	g, ctx, s := gomega.NewWithT(t), t.Context(), mysqltest.Start(t, "a", mysqltest.Options{})
	g.SetDefaultEventuallyTimeout(time.Minute)
	g.Expect(s.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id SERIAL PRIMARY KEY)", "CREATE USER client@'%' IDENTIFIED BY 'x'",
		"GRANT ALL ON app.* TO client@'%'", "GRANT RELOAD ON *.* TO client@'%'")
	connect := func() *sql.Conn {
		c, err := s.Client(t, "client", "x").Conn(ctx)
		g.Expect(err).NotTo(gomega.HaveOccurred())
		return c
	}
	w := newReaderWatcher(s.SQL, logr.Discard())
	go func() { _ = w.Run(ctx) }()

	for lock, global := range map[string]bool{"FLUSH TABLES WITH READ LOCK": true, "LOCK TABLES app.t READ": false} {
		for _, then := range []string{"SELECT 1", "SELECT SLEEP(600)"} {
			reader := connect()
			g.Expect(reader.ExecContext(ctx, lock)).Error().NotTo(gomega.HaveOccurred())
			go func() { _, _ = reader.ExecContext(ctx, then) }()
			w.BeforeWrites(ctx)
			writer, wrote := connect(), make(chan error, 1)
			go func() {
				_, err := writer.ExecContext(ctx, "INSERT INTO app.t VALUES ()")
				wrote <- err
			}()
			g.Eventually(s.SQL.Locks).WithContext(ctx).WithTimeout(time.Minute).Should(gomega.And(gomega.HaveField("Waiting", gomega.HaveLen(1)), gomega.HaveField("Global", global)))
			g.Eventually(wrote).Should(gomega.Receive(gomega.BeNil()), lock)
		}
	}
}
