package mysql_test

import (
	"context"
	"database/sql"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// After the switchover, a follows b.
func cleanStopDoesNotWait(t *testing.T, p *pair) {
	stop := func(s *mysqltest.Server) {
		t.Helper()
		idle := s.DB(t)
		must(t, idle.PingContext(t.Context()))
		read(t, s)
		must(t, s.SQL.Ask(t.Context(), "SHOW GLOBAL STATUS", func([]string, []sql.RawBytes) {})) // as a scrape does
		began := time.Now()
		must(t, s.Supervisor.Stop(t.Context()))
		t.Logf("%s stopped after %v", s.Name, time.Since(began))
		if exit := s.Supervisor.State().LastExit; exit != "exit code 0" {
			t.Errorf("%s: %s", s.Name, exit)
		}
		s.Run(t)
	}
	connected := func() bool { return read(t, p.a).Replication.Connected }
	must(t, p.b.SQL.Demote(t.Context(), demoteNow))
	stop(p.b)
	p.Eventually(connected).WithTimeout(waitTimeout).Should(gomega.BeTrue(), "the replica comes back by itself")
	stop(p.a)
	must(t, p.a.SQL.StartReplica(t.Context()))
	p.Eventually(connected).WithTimeout(waitTimeout).Should(gomega.BeTrue())
}

// mysqld would wait 2 s for any session, and 8 s more for a replica that reads the binary log or is about to.
func prepareStopKillsAllSessions(t *testing.T, p *pair) {
	s, ctx := p.a, t.Context()
	// Use the control account, whose sessions are not killed. Connect first, because a new connection may be dropped
	// while others are being killed.
	look, err := s.Local(t, mysqltest.Accounts.Control.User, mysqltest.Accounts.Control.Password).Conn(ctx)
	must(t, err)
	defer look.Close()
	must(t, s.DB(t).PingContext(ctx))
	read(t, s)
	must(t, s.SQL.Ask(ctx, "SHOW GLOBAL STATUS", func([]string, []sql.RawBytes) {})) // as a scrape does
	replica, err := s.Replica(t, p.client).Conn(ctx)
	must(t, err)
	defer replica.Close()
	must(t, s.SQL.PrepareStop(ctx))
	if replica.PingContext(ctx) == nil {
		t.Error("a replica that has just connected may still ask for the binary log")
	}
	p.Eventually(func() (left string, err error) {
		// b reconnects at once.
		err = look.QueryRowContext(ctx, `SELECT COALESCE(GROUP_CONCAT(user, ' ', command), '') FROM information_schema.processlist
			WHERE id <> CONNECTION_ID() AND command <> 'Daemon' AND user NOT IN ('system user', 'event_scheduler', 'unauthenticated user', ?)`, mysqltest.Accounts.Replication.User).Scan(&left)
		return left, err
	}).WithTimeout(waitTimeout).Should(gomega.BeEmpty())
	_, err = look.ExecContext(ctx, s.SQL.Dialect().Writes.AdmitClients)
	must(t, err)
	must(t, s.SQL.WaitReady(ctx))
}

// A former primary follows before its semi-sync source is disabled, and can be told to stop in between. Its applier
// then waits for an acknowledgement that no replica will send.
func TestAFormerPrimaryStopsWhileItsApplierWaitsForAnAcknowledgement(t *testing.T) {
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	must(t, p.b.SQL.TuneSemiSync(ctx, time.Hour, true))
	must(t, p.b.SQL.SetSemiSync(ctx, true, false, 1))
	p.a.Exec(t, "INSERT INTO app.t (v) VALUES (1)")
	p.Eventually(func() int { return read(t, p.b).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))

	stop, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	must(t, p.b.SQL.PrepareStop(stop))
	must(t, p.b.Supervisor.Stop(stop))
	p.Expect(p.b.Supervisor.State().LastExit).To(gomega.Equal("exit code 0"))

	p.b.Run(t)
	must(t, p.b.SQL.StartReplica(ctx))
	p.caughtUp(t, p.a, p.b)
	p.Expect(p.b.Query(t, "SELECT COUNT(*) FROM app.t")).To(gomega.Equal("1"))
}
