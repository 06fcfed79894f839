package provision_test

import (
	"context"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnInitializedServerAndItsCloneFormAGroup(t *testing.T) {
	mysqltest.Extended(t)
	g, ctx, o := gomega.NewWithT(t), t.Context(), mysqltest.NewGroup(t)
	// Outside a group and while catching up, this level would refuse the manager's statements.
	o.Group.Consistency = "BEFORE_AND_AFTER"
	accounts := mysqltest.Accounts
	accounts.Group = true
	provisioned := func(name string, donor *mysqltest.Server) (*mysqltest.Server, *group.SQL) {
		s := mysqltest.New(t, name, o)
		p, _ := plan(t, s)
		p.Accounts = func(context.Context) (provision.Accounts, error) { return accounts, nil }
		if donor != nil {
			p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
			p.Donor = func(context.Context) (flavor.Source, error) {
				return donor.Source(mysqltest.Pair{Cert: o.Group.TLS.Cert, Key: o.Group.TLS.Key}), nil
			}
		}
		ensure(t, p)
		return s, group.NewSQL(group.SQLOptions{
			SQL: s.SQL, User: accounts.Replication.User, Password: func() (string, error) { return accounts.Replication.Password, nil },
		})
	}
	state := func(s *group.SQL) *protocol.MySQL {
		m, err := s.Read(ctx)
		g.Expect(err).NotTo(gomega.HaveOccurred())
		return m
	}

	first, primary := provisioned("c1-1", nil)
	g.Expect(state(primary).SuperReadOnly).To(gomega.BeTrue())
	g.Expect(primary.Bootstrap(ctx)).To(gomega.Succeed())
	g.Eventually(func() bool { return state(primary).Writable() }, waitTimeout).Should(gomega.BeTrue())
	first.Exec(t, "CREATE TABLE my_app.t (i INT PRIMARY KEY)", "INSERT INTO my_app.t VALUES (1)")

	second, joiner := provisioned("c1-2", first)
	cloned := state(joiner)
	g.Expect(cloned.Group.Joined()).To(gomega.BeFalse())
	g.Expect(cloned.Held().String()).To(gomega.Equal(state(primary).Executed.String()))
	g.Expect(cloned.Unapplied().IsEmpty()).To(gomega.BeTrue())
	g.Expect(read(t, second).Replication).To(gomega.BeNil())

	first.Exec(t, "INSERT INTO my_app.t VALUES (2)")
	g.Expect(joiner.Join(ctx, []string{first.Address()})).To(gomega.Succeed())
	g.Eventually(func() bool { return state(joiner).Group.Serves() }, waitTimeout).Should(gomega.BeTrue())
	g.Expect(second.Query(t, "SELECT COUNT(*) FROM my_app.t")).To(gomega.Equal("2"))
	g.Expect(state(joiner).Held().Minus(state(primary).Executed).String()).To(gomega.BeEmpty())
}
