package manager

import (
	"net/http"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

func admitsClients(r protocol.Report) bool { return writable(r) && !r.MySQL.Offline }

// resumeAfterKill kills the primary's server, and waits until it is writable again.
func resumeAfterKill(m *member) protocol.Report {
	m.c.t.Helper()
	restarts := m.reporter.Report().Server.Restarts
	m.supervisor.Kill()
	return m.await("writable again", rewindTimeout, func(r protocol.Report) bool { return r.Server.Restarts > restarts && writable(r) })
}

func TestARecoveredCommitIsNotReadableBeforeAReplicaHoldsIt(t *testing.T) {
	tier.Slow(t)
	inNamespaces(t)
	t.Parallel()
	g, c := NewWithT(t), newCluster(t, false)
	one, two := c.semiSyncPair()
	executed := one.commit("CREATE TABLE app.t (id INT PRIMARY KEY, v TEXT)")
	c.api.Change(func(o *api.Cluster) {
		o.Spec.FailoverDelay, o.Spec.MySQL.SemiSync.DataDurability = 300, api.DurabilityRequired
		o.Spec.Replication.Heartbeat = &api.HeartbeatConfiguration{Enabled: new(false)} // only the insert may be blocked
		o.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1}
		o.Status.GTIDExecutedByInstance = map[string]string{"c-2": executed.String()}
	})
	two.stop()

	t.Log("an idle primary does not wait for its replica")
	g.Expect(resumeAfterKill(one).MySQL.Offline).To(BeFalse())

	t.Log("one whose crash recovery finishes a commit does")
	writer := one.client()
	go func() { _, _ = writer.ExecContext(t.Context(), "INSERT INTO t VALUES (1, 'never confirmed')") }()
	one.await("blocked", rewindTimeout, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 })
	g.Expect(resumeAfterKill(one).MySQL.Offline).To(BeTrue())
	g.Eventually(func() string {
		code, body := one.probe("/readyz")
		g.Expect(code).To(Equal(http.StatusServiceUnavailable))
		return body
	}, rewindTimeout).Should(ContainSubstring("waiting until a semi-sync replica holds its last transactions"))
	reader := one.client()
	g.Expect(reader.PingContext(t.Context())).NotTo(Succeed())

	t.Log("the replica gets in, and then the clients")
	two = c.start(2)
	admitted := one.await("admitting clients", rewindTimeout, admitsClients)
	g.Expect(two.reporter.Fresh(t.Context()).MySQL.Held().Contains(admitted.MySQL.Executed)).To(BeTrue())
	var v string
	g.Expect(reader.QueryRowContext(t.Context(), "SELECT v FROM t").Scan(&v)).To(Succeed())
	g.Expect(v).To(Equal("never confirmed"))
}
