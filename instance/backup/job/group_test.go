package job_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// bootstrap makes a server the writable primary of a new group.
func bootstrap(t *testing.T, s *mysqltest.Server, replication provision.Account) *group.SQL {
	t.Helper()
	member := group.NewSQL(group.SQLOptions{SQL: s.SQL, User: replication.User, Password: func() (string, error) { return replication.Password, nil }})
	check(t, member.Bootstrap(t.Context()))
	gomega.NewWithT(t).Eventually(member.Read, timeout).WithContext(t.Context()).Should(gomega.Satisfy((*protocol.MySQL).Writable))
	check(t, member.AdmitClients(t.Context()))
	return member
}

func TestTheArchiveOfAGroupIsRecoveredInEitherMode(t *testing.T) {
	mysqltest.Extended(t)
	o := mysqltest.NewGroup(t)
	s := &source{
		Server: mysqltest.StartMember(t, "source", o), chunkSize: 32 << 10,
		destination: protocol.Destination{Store: protocol.Store{Directory: t.TempDir()}, Cluster: "shop", Namespace: "default", ArchiveID: "archive-1"},
	}
	var err error
	s.repo, err = repository.Open(s.destination)
	check(t, err)
	s.db = s.DB(t)
	member := bootstrap(t, s.Server, mysqltest.Accounts.Replication)
	s.createShop(t)
	s.backup(t, "base")
	// MySQL 8.0 logs the new view as a transaction, which is replayed too.
	check(t, member.Leave(t.Context()))
	bootstrap(t, s.Server, mysqltest.Accounts.Replication)
	s.session(t, insert("'after the backup'"), "SET sql_require_primary_key = OFF", "CREATE TABLE shop.keyless (id int)",
		"CREATE TABLE shop.unique_key (id int NOT NULL UNIQUE)")
	want := s.point(t, "the end")
	s.archive(t)

	t.Run("asynchronous", func(t *testing.T) {
		g := newTarget(t, s.request(latest), nil)
		db, outcome := g.recover(t, 0)
		requirePoint(t, db, outcome, want)
		requireWarning(t, outcome, nil, []string{"shop."})
		if got := value(t, db, "SELECT COUNT(*) FROM performance_schema.replication_connection_configuration"); got != "0" {
			t.Errorf("%s channels are left", got)
		}
	})
	t.Run("another group", func(t *testing.T) {
		o := mysqltest.NewGroup(t)
		o.Group.Name = "0b9e7c1a-53d2-4f68-8a14-c7d3e2f59a60"
		g := newTargetWith(t, s.request(latest), o)
		db, outcome := g.recover(t, 0)
		requirePoint(t, db, outcome, want)
		requireWarning(t, outcome, []string{"shop.keyless"}, []string{"shop.unique_key", "shop.ledger", "shop.total"})
		member := bootstrap(t, g.Server, g.accounts.Replication)
		for _, q := range []string{insert("'in the new group'"), "ALTER TABLE shop.keyless ADD PRIMARY KEY (id)", "INSERT INTO shop.keyless VALUES (1)"} {
			_, err := db.Exec(q)
			check(t, err)
		}
		m, err := member.Read(t.Context())
		check(t, err)
		if own := m.Held().BySource(o.Group.Name); own.IsEmpty() || !m.Held().Equal(want.gtids.Union(own)) {
			t.Errorf("the new group holds %s, and was recovered to %s", m.Held(), want.gtids)
		}
	})
}
