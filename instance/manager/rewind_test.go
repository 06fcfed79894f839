package manager

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func delayed(r protocol.Report) bool { return r.Server.StartDelay != "" }

const rewindTimeout = 2 * time.Minute

// blockCommit stops the only replica, and leaves a commit in the primary's binary log.
func blockCommit(g *WithT, primary, replica *member, id int) {
	t := primary.c.t
	t.Helper()
	layout, client := primary.paths().Layout(), primary.client()
	primary.c.endTransition()
	g.Eventually(filepath.Join(layout.State, "acks.json"), rewindTimeout).Should(BeAnExistingFile())
	replica.stop()
	go func() {
		_, _ = client.ExecContext(t.Context(), fmt.Sprintf("INSERT INTO t VALUES (%d, 'never confirmed')", id))
	}()
	g.Eventually(func() ([]byte, error) {
		logs, _ := filepath.Glob(filepath.Join(layout.Binlog, "binlog.0*"))
		return os.ReadFile(logs[len(logs)-1])
	}, rewindTimeout).Should(ContainSubstring("never confirmed"))
}

// endTransition does what the operator does once -rw routes to the successor. Only then a former primary admits clients.
func (c *cluster) endTransition() {
	c.api.Change(func(o *api.Cluster) {
		o.Status.Promotions, o.Status.PrimaryTransition = o.Status.RecentPromotions(), nil
	})
}

func (c *cluster) failOverWithoutLoss(from, to string) {
	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition = &api.PrimaryTransition{
			Attempt: to, Kind: api.TransitionFailover, From: from, To: to, Generation: o.Status.CurrentPrimaryGeneration + 1, Lossless: true,
		}
	})
}

// expectRejoin repeats the blocked insert on the successor, and returns the report of the former primary.
func expectRejoin(g *WithT, former, successor *member, id int) protocol.Report {
	t := former.c.t
	t.Helper()
	successor.await("the primary", rewindTimeout, writable)
	r := former.await("a replica", rewindTimeout, acknowledging(successor.Instance))
	g.Expect(r.Rewind).NotTo(BeNil())
	g.Expect(r.Rewind.Removed.WithoutSource(r.MySQL.ServerUUID).Count()).To(BeEquivalentTo(1))
	g.Expect(os.ReadFile(r.Rewind.File)).To(ContainSubstring("never confirmed"))
	executed := successor.commit(fmt.Sprintf("INSERT INTO app.t VALUES (%d, 'confirmed')", id))
	former.await("caught up", rewindTimeout, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Equal(executed) })
	former.c.endTransition()
	client := former.client()
	g.Eventually(func() (rows int, err error) {
		err = client.QueryRowContext(t.Context(), "SELECT COUNT(*) FROM t WHERE v = 'confirmed'").Scan(&rows)
		return rows, err
	}, rewindTimeout).Should(Equal(id))
	return r
}

func TestAKilledOrPartitionedPrimaryWaitsForItsSuccessorAndRejoins(t *testing.T) {
	mysqltest.OnlyMySQL(t, "rewind by the manager")
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	const within = rewindTimeout
	g, c := NewWithT(t), newCluster(t, false)
	c.api.Change(func(o *api.Cluster) { o.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)} })
	one, two := c.semiSyncPair()
	one.commit("CREATE TABLE app.t (id INT PRIMARY KEY, v TEXT)", "INSERT INTO app.t VALUES (1, 'confirmed')")
	blockCommit(g, one, two, 2)
	one.supervisor.Kill()
	one.await("waiting", within, delayed)
	c.failOverWithoutLoss("c-1", "c-2")
	g.Eventually(func() *string { return c.api.Lease().Spec.HolderIdentity }, within).Should(BeNil())

	// Fencing and a shutdown end the wait without starting a server. A new manager waits again, even for the API server.
	c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = []string{"c-1"} })
	fenced := one.await("fenced", within, func(r protocol.Report) bool { return r.Server.State == protocol.ServerFenced && !delayed(r) })
	g.Expect(fenced.Server.FailedStarts).To(BeNumerically("<=", 1), "only the kill counts")
	c.api.Change(func(o *api.Cluster) { o.Status.FencedInstances = nil })
	one.await("waiting", within, delayed)
	one.stop()
	c.api.Hang(true)
	one = c.start(1)
	one.await("waiting", within, delayed)
	for path, want := range map[string]int{"/startupz": http.StatusOK, "/livez": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
		code, body := one.probe(path)
		g.Expect(code).To(Equal(want), "%s: %s", path, body)
	}
	c.api.Hang(false)

	two = c.start(2)
	rejoined := expectRejoin(g, one, two, 2)

	// As a replica it has transactions that its successor lacked at the promotion. A crash must not remove them.
	one.supervisor.Hold(0)
	one.stop()
	one = c.start(1)
	restarted := one.await("a replica", within, acknowledging("c-2"))
	g.Expect(restarted.MySQL.ServerUUID).To(Equal(rejoined.MySQL.ServerUUID))
	g.Expect(restarted.Rewind).To(HaveField("File", rejoined.Rewind.File))

	// A partitioned primary self-fences by killing its server, which must then not restart.
	blockCommit(g, two, one, 3)
	c.api.Hang(true)
	c.api.Disconnect()
	two.await("waiting", within, delayed)
	c.failOverWithoutLoss("c-2", "c-1")
	c.api.Hang(false)
	expectRejoin(g, two, c.start(1), 3)
}
