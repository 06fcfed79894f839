package scheduler_test

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/replication/scheduler"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// The event's definer is the control account, which read_only does not bind.
func TestMariaDBRunsEventsOnlyAsTheWritablePrimary(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "event scheduler that ignores read_only")
	g, ctx := gomega.NewWithT(t), t.Context()
	s := mysqltest.Start(t, "a", mysqltest.Options{})
	// applyAs reports a role and a writable server, whatever the server's state is, and returns the scheduler's state.
	applyAs := func(name string) string {
		current := func() protocol.Report {
			return protocol.Report{Role: protocol.Role{Name: name}, MySQL: &protocol.MySQL{}}
		}
		g.Expect(scheduler.NewSwitch(s.SQL, current, logr.Discard()).Apply(ctx)).To(gomega.Succeed())
		return s.Query(t, "SELECT @@event_scheduler")
	}
	g.Expect(applyAs(role.Primary)).To(gomega.Equal("OFF"), "a stale report, on a read-only server")
	g.Expect(s.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	s.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.ran (at DATETIME(6))",
		"CREATE DEFINER = "+mysqltest.Accounts.Control.User+"@localhost EVENT app.e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO app.ran VALUES (NOW(6))")
	g.Expect(applyAs(role.Primary)).To(gomega.Equal("ON"))
	g.Eventually(func() string { return s.Query(t, "SELECT COUNT(*) > 0 FROM app.ran") }).WithTimeout(time.Minute).Should(gomega.Equal("1"))
	g.Expect(applyAs(role.Replica)).To(gomega.Equal("OFF"))
	g.Expect(applyAs(role.Primary)).To(gomega.Equal("ON"))

	stop, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	g.Expect(s.Supervisor.Stop(stop)).To(gomega.Succeed())
	s.Run(t)
	g.Expect(s.Query(t, "SELECT @@event_scheduler")).To(gomega.Equal("OFF"), "after a restart")
}
