package group_test

import (
	"context"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestAGroupUnderFaults(t *testing.T) {
	mysqltest.Extended(t)
	g := newGroup(t)
	g.form(t)
	story(t, g,
		part{"a backlog survives a crash", crashWithBacklog},
		part{"a join that was given up cannot outlast a leave", abandonedJoin},
		part{"an applier's error is reported", applierError},
		part{"a new primary holds clients but not the manager, which ends their locks", heldPrimary},
		part{"the plugin clones a joiner whose transactions are purged", purgedLogs},
		part{"a minority stops, and the restarted group reuses its GTIDs", lostMajority},
	)
}

func crashWithBacklog(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	g.c.backlog(t, g.a)
	held := g.c.read(t).Held()
	g.c.Supervisor.Kill()
	s := g.c.awaitState(t, api.MemberOffline)
	is.Expect(s.Held().String()).To(gomega.Equal(held.String()))
	is.Expect(s.Unapplied().Count()).To(gomega.BeEquivalentTo(10))
	must(t, g.c.sql.ApplyBacklog(t.Context()))
	is.Expect(g.c.read(t).Executed.String()).To(gomega.Equal(held.String()))
	g.a.await(t, "c expelled", func(s *protocol.MySQL) bool { return len(s.Group.Members) == 2 })
}

func abandonedJoin(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	joined := make(chan error, 1)
	go func() { joined <- g.c.sql.Join(ctx, g.seeds()) }()
	starting := func() string {
		return g.c.Query(t, "SELECT COUNT(*) FROM performance_schema.threads WHERE PROCESSLIST_INFO = 'START GROUP_REPLICATION'")
	}
	is.Eventually(starting, timeout, poll).Should(gomega.Equal("1"))
	cancel()
	is.Expect(<-joined).To(gomega.MatchError(context.Canceled))
	g.c.readsDuring(t, g.c.sql.Leave)
	is.Expect(starting()).To(gomega.Equal("0"))
	is.Expect(g.c.read(t).Group.State).To(gomega.Equal(api.MemberOffline))
	g.join(t, g.c)
}

func applierError(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	locally := func(statement string) {
		g.c.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0", statement, flavor.CloseForWrites)
	}
	locally("INSERT INTO d.t VALUES (1000)")
	g.a.Exec(t, "INSERT INTO d.t VALUES (1000)")
	s := g.c.awaitState(t, api.MemberError)
	is.Expect(s.Group.ApplierErrno).To(gomega.Equal(1062))
	g.c.readsDuring(t, g.c.sql.Leave)
	is.Expect(g.c.sql.ApplyBacklog(t.Context())).To(gomega.MatchError(gomega.ContainSubstring("Duplicate entry")))
	locally("DELETE FROM d.t WHERE i = 1000")
	g.join(t, g.c)
	is.Expect(g.c.read(t).Group.ApplierErrno).To(gomega.BeZero())
}

func heldPrimary(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	must(t, g.c.sql.Leave(t.Context()))
	g.b.backlog(t, g.a)
	must(t, g.a.sql.Leave(t.Context()))
	s := g.b.await(t, "elected", func(s *protocol.MySQL) bool { return s.Group.Primary() == "b" })
	is.Expect(s.Writable()).To(gomega.BeFalse())

	count := make(chan error, 1)
	client := g.b.DB(t)
	go func() { count <- client.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM mysql.user").Scan(new(int)) }()
	is.Consistently(count, time.Second).ShouldNot(gomega.Receive())
	_, err := g.b.SQL.Account(t.Context(), "root", "localhost")
	must(t, err)

	is.Expect(g.b.sql.ApplierLocked(t.Context())).To(gomega.BeTrue())
	must(t, g.b.sql.DisconnectClients(t.Context()))
	is.Eventually(count, timeout).Should(gomega.Receive())
	g.b.await(t, "writable", (*protocol.MySQL).Writable)
	g.join(t, g.a)
	g.join(t, g.c)
}

// No option turns this off, which is why callers compare a server with the donors before they join it.
func purgedLogs(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	must(t, g.c.sql.Leave(t.Context()))
	g.b.Exec(t, insert)
	want := g.b.read(t).Executed
	for _, m := range []realMember{g.a, g.b} {
		m.await(t, "caught up", func(s *protocol.MySQL) bool { return s.Executed.Contains(want) })
		m.Exec(t, "FLUSH NO_WRITE_TO_BINLOG BINARY LOGS")
		is.Eventually(func() bool {
			m.Exec(t, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
			return m.read(t).Purged.Contains(want)
		}, timeout, poll).Should(gomega.BeTrue())
	}
	must(t, g.c.sql.Join(t.Context(), g.seeds()))
	g.c.await(t, "restarted on the clone", func(s *protocol.MySQL) bool {
		return s.Group.State == api.MemberOffline && s.SuperReadOnly && s.Executed.Contains(want)
	})
	g.join(t, g.c)
}

func lostMajority(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	before := g.b.read(t)
	// a leaves before the last commit, which b and c have.
	must(t, g.a.sql.Leave(t.Context()))
	must(t, g.a.sql.ApplyBacklog(t.Context()))
	g.b.Exec(t, insert)
	lost := g.b.read(t).Executed.Minus(g.a.read(t).Held())
	g.c.Hang(t)
	g.b.await(t, "no majority", func(s *protocol.MySQL) bool { return s.Group.Joined() && !s.Group.HasMajority() })
	g.b.readsDuring(t, func(ctx context.Context) error {
		_, err := g.b.DB(t).ExecContext(ctx, insert)
		is.Expect(err).To(gomega.HaveOccurred(), "a commit without a majority")
		return nil
	})
	is.Expect(g.b.awaitState(t, api.MemberError).Group.Members).To(gomega.BeEmpty())
	g.b.readsDuring(t, g.b.sql.Leave)
	must(t, g.b.sql.ApplyBacklog(t.Context()))

	must(t, g.a.sql.Bootstrap(t.Context()))
	s := g.a.await(t, "writable", (*protocol.MySQL).Writable)
	is.Expect(s.Group.View.Incarnation()).NotTo(gomega.Equal(before.Group.View.Incarnation()))
	g.a.Exec(t, insert, insert, insert)
	is.Expect(lost.IsEmpty()).To(gomega.BeFalse())
	is.Expect(lost.Minus(g.a.read(t).Executed).String()).To(gomega.BeEmpty(), "other transactions have the GTIDs of the lost ones")
}
