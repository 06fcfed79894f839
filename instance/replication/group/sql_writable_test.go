package group_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func makeWritable(t *testing.T, g *realGroup) {
	is := gomega.NewWithT(t)
	for _, variable := range []string{"read_only", "super_read_only"} {
		g.a.Exec(t, "SET GLOBAL "+variable+" = ON")
		must(t, g.a.sql.MakeWritable(t.Context()))
		is.Expect(g.a.read(t).Writable()).To(gomega.BeTrue(), variable)
	}
	is.Expect(g.b.sql.MakeWritable(t.Context())).NotTo(gomega.Succeed())
	is.Expect(g.b.read(t).SuperReadOnly).To(gomega.BeTrue())
}

func TestNoMemberIsMadeWritableWhileThePrimaryChanges(t *testing.T) {
	mysqltest.Extended(t)
	is, g := gomega.NewWithT(t), newGroup(t)
	is.Expect(g.a.sql.MakeWritable(t.Context())).NotTo(gomega.Succeed(), "outside a group")
	g.form(t)
	g.b.backlog(t, g.a)
	target, done := g.b.read(t).ServerUUID, make(chan error, 1)
	go func() { done <- g.a.sql.SetPrimary(t.Context(), target, time.Minute) }()
	is.Eventually(func() error { return g.a.sql.MakeWritable(t.Context()) }, timeout, poll).ShouldNot(gomega.Succeed())
	for _, m := range g.all() {
		is.Consistently(func() error { return m.sql.MakeWritable(t.Context()) }, time.Second, poll).ShouldNot(gomega.Succeed(), m.Name)
	}
	must(t, g.b.sql.DisconnectClients(t.Context()))
	must(t, <-done)
	g.b.await(t, "writable", (*protocol.MySQL).Writable)
	is.Eventually(func() error { return g.b.sql.MakeWritable(t.Context()) }, timeout, poll).Should(gomega.Succeed())
}
