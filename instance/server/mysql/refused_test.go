package mysql_test

import (
	"database/sql"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

func onlyRefusedWritersAreDisconnected(t *testing.T, p *pair) {
	p.a.Exec(t, "CREATE USER misled@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO misled@'%'")
	p.caughtUp(t, p.a, p.b)
	killRefusedWriters(t, p.b)
}

func TestMariaDBFindsRefusedWriters(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "MariaDB's statement history")
	mysqltest.Extended(t)
	t.Parallel()
	s := mysqltest.Start(t, "history", mysqltest.Options{})
	must(t, s.SQL.OpenWrites(t.Context()))
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY, v INT)",
		"CREATE USER misled@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO misled@'%'")
	must(t, s.SQL.SetReadOnly(t.Context()))
	killRefusedWriters(t, s)
}

// killRefusedWriters needs a read-only server with the account misled and the table app.t.
func killRefusedWriters(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	g, ctx := gomega.NewWithT(t), t.Context()
	must(t, s.SQL.AdmitClients(ctx))
	// failing opens a session in which a statement other than the last has failed.
	failing := func(db *sql.DB, statement string, args ...any) *sql.Conn {
		c, err := db.Conn(ctx)
		must(t, err)
		t.Cleanup(func() { _ = c.Close() })
		g.Expect(c.ExecContext(ctx, statement, args...)).Error().To(gomega.HaveOccurred())
		g.Expect(c.ExecContext(ctx, "ROLLBACK")).Error().NotTo(gomega.HaveOccurred())
		return c
	}
	app := s.Client(t, "misled", "x")
	reader, local := failing(app, "SELECT * FROM app.nothing"), failing(s.DB(t), "INSERT INTO app.t (v) VALUES (1)")
	g.Expect(s.SQL.RefusedWriters(ctx)).To(gomega.BeEmpty())

	plain, prepared := failing(app, "INSERT INTO app.t (v) VALUES (1)"), failing(app, "INSERT INTO app.t (v) VALUES (?)", 1)
	g.Expect(s.SQL.RefusedWriters(ctx)).To(gomega.HaveLen(2))
	must(t, s.SQL.KillRefusedWriters(ctx))
	for _, c := range []*sql.Conn{plain, prepared} {
		g.Expect(c.PingContext(ctx)).NotTo(gomega.Succeed())
	}
	for _, c := range []*sql.Conn{reader, local} {
		g.Expect(c.PingContext(ctx)).To(gomega.Succeed())
	}
}
