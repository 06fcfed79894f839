package manager

import (
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// No client writes, so on MySQL only the heartbeat write shows the primary that its commits are blocked.
func TestPartitionedPrimaryRefusesReadersUntilItsLeaseIsBack(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	one, two := c.semiSyncPair()
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2", "c-3"} // c-3 never confirms the lease
		if mysqltest.IsMySQL(t) {
			o.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
		}
	})
	one.await("aware of c-3", time.Minute, func(r protocol.Report) bool { return len(r.Lease.Peers) == 2 })
	session, err := one.client().Conn(t.Context())
	c.must(err)
	readInSession := func() error { _, err := session.ExecContext(t.Context(), "SELECT 1"); return err }
	logIn := func() error {
		db := one.client()
		defer db.Close()
		return db.PingContext(t.Context())
	}
	c.must(readInSession())

	c.api.Hang(true)
	c.api.Disconnect()
	resume := two.pauseServer()
	cut := time.Now()
	g.Eventually(readInSession, time.Minute, 10*time.Millisecond).ShouldNot(gomega.Succeed(), "the open session is closed")
	t.Logf("the session was closed %s after the partition", time.Since(cut))
	one.await("self-fenced", time.Minute, func(r protocol.Report) bool { return r.Lease.Fenced && r.MySQL.Closed() })
	g.Expect(logIn()).NotTo(gomega.Succeed(), "a login after self-fencing")
	one.supervisor.Kill()
	// A server that may have to be rewound does not even start before its manager has read the Cluster.
	one.await("restarted", time.Minute, func(r protocol.Report) bool {
		return r.Server.Restarts > 0 && (r.MySQL.Closed() || r.Server.StartDelay != "")
	})
	g.Expect(logIn()).NotTo(gomega.Succeed(), "a login after a restart of mysqld")

	resume()
	c.api.Hang(false)
	g.Eventually(logIn, 2*time.Minute, 100*time.Millisecond).Should(gomega.Succeed(), "a login with the lease back")
}

// pauseServer stops mysqld with its connections open, as a partition leaves them.
func (m *member) pauseServer() (resume func()) {
	m.c.t.Helper()
	pid := m.supervisor.State().Pid
	m.c.must(syscall.Kill(pid, syscall.SIGSTOP))
	resume = sync.OnceFunc(func() { _ = syscall.Kill(pid, syscall.SIGCONT) })
	m.c.t.Cleanup(resume)
	return resume
}
