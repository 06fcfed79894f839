package mysql_test

import (
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func TestReleasedCommitsAreNotReadableUntilClientsAreAdmitted(t *testing.T) {
	mysqltest.OnlyMySQL(t, "way to end a commit's wait without answering its group")
	t.Parallel()
	g, s := gomega.NewWithT(t), unacknowledged(t)
	waiter := later(client(t, s), "INSERT INTO app.t VALUES (1, 1)")
	g.Eventually(func() int { return read(t, s).SemiSync.Waiting }).WithTimeout(waitTimeout).Should(gomega.Equal(1))
	must(t, s.SQL.Demote(t.Context(), mysql.DemoteOptions{Admit: true}))
	g.Expect(<-waiter).To(gomega.HaveOccurred())
	reader := s.Client(t, "client", "x")
	g.Expect(reader.PingContext(t.Context())).NotTo(gomega.Succeed())

	must(t, s.SQL.OpenOffline(t.Context()))
	g.Expect(read(t, s).Writable()).To(gomega.BeTrue())
	g.Expect(reader.PingContext(t.Context())).NotTo(gomega.Succeed())
	must(t, s.SQL.AdmitClients(t.Context()))
	g.Expect(reader.PingContext(t.Context())).To(gomega.Succeed())
}
