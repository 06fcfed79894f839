package mysql_test

import (
	"errors"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestDemoteKillsTheServerInsteadOfReleasingBlockedCommits(t *testing.T) {
	mysqltest.OnlyMySQL(t, "rewind by the manager")
	t.Parallel()
	s := unacknowledged(t)
	waiter := later(client(t, s), "INSERT INTO app.t VALUES (1, 1)")
	gomega.NewWithT(t).Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	if err := s.SQL.Demote(t.Context(), mysql.DemoteOptions{KillIfBlocked: true}); !errors.Is(err, mysql.ErrCommitsBlocked) {
		t.Fatalf("got %v", err)
	}
	if err := <-waiter; err == nil {
		t.Error("the commit succeeded")
	}
}

func TestDemoteKillsTheServerForACommitThatBlocksDuringTheDrain(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "rewind by the manager")
	t.Parallel()
	g := gomega.NewWithT(t)
	s := unacknowledged(t)
	sessions := func(state string) func() string {
		return func() string {
			return s.Query(t, "SELECT COUNT(*) FROM information_schema.processlist WHERE STATE = '"+state+"'")
		}
	}
	open := client(t, s)
	must(t, <-later(open, "BEGIN", "INSERT INTO app.t VALUES (1, 1)"))
	// This statement keeps the switch to read-only waiting before it blocks commits.
	later(client(t, s), "INSERT INTO app.t VALUES (2, SLEEP(600))")
	g.Eventually(sessions("User sleep")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	demoted := make(chan error, 1)
	go func() {
		demoted <- s.SQL.Demote(t.Context(), mysql.DemoteOptions{DrainAfter: 3 * time.Second, KillIfBlocked: true})
	}()
	g.Eventually(sessions("Waiting for global read lock")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	commit := later(open, "COMMIT")
	if err := <-demoted; !errors.Is(err, mysql.ErrCommitsBlocked) {
		t.Fatalf("got %v", err)
	}
	if err := <-commit; err == nil {
		t.Error("the commit succeeded")
	}
}

func TestDemoteReleasesABlockedHeartbeatWrite(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "heartbeat write")
	t.Parallel()
	s := unacknowledged(t)
	must(t, s.SQL.SetSemiSync(t.Context(), false, false, 1))
	s.Exec(t, "GRANT SESSION_VARIABLES_ADMIN, REPLICATION_APPLIER ON *.* TO client@'%'")
	must(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
	// Stamp refuses to start without an acker, so a client writes under a heartbeat GTID.
	later(client(t, s), "SET gtid_next = '"+flavor.HeartbeatSource+":1'", "INSERT INTO app.t VALUES (1, 1)")
	gomega.NewWithT(t).Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	must(t, s.SQL.Demote(t.Context(), mysql.DemoteOptions{KillIfBlocked: true}))
	if !read(t, s).Closed() {
		t.Error("the server is not read-only")
	}
}
