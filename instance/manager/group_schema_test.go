package manager

import (
	driver "github.com/go-sql-driver/mysql"
	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
)

// migratesItsSchema follows the manual's section on primary keys, and loads the time zones.
func (g *testGroup) migratesItsSchema() {
	is := NewWithT(g.t)
	// Each statement has a new session, which takes the variable's present value.
	asApp := func(statement string) error {
		app := mysql.Open(mysql.Options{
			Socket: g.primary.paths().Socket(), User: "app", Password: func() (string, error) { return "app-secret", nil }, ServerSession: true,
		})
		defer app.Close()
		return app.Execute(g.t.Context(), statement)
	}
	failsWith := func(number uint16) OmegaMatcher { return MatchError(&driver.MySQLError{Number: number}) }
	is.Expect(asApp("CREATE TABLE app.migrated (id INT)")).To(failsWith(errno.TableWithoutPrimaryKey))

	g.api.Change(func(o *api.Cluster) {
		setParameter(o, "sql_require_primary_key", "OFF")
		o.Spec.MySQL.LoadTimeZones = new(true)
	})
	is.Eventually(g.primary.variable, groupTimeout).WithArguments("sql_require_primary_key").Should(Equal("OFF"))
	g.must(asApp("CREATE TABLE app.migrated (id INT)"))
	is.Expect(asApp("INSERT INTO app.migrated VALUES (0)")).To(failsWith(errno.RefusedByGroup))
	g.must(asApp("ALTER TABLE app.migrated ADD PRIMARY KEY (id)"))
	g.must(asApp("INSERT INTO app.migrated VALUES (1)"))
	g.primary.awaitTimeZones()
	executed := g.primary.commit()
	for _, m := range g.members {
		m.await("caught up", groupTimeout, func(r protocol.Report) bool { return online(r) && r.MySQL.Executed.Contains(executed) })
		is.Expect(m.column("SELECT id FROM app.migrated")).To(ConsistOf("1"))
		m.awaitTimeZones()
	}
}
