package group_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestAGroupOfThree(t *testing.T) {
	story(t, newGroup(t),
		part{"a new server is offline, and leaving it changes nothing", newServer},
		part{"members that refuse clients agree on a view", agreeOnAView},
		part{"only the primary is made writable again", makeWritable},
		part{"the primary changes despite an open transaction", changePrimary},
		part{"a member leaves despite a client's lock and applies its backlog", leaveWithBacklog},
		part{"it rejoins after a new password and new certificates", rejoinWithNewCredentials},
	)
}

func newServer(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	must(t, g.a.sql.Leave(t.Context()))
	must(t, g.a.sql.ApplyBacklog(t.Context()))
	s := g.a.read(t)
	is.Expect(*s.Group).To(gomega.Equal(protocol.Group{Name: mysqltest.GroupName, State: api.MemberOffline}))
	is.Expect(s.Held().IsEmpty() && s.SuperReadOnly && s.Offline).To(gomega.BeTrue(), "%+v", s)
}

func agreeOnAView(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	g.form(t)
	is.Expect(g.a.Query(t, "SELECT @@global.group_replication_bootstrap_group")).To(gomega.Equal("0"))
	view := g.c.read(t).Group.View
	is.Expect(view.Incarnation()).NotTo(gomega.BeEmpty())
	for _, m := range g.all() {
		must(t, m.sql.RefuseClients(t.Context()))
		must(t, m.sql.MakeReadOnly(t.Context())) // the primary must stay writable
		must(t, m.sql.Join(t.Context(), g.seeds()))
		s := m.await(t, "the protocol", func(s *protocol.MySQL) bool { return s.Group.Protocol != "" })
		is.Expect(s.Group.View).To(gomega.Equal(view))
		is.Expect(s.Group.Primary()).To(gomega.Equal("a"))
		is.Expect(s.Group.Members).To(gomega.HaveLen(3))
		is.Expect(*s.Group.Member(m.Name)).To(gomega.Equal(protocol.GroupMember{
			Instance: m.Name, ServerUUID: s.ServerUUID, State: api.MemberOnline, Primary: m == g.a, Version: mysqltest.Flavor(t).Version.String(),
		}))
		is.Expect(s.Writable()).To(gomega.Equal(m == g.a))
		is.Expect(s.Held().WithoutSource(mysqltest.GroupName).IsEmpty()).To(gomega.BeTrue(), "%s wrote %s", m.Name, s.Held())
	}
	must(t, g.a.sql.RaiseProtocol(t.Context(), mysqltest.Flavor(t).Version.String()))
	_, err := g.a.DB(t).ExecContext(t.Context(), "CREATE TABLE d.keyless (i INT)")
	is.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("sql_require_primary_key")))
}

func changePrimary(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	open := g.a.session(t, "BEGIN", insert)
	g.a.readsDuring(t, func(ctx context.Context) error { return g.a.sql.SetPrimary(ctx, g.b.read(t).ServerUUID, time.Second) })
	_, err := open.ExecContext(t.Context(), "COMMIT")
	is.Expect(err).To(gomega.HaveOccurred())
	g.b.await(t, "writable", (*protocol.MySQL).Writable)
	is.Expect(g.a.read(t).SuperReadOnly).To(gomega.BeTrue())
	is.Expect(g.b.Query(t, "SELECT COUNT(*) FROM d.t")).To(gomega.Equal("0"))
	is.Expect(g.b.sql.SetPrimary(t.Context(), "no'such", 0)).NotTo(gomega.Succeed())
	must(t, g.b.sql.SetPrimary(t.Context(), g.a.read(t).ServerUUID, 0))
	g.a.await(t, "writable", (*protocol.MySQL).Writable)
}

func leaveWithBacklog(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	g.c.backlog(t, g.a)
	is.Expect(g.c.sql.ApplyBacklog(t.Context())).To(gomega.MatchError(gomega.ContainSubstring("still a member")))
	g.c.readsDuring(t, g.c.sql.Leave)
	must(t, g.c.sql.ApplyBacklog(t.Context()))
	s := g.c.read(t)
	is.Expect(s.Group.State).To(gomega.Equal(api.MemberOffline))
	is.Expect(s.Group.View).To(gomega.BeEmpty())
	is.Expect(s.Unapplied().IsEmpty()).To(gomega.BeTrue())
	is.Expect(g.c.Query(t, "SELECT COUNT(*) FROM d.t")).To(gomega.Equal("10"))
}

func rejoinWithNewCredentials(t *testing.T, g *realGroup) {
	const password = `new'"\;é`
	alter := "ALTER USER " + flavor.Account(mysqltest.Accounts.Replication.User, "%") + " IDENTIFIED BY " + flavor.Quote(password)
	g.a.Exec(t, alter)
	g.c.Exec(t, "SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 0", alter, flavor.CloseForWrites)
	g.password.Store(new(password))
	g.options.PKI.Renew(t, strings.TrimPrefix(mysqltest.ReplicationSubject, "/CN="), time.Hour)
	for _, m := range g.all() {
		g.options.PKI.Renew(t, m.Name, time.Hour)
		must(t, m.SQL.ReloadTLS(t.Context()))
		must(t, m.sql.Login(t.Context()))
	}
	g.c.readsDuring(t, func(ctx context.Context) error { return g.c.sql.Join(ctx, g.seeds()) })
	g.a.Exec(t, insert)
	want := g.a.read(t).Executed
	g.c.await(t, "caught up", func(s *protocol.MySQL) bool { return s.Group.Serves() && want.Minus(s.Executed).IsEmpty() })
}
