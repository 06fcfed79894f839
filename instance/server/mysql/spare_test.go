package mysql_test

import (
	"database/sql"
	"sync"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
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

func TestALostConnectionIsNotReplacedByTheReservedOne(t *testing.T) {
	t.Parallel()
	g := gomega.NewWithT(t)
	s := mysqltest.Start(t, "full", mysqltest.Options{Parameters: map[string]string{"max_connections": "20"}})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'")
	clients, admin := s.Client(t, "client", "x"), s.DB(t)
	admin.SetMaxIdleConns(0)
	scrape := func() error { return s.SQL.Ask(t.Context(), "SELECT 1", func([]string, []sql.RawBytes) {}) }
	s.Exec(t, "KILL "+s.Query(t, "SELECT ID FROM information_schema.processlist WHERE USER = 'cnmsql_control' AND DB = 'information_schema'"))

	calls := map[string]func() error{"scrape": scrape}
	if mysqltest.IsMySQL(t) {
		// Its connection is opened only now, as after a promotion.
		calls["heartbeat"] = func() error { return s.SQL.Stamp(t.Context(), 1) }
	}
	for name, call := range calls {
		g.Eventually(func() uint16 {
			_, err := clients.Conn(t.Context())
			return sqlconn.Errno(err)
		}, waitTimeout, "1ms").Should(gomega.Equal(errno.TooManyConnections))
		g.Eventually(call, waitTimeout).Should(gomega.Succeed(), name)
		g.Eventually(admin.PingContext, "10s").WithContext(t.Context()).Should(gomega.Succeed(), "root's login after the "+name)
	}

	// The manager works on while root stays logged in.
	admin.SetMaxIdleConns(1)
	g.Eventually(admin.PingContext, "10s").WithContext(t.Context()).Should(gomega.Succeed())
	read(t, s)
	for _, call := range calls {
		must(t, call())
	}
}
