package mysql_test

import (
	"database/sql"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/internal/mysqltest"
)

func onlyClientsWhoseWriteWasRefusedAreSentAway(t *testing.T, p *pair) {
	mysqltest.OnlyMySQL(t, "statement history by default")
	g, ctx := gomega.NewWithT(t), t.Context()
	p.a.Exec(t, "CREATE USER misled@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO misled@'%'")
	p.caughtUp(t, p.a, p.b)
	must(t, p.b.SQL.AdmitClients(ctx))
	// failing is a session with a statement that has failed, and is not its last.
	failing := func(db *sql.DB, statement string, args ...any) *sql.Conn {
		c, err := db.Conn(ctx)
		must(t, err)
		t.Cleanup(func() { _ = c.Close() })
		g.Expect(c.ExecContext(ctx, statement, args...)).Error().To(gomega.HaveOccurred())
		g.Expect(c.ExecContext(ctx, "ROLLBACK")).Error().NotTo(gomega.HaveOccurred())
		return c
	}
	app := p.b.Client(t, "misled", "x")
	reader, local := failing(app, "SELECT * FROM app.nothing"), failing(p.b.DB(t), "INSERT INTO app.t (v) VALUES (1)")
	g.Expect(p.b.SQL.RefusedWriters(ctx)).To(gomega.BeEmpty())

	plain, prepared := failing(app, "INSERT INTO app.t (v) VALUES (1)"), failing(app, "INSERT INTO app.t (v) VALUES (?)", 1)
	g.Expect(p.b.SQL.RefusedWriters(ctx)).To(gomega.HaveLen(2))
	must(t, p.b.SQL.KillRefusedWriters(ctx))
	for _, c := range []*sql.Conn{plain, prepared} {
		g.Expect(c.PingContext(ctx)).NotTo(gomega.Succeed())
	}
	for _, c := range []*sql.Conn{reader, local} {
		g.Expect(c.PingContext(ctx)).To(gomega.Succeed())
	}
}
