package mysql_test

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestEventsThatMayHaveBeenDormantAreHeld(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	p.semiSync(t)
	expect := func(s *mysqltest.Server, enabled, held string) {
		t.Helper()
		keepEvents(t, s)
		p.Expect(s.Query(t, "SELECT COALESCE(GROUP_CONCAT(EVENT_NAME ORDER BY 1), '') FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'")).To(gomega.Equal(enabled))
		p.Expect(mysql.HeldEvents(s.SQL)).To(gomega.HaveValue(gomega.Equal(held)))
	}
	const hourly = " ON SCHEDULE EVERY 1 HOUR DO DO 1"
	p.a.Exec(t, "CREATE TABLE app.ran (n INT)", "CREATE EVENT app.dormant"+hourly, "CREATE EVENT app.live"+hourly, "CREATE EVENT app.paused"+hourly)

	t.Log("a cutover")
	p.pass(t, p.a, p.b)
	must(t, mysql.InheritEvents(t.Context(), p.b.SQL, [][2]string{{"app", "live"}, {"app", "paused"}}, [][2]string{{"app", "dormant"}}))
	expect(p.b, "live,paused", "app.dormant")

	t.Log("a failover before the record has the last changes")
	p.b.Exec(t, "CREATE EVENT app.once ON SCHEDULE AT NOW() + INTERVAL 3 SECOND ON COMPLETION PRESERVE DO INSERT INTO app.ran VALUES (1)")
	expect(p.b, "live,once,paused", "app.dormant")
	p.Eventually(func() string { return p.b.Query(t, "SELECT COUNT(*) FROM app.ran") }, waitTimeout).Should(gomega.Equal("1"))
	p.b.Exec(t, "ALTER EVENT app.paused DISABLE")
	p.pass(t, p.b, p.a)
	expect(p.a, "live", "app.dormant, app.once, app.paused")
	p.Expect(p.a.Query(t, "SELECT COUNT(*) FROM app.ran")).To(gomega.Equal("1"))

	t.Log("the user decides")
	resume := p.a.Query(t, "SELECT resume FROM heartbeat.held_events WHERE event_name = 'dormant'")
	p.a.Exec(t, strings.Split(resume, "; ")...)
	p.a.Exec(t, "DROP EVENT app.once", "DELETE FROM heartbeat.held_events WHERE event_name = 'paused'")
	expect(p.a, "dormant,live", "")

	if mysqltest.IsMySQL(t) {
		t.Log("the former primary's scheduler was off")
		must(t, p.a.SQL.Execute(t.Context(), "SET GLOBAL event_scheduler = OFF"))
		keepEvents(t, p.a)
		p.pass(t, p.a, p.b)
		expect(p.b, "", "app.dormant, app.live")
	}
}

func TestEventsOfALoadedDumpRunOrAreHeld(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	p.semiSync(t)
	const hourly = " ON SCHEDULE EVERY 1 HOUR"
	p.a.Exec(t, "CREATE EVENT app.live"+hourly+" DO DO 1", "CREATE EVENT app.paused"+hourly+" DISABLE DO DO 1")
	keepEvents(t, p.a)
	p.pass(t, p.a, p.b)
	ofReplica := p.b.Dump(t, "app") // its events are still as they were replicated
	keepEvents(t, p.b)
	ofPrimary := p.b.Dump(t, "app")
	load := func(dump string) (enabled string, held *string) {
		p.b.Exec(t, "DROP DATABASE app")
		keepEvents(t, p.b)
		_, err := p.b.Tool(t, "mysql", dump)
		must(t, err)
		keepEvents(t, p.b)
		return p.b.Query(t, "SELECT COALESCE(GROUP_CONCAT(EVENT_NAME), '') FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'"), mysql.HeldEvents(p.b.SQL)
	}

	enabled, _ := load(ofPrimary)
	p.Expect(enabled).To(gomega.Equal("live"), "the primary's dump, which the manual shows")
	enabled, held := load(ofReplica)
	p.Expect(enabled).To(gomega.BeEmpty(), "a replica does not know which events are paused")
	p.Expect(held).To(gomega.HaveValue(gomega.Equal("app.live, app.paused")))
}
