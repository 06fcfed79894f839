package mysql_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

const groupRelease = "KILL that releases a commit group"

// sessions counts the sessions that match a condition on the process list.
func sessions(t *testing.T, s *mysqltest.Server, condition string) func() string {
	return func() string {
		return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE "+condition)
	}
}

// waitingGroup starts n commits of clients in one commit group, which waits for an acknowledgement.
func waitingGroup(t *testing.T, s *mysqltest.Server, n int, before ...string) (results []<-chan error) {
	t.Helper()
	s.Exec(t, fmt.Sprintf("SET GLOBAL binlog_commit_wait_count = %d, binlog_commit_wait_usec = 60000000", n))
	for id := range n {
		c := client(t, s)
		must(t, <-later(c, before...))
		results = append(results, later(c, fmt.Sprintf("INSERT INTO app.t VALUES (%d, 1)", id)))
	}
	gomega.NewWithT(t).Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	s.Exec(t, "SET GLOBAL binlog_commit_wait_count = 0")
	return results
}

func successes(results []<-chan error) (n int) {
	for _, result := range results {
		if <-result == nil {
			n++
		}
	}
	return n
}

// demoteByKilling expects a step-down to kill the server, and waits until that runs again.
func demoteByKilling(t *testing.T, s *mysqltest.Server) {
	t.Helper()
	pid := s.Supervisor.State().Pid
	if err := s.SQL.Demote(t.Context(), demoteNow); !errors.Is(err, mysql.ErrCommitsInFlight) {
		t.Fatalf("Demote: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	_, err := s.Supervisor.Await(ctx, func(st mysqld.State) bool { return st.Pid != pid && st.Server == "running" })
	must(t, err)
}

// This is the behavior behind flavor.Capabilities.KillEndsAckWait.
func TestKillingAWaitingCommitReportsSuccessToItsGroup(t *testing.T) {
	mysqltest.OnlyMariaDB(t, groupRelease)
	mysqltest.Extended(t)
	t.Parallel()
	s := unacknowledged(t)
	// Each statement must reach its commit within the limit, also on busy cores. Otherwise the group stays incomplete.
	results := waitingGroup(t, s, 3, "SET max_statement_time = 3")
	gomega.NewWithT(t).Consistently(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(4*time.Second).
		Should(gomega.Equal(1), "max_statement_time does not end the wait")
	s.Exec(t, "KILL "+s.Query(t, "SELECT ID FROM information_schema.processlist WHERE STATE LIKE 'Waiting for semi-sync%'"))
	if n := successes(results); n != 2 {
		t.Errorf("%d of the 2 other commits succeeded", n)
	}
}

func TestASoftKillDoesNotReleaseACommitGroup(t *testing.T) {
	mysqltest.OnlyMariaDB(t, groupRelease)
	t.Parallel()
	g, s := gomega.NewWithT(t), unacknowledged(t)
	results := waitingGroup(t, s, 3)
	leader, err := strconv.ParseUint(s.Query(t, "SELECT ID FROM information_schema.processlist WHERE STATE LIKE 'Waiting for semi-sync%'"), 10, 64)
	must(t, err)
	s.Exec(t, s.SQL.Dialect().Sessions.KillSoftly(leader))
	g.Consistently(sessions(t, s, "USER = 'client' AND COMMAND = 'Query'")).WithTimeout(500 * time.Millisecond).Should(gomega.Equal("2"))
	g.Expect(s.Query(t, "SELECT COUNT(*) FROM app.t")).To(gomega.Equal("0"))
	demoteByKilling(t, s)
	g.Expect(successes(results)).To(gomega.BeZero())
}

// A dump that is being loaded holds its table lock between its statements too.
func TestAStepDownEndsAnIdleTableLockAndKeepsTheServer(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p := newPair(t)
	p.a.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	p.semiSync(t)
	loader := client(t, p.a)
	must(t, <-later(loader, "LOCK TABLES app.t WRITE", "INSERT INTO app.t (v) VALUES (1)"))
	queued := later(client(t, p.a), "INSERT INTO app.t (v) VALUES (2)")
	p.Eventually(sessions(t, p.a, "STATE = 'Waiting for table metadata lock'")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	must(t, p.a.SQL.Demote(t.Context(), demoteNow))
	<-queued
	p.Expect(<-later(loader, "INSERT INTO app.t (v) VALUES (3)")).To(gomega.HaveOccurred())
	p.caughtUp(t, p.a, p.b)
	p.Expect(p.a.Supervisor.State().Restarts).To(gomega.BeZero())
}

func TestNoStepReleasesACommitGroupThatWaitsForAnAcknowledgement(t *testing.T) {
	mysqltest.OnlyMariaDB(t, groupRelease)
	t.Parallel()
	g, s, ctx := gomega.NewWithT(t), unacknowledged(t), t.Context()
	before := read(t, s).Executed
	results := waitingGroup(t, s, 3)
	// The next group holds the binary log's lock while it waits for the first. The server can still be read.
	results = append(results, later(client(t, s), "INSERT INTO app.t VALUES (9, 1)"))
	g.Eventually(func() uint64 { return read(t, s).Executed.Count() }).WithTimeout(waitTimeout).Should(gomega.Equal(before.Count() + 4))
	fresh := mysql.Open(mysql.Options{
		Dialect: s.SQL.Dialect(), Socket: s.Socket, User: mysqltest.Accounts.Control.User,
		Password: func() (string, error) { return mysqltest.Accounts.Control.Password, nil },
	})
	defer fresh.Close()
	g.Expect(fresh.Read(ctx)).To(gomega.HaveField("SemiSync.Waiting", 1))

	for name, step := range map[string]func(context.Context) error{
		"KillClients": s.SQL.KillClients, "KillRefusedWriters": s.SQL.KillRefusedWriters, "PrepareStop": s.SQL.PrepareStop,
	} {
		g.Expect(step(ctx)).To(gomega.MatchError(mysql.ErrCommitsInFlight), name)
	}
	g.Expect(sessions(t, s, "USER = 'client' AND COMMAND = 'Query'")()).To(gomega.Equal("4"))

	demoteByKilling(t, s)
	g.Expect(successes(results)).To(gomega.BeZero(), "unacknowledged commits that were reported as successful")
	g.Expect(read(t, s).Closed()).To(gomega.BeTrue())
}

func TestAStepDownKillsALongStatementAndNotTheServer(t *testing.T) {
	mysqltest.OnlyMariaDB(t, groupRelease)
	t.Parallel()
	s := unacknowledged(t)
	for _, c := range []struct {
		statements []string
		semiSync   bool
	}{
		{[]string{"INSERT INTO app.t SELECT 1, SLEEP(600)"}, true},
		{[]string{"LOCK TABLES app.t WRITE", "DO SLEEP(600)"}, true},
		{[]string{"LOCK TABLES app.t WRITE", "DO SLEEP(600)"}, false},
	} {
		t.Run(c.statements[0], func(t *testing.T) {
			g, ctx := gomega.NewWithT(t), t.Context()
			must(t, s.SQL.SetSemiSync(ctx, c.semiSync, false, 1))
			must(t, s.SQL.OpenWrites(ctx))
			open := client(t, s)
			must(t, <-later(open, "BEGIN", "SELECT 1"))
			long := later(client(t, s), c.statements...)
			g.Eventually(sessions(t, s, "STATE = 'User sleep'")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
			must(t, s.SQL.Demote(ctx, demoteNow))
			g.Expect(<-long).To(gomega.HaveOccurred())
			g.Expect(<-later(open, "COMMIT")).To(gomega.HaveOccurred())
			g.Expect(s.Query(t, "SELECT COUNT(*) FROM app.t")).To(gomega.Equal("0"))
			g.Expect(s.Supervisor.State().Restarts).To(gomega.BeZero())
		})
	}
}

func TestAStepDownUnderAcknowledgedLoadKeepsTheServerAndEveryCommit(t *testing.T) {
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	p.a.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	p.semiSync(t)
	const writers = 8
	committed := make(chan int, writers)
	for range writers {
		c := client(t, p.a)
		go func() {
			n := 0
			for <-later(c, "INSERT INTO app.t (v) VALUES (1)") == nil {
				n++
			}
			committed <- n
		}()
	}
	p.Eventually(func() uint64 { return read(t, p.a).SemiSync.Done }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", 50))
	must(t, p.a.SQL.Demote(ctx, mysql.DemoteOptions{DrainAfter: waitTimeout / 2}))
	total := 0
	for range writers {
		total += <-committed
	}
	p.caughtUp(t, p.a, p.b)
	p.Expect(p.b.Query(t, fmt.Sprintf("SELECT COUNT(*) >= %d FROM app.t", total))).To(gomega.Equal("1"))
	p.Expect(p.a.Supervisor.State().Restarts).To(gomega.BeZero())
}
