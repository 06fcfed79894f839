package mysql_test

import (
	"database/sql"
	"sync"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/internal/testing/mysqltest"
	"cnmsql.co/operator/internal/sql/errno"
	"cnmsql.co/operator/internal/sql/sqlconn"
)

func TestTheReservedConnectionIsLeftToAdministrators(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*mysqltest.Server) error{
		"after a start":     func(*mysqltest.Server) error { return nil },
		"after a reconnect": func(s *mysqltest.Server) error { return s.SQL.Reconnect(t.Context()) },
	} {
		t.Run(name, func(t *testing.T) {
			g := gomega.NewWithT(t)
			s := mysqltest.Start(t, "full", mysqltest.Options{Parameters: map[string]string{"max_connections": "20"}})
			must(t, s.SQL.OpenWrites(t.Context()))
			s.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'")
			must(t, prepare(s))
			clients := s.Client(t, "client", "x")
			takeAll := func() {
				g.Eventually(func() uint16 {
					_, err := clients.Conn(t.Context())
					return sqlconn.Errno(err)
				}, waitTimeout, "1ms").Should(gomega.Equal(errno.TooManyConnections))
			}

			// Overlapping calls ask for more connections than the manager has. Those that get none fail.
			for range 20 {
				takeAll()
				var calls sync.WaitGroup
				for range 3 {
					calls.Go(func() { _, _ = s.SQL.Read(t.Context()) })
					calls.Go(func() { _, _ = s.SQL.Version(t.Context()) })
				}
				calls.Go(func() { _ = s.SQL.Ask(t.Context(), "SELECT 1", func([]string, []sql.RawBytes) {}) })
				calls.Wait()
			}

			admin := s.DB(t)
			g.Eventually(admin.PingContext, "10s").WithContext(t.Context()).Should(gomega.Succeed())
			read(t, s)
			must(t, s.SQL.Ask(t.Context(), "SELECT 1", func([]string, []sql.RawBytes) {}))
		})
	}
}
