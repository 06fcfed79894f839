package gtidhistory

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

const waitTimeout = time.Minute

// instance is a server with the record on its volume.
type instance struct {
	*mysqltest.Server
	// primary is nil on the primary.
	primary *instance
}

// state is what a manager that has just started reports, so everything that it knows comes from the volume.
func (i *instance) state(t *testing.T) *protocol.MySQL {
	t.Helper()
	g := gomega.NewWithT(t)
	g.Expect(os.MkdirAll(i.Layout.State, 0o750)).To(gomega.Succeed())
	tracker := New(Options{
		Read: i.SQL.Read, StateDir: i.Layout.State, LogDir: i.Layout.Binlog, Log: logr.Discard(),
		ForgetApplied: func(ctx context.Context) error { return mysql.ForgetApplied(ctx, i.SQL) },
		Role:          func() (bool, bool) { return i.primary == nil, true },
		Primary:       func(context.Context) *protocol.MySQL { return i.primary.state(t) },
	})
	g.Expect(tracker.Read(t.Context())).Error().NotTo(gomega.HaveOccurred())
	tracker.adopt(t.Context())
	m, err := tracker.Read(t.Context())
	g.Expect(err).NotTo(gomega.HaveOccurred())
	return m
}

func (i *instance) commit(t *testing.T, n int) {
	t.Helper()
	for range n {
		i.Exec(t, "INSERT INTO app.t VALUES (NULL)")
	}
}

func (i *instance) rows(t *testing.T) (n int) {
	t.Helper()
	gomega.NewWithT(t).Expect(i.DB(t).QueryRowContext(t.Context(), "SELECT COUNT(*) FROM app.t").Scan(&n)).To(gomega.Succeed())
	return n
}

func TestRestartHappensOnceForEachLoss(t *testing.T) {
	g, dir := gomega.NewWithT(t), t.TempDir()
	restart := func(loss string) int64 {
		tracker := New(Options{StateDir: dir})
		g.Expect(tracker.Restart(loss)).To(gomega.Succeed())
		return tracker.saved.History
	}
	second := restart("a")
	g.Expect(second).To(gomega.BeNumerically(">", first))
	g.Expect(restart("a")).To(gomega.Equal(second))
	g.Expect(restart("b")).To(gomega.BeNumerically(">", second))
}

func TestResetOfThePrimaryLeavesItsReplicaInAnotherHistory(t *testing.T) {
	mysqltest.Extended(t)
	g, ctx, pki := gomega.NewWithT(t), t.Context(), mysqltest.NewPKI(t)
	a := &instance{Server: mysqltest.Start(t, "a", mysqltest.Options{PKI: pki})}
	b := &instance{Server: mysqltest.Start(t, "b", mysqltest.Options{PKI: pki}), primary: a}
	reset, mariadb := "RESET BINARY LOGS AND GTIDS", a.SQL.Dialect().IsMariaDB()
	if mariadb {
		reset = "RESET MASTER"
	}
	client := pki.Issue(t, "cnmsql-replication")
	follow := func() {
		g.Expect(b.Follow(ctx, a.Source(client))).To(gomega.Succeed())
		g.Eventually(func() bool { return b.state(t).Executed.Equal(a.state(t).Executed) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	}
	g.Expect(a.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY)")
	a.commit(t, 30)
	follow()
	g.Expect(b.state(t).History).To(gomega.BeEquivalentTo(first))

	t.Log("a purge keeps the history")
	g.Expect(b.SQL.StopReplica(ctx)).To(gomega.Succeed())
	anchor, err := newestLog(a.Layout.Binlog)
	g.Expect(err).NotTo(gomega.HaveOccurred())
	if mariadb {
		a.Exec(t, "/*M!110403 SET GLOBAL slave_connections_needed_for_purge = 0 */")
	}
	g.Eventually(func() (bool, error) {
		a.Exec(t, "FLUSH LOCAL BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
		return anchor.exists(a.Layout.Binlog)
	}).WithTimeout(waitTimeout).WithPolling(200 * time.Millisecond).Should(gomega.BeFalse())
	g.Expect(a.state(t).History).To(gomega.BeEquivalentTo(first))

	t.Log("a reset is found although the GTID set has grown past the old one")
	a.Exec(t, reset)
	a.commit(t, 50)
	follow()
	g.Expect(b.rows(t)).To(gomega.BeNumerically("<", a.rows(t)), "the server skips reused GTIDs without an error")
	second := a.state(t).History
	g.Expect(second).To(gomega.BeNumerically(">", first))
	g.Expect(b.state(t).History).To(gomega.BeEquivalentTo(first))
	if mariadb {
		b.Exec(t, reset)
		g.Expect(b.state(t).History).To(gomega.BeEquivalentTo(first), "the replica has kept its position")
	}

	t.Log("a replica that is reset before the primary joins the new history")
	g.Expect(b.SQL.ResetReplicaAll(ctx)).To(gomega.Succeed())
	if mariadb {
		g.Expect(b.SQL.Execute(ctx, "SET GLOBAL gtid_slave_pos = ''")).To(gomega.Succeed())
	} else {
		b.Exec(t, reset)
	}
	g.Expect(b.state(t).History).To(gomega.BeZero())
	if mariadb { // as on a primary that was recovered, or was a replica before
		g.Expect(a.SQL.Execute(ctx, "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")).To(gomega.Succeed())
	}
	a.Exec(t, reset+" TO 1000")
	a.commit(t, 3)
	g.Expect(a.state(t).Executed.Count()).To(gomega.BeEquivalentTo(3), "no position from before the reset is left")
	follow()
	g.Expect(a.state(t).History).To(gomega.BeNumerically(">", second))
	g.Expect(b.state(t).History).To(gomega.Equal(a.state(t).History))
}

func TestAReplicaThatIsResetAloneLeavesTheHistory(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "a reset while replication runs")
	g, ctx, pki := gomega.NewWithT(t), t.Context(), mysqltest.NewPKI(t)
	a := &instance{Server: mysqltest.Start(t, "a", mysqltest.Options{PKI: pki})}
	b := &instance{Server: mysqltest.Start(t, "b", mysqltest.Options{PKI: pki}), primary: a}
	g.Expect(a.SQL.OpenWrites(ctx)).To(gomega.Succeed())
	a.Exec(t, "CREATE DATABASE app", "CREATE TABLE app.t (id INT AUTO_INCREMENT PRIMARY KEY)")
	g.Expect(b.Follow(ctx, a.Source(pki.Issue(t, "cnmsql-replication")))).To(gomega.Succeed())
	g.Eventually(func() bool { return b.state(t).Executed.Equal(a.state(t).Executed) }).WithTimeout(waitTimeout).Should(gomega.BeTrue())
	sameHistory := func() bool { return b.state(t).SameHistory(a.state(t)) }

	for _, number := range []string{"100", "200"} {
		b.Exec(t, "RESET BINARY LOGS AND GTIDS TO "+number)
		a.commit(t, 1)
		g.Eventually(sameHistory).WithTimeout(waitTimeout).Should(gomega.BeFalse())
	}

	t.Log("it stays in the history if its GTIDs are put back")
	b.Exec(t, "RESET BINARY LOGS AND GTIDS TO 300")
	g.Expect(b.state(t).History).To(gomega.BeZero())
	b.Exec(t, "SET GLOBAL gtid_purged = '"+a.state(t).Executed.String()+"'")
	g.Expect(b.state(t).History).To(gomega.BeEquivalentTo(first))
}
