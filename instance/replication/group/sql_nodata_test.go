package group_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/nodata"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAMemberRejoinsAfterAFlush(t *testing.T) {
	mysqltest.Extended(t)
	is, g := gomega.NewWithT(t), newGroup(t)
	g.form(t)
	g.c.Exec(t, "FLUSH STATUS")
	executed := g.c.read(t).Executed
	g.a.await(t, "a member's statement replicated", func(s *protocol.MySQL) bool { return s.Executed.Contains(executed) })

	must(t, g.c.sql.Leave(t.Context()))
	g.c.Exec(t, "FLUSH STATUS")
	extra, finder := g.c.read(t).Executed.Minus(g.a.read(t).Executed), nodata.Finder{Dir: g.c.Layout.Binlog}
	is.Expect(extra.Count()).To(gomega.BeEquivalentTo(1))
	is.Eventually(func() (*protocol.MySQL, error) { return finder.Read(t.Context(), g.c.sql.Read) }, timeout, poll).
		Should(gomega.HaveField("WithoutData", extra))
	must(t, g.a.SQL.CommitEmpty(t.Context(), extra, time.Now()))
	g.join(t, g.c)
}
