package mysql_test

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestWhichWritesAreLong(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	g, s := gomega.NewWithT(t), unacknowledged(t)
	must(t, s.SQL.SetSemiSync(t.Context(), false, false, 1))
	s.Exec(t, "CREATE TABLE app.d (n INT PRIMARY KEY)", "INSERT INTO app.d VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
	oldest := func() (*protocol.LongWrite, error) { return s.SQL.OldestLongWrite(t.Context()) }
	// InnoDB refreshes its list of transactions only when that has not been read for 100 ms.
	g.SetDefaultEventuallyPollingInterval(150 * time.Millisecond)
	g.SetDefaultEventuallyTimeout(waitTimeout)

	must(t, <-later(client(t, s), "BEGIN", "INSERT INTO app.d VALUES (10)", "COMMIT", "BEGIN", "CREATE TEMPORARY TABLE app.x (n INT PRIMARY KEY)", "INSERT INTO app.x VALUES (1)"))
	later(client(t, s), "SELECT 'ALTER TABLE', SLEEP(600)")
	g.Eventually(sessions(t, s, "STATE = 'User sleep'")).Should(gomega.Equal("1"))
	g.Expect(oldest()).To(gomega.BeNil(), "a small transaction and a slow read")

	c, id := client(t, s), uint64(0)
	must(t, c.QueryRowContext(t.Context(), "SELECT CONNECTION_ID()").Scan(&id))
	found := gomega.And(gomega.Not(gomega.BeNil()), gomega.HaveField("Session", id), gomega.HaveField("Seconds", gomega.BeNumerically("<", 600)))
	must(t, <-later(c, "BEGIN", "INSERT INTO app.t SELECT ROW_NUMBER() OVER (), 1 FROM app.d a, app.d b, app.d c, app.d d"))
	g.Eventually(oldest).Should(found, "a large transaction")
	must(t, <-later(c, "COMMIT"))
	g.Eventually(oldest).Should(gomega.BeNil())

	// Without an acknowledgement, the statement does not end.
	must(t, s.SQL.SetSemiSync(t.Context(), true, false, 1))
	altered := later(c, "/* migration 7 */ alter TABLE app.t ADD KEY (v)")
	g.Eventually(oldest).Should(found, "a schema change")
	must(t, s.SQL.SetSemiSync(t.Context(), false, false, 1))
	must(t, <-altered)
	g.Eventually(oldest).Should(gomega.BeNil())
	must(t, s.SQL.KillClients(t.Context()))
}

// The target of an interrupted switchover restarts its receiver, and on MySQL the other replicas change their source.
// Neither may wait for the statement that they apply.
func TestAReplicaAcknowledgesWhileItAppliesASchemaChange(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	p, ctx := newPair(t), t.Context()
	p.a.Exec(t, "CREATE USER client@'%' IDENTIFIED BY 'x'", "GRANT ALL ON app.* TO client@'%'")
	p.semiSync(t)
	p.caughtUp(t, p.a, p.b)
	must(t, p.b.SQL.AdmitClients(ctx))
	reader, writer := client(t, p.b), client(t, p.a)
	must(t, <-later(reader, "BEGIN", "SELECT * FROM app.t"))
	must(t, <-later(writer, "ALTER TABLE app.t ADD KEY (v)"))
	p.Eventually(sessions(t, p.b, "STATE = 'Waiting for table metadata lock'")).WithTimeout(waitTimeout).Should(gomega.Equal("1"))
	commits := func() {
		p.Eventually(later(writer, "INSERT INTO app.t (v) VALUES (1)")).WithTimeout(waitTimeout).Should(gomega.Receive(gomega.BeNil()))
	}
	must(t, p.b.SQL.StopReplicaIO(ctx))
	must(t, p.b.SQL.StartReplica(ctx))
	commits()
	if p.b.SQL.Dialect().KeepsRelayLog {
		must(t, p.b.SQL.Follow(ctx, p.a.Source(p.client), read(t, p.a).Executed))
		commits()
	}
	must(t, <-later(reader, "COMMIT"))
	p.caughtUp(t, p.a, p.b)
}
