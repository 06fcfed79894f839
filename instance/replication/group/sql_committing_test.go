package group_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// The hang detection suspects a primary only if a session commits and has its GTID.
func TestACommitThatWaitsForTheGroupDiffersFromOneThatHangs(t *testing.T) {
	mysqltest.Extended(t)
	is, g := gomega.NewWithT(t), newGroup(t)
	g.form(t)
	sessions := func() ([]uint64, error) { return g.a.SQL.Committing(t.Context()) }
	is.Expect(sessions()).To(gomega.BeEmpty(), "an idle primary")

	client, done := g.a.session(t, "SET group_replication_consistency = 'AFTER'"), make(chan error, 1)
	write := func() { _, err := client.ExecContext(t.Context(), insert); done <- err }
	g.b.session(t, "FLUSH TABLES WITH READ LOCK")
	go write()
	g.b.await(t, "a backlog", func(s *protocol.MySQL) bool { return !s.Unapplied().IsEmpty() })
	is.Expect(sessions()).To(gomega.HaveLen(1))
	is.Consistently(func() string { return g.a.read(t).Committing.String() }, "1s", poll).Should(gomega.BeEmpty(), "it waits for a secondary")
	must(t, g.b.sql.DisconnectClients(t.Context()))
	must(t, <-done)

	g.a.Exec(t, "SET GLOBAL binlog_group_commit_sync_delay = 1000000")
	go write()
	g.a.await(t, "committing", func(s *protocol.MySQL) bool { return !s.Committing.IsEmpty() })
	must(t, <-done)
}
