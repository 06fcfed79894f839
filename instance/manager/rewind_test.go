package manager

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/testing/mysqltest"
	"cnmsql.co/operator/instance/protocol"
)

func delayed(r protocol.Report) bool { return r.Server.StartDelay != "" }

func TestAKilledPrimaryWaitsForItsSuccessorAndRejoins(t *testing.T) {
	mysqltest.OnlyMySQL(t, "rewind by the manager")
	inNamespaces(t)
	mysqltest.Extended(t)
	t.Parallel()
	const within = 2 * time.Minute
	g, c := NewWithT(t), newCluster(t, false)
	one, two := c.semiSyncPair()
	c.api.Change(func(o *api.Cluster) { o.Status.Promotions = o.Status.RecentPromotions() })
	g.Eventually(filepath.Join(one.paths().Layout().State, "acks.json"), within).Should(BeAnExistingFile())
	one.commit("CREATE TABLE app.t (id INT PRIMARY KEY, v TEXT)", "INSERT INTO app.t VALUES (1, 'acknowledged')")
	uuid := one.await("writable", within, writable).MySQL.ServerUUID

	two.stop()
	client := one.client()
	go func() { _, _ = client.ExecContext(t.Context(), "INSERT INTO t VALUES (2, 'never confirmed')") }()
	g.Eventually(func() ([]byte, error) {
		logs, _ := filepath.Glob(filepath.Join(one.paths().Layout().Binlog, "binlog.0*"))
		return os.ReadFile(logs[len(logs)-1])
	}, within).Should(ContainSubstring("never confirmed"))
	one.supervisor.Kill()
	one.await("waiting", within, delayed)
	c.api.Change(func(o *api.Cluster) {
		o.Status.PrimaryTransition = &api.PrimaryTransition{
			Attempt: "a", Kind: api.TransitionFailover, From: "c-1", To: "c-2", Generation: 2, Lossless: true,
		}
	})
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
	two.await("the primary", within, writable)
	rejoined := one.await("a replica", within, acknowledging("c-2"))
	g.Expect(rejoined.MySQL.ServerUUID).NotTo(Equal(uuid))
	g.Expect(rejoined.Rewind).NotTo(BeNil())
	g.Expect(rejoined.Rewind.Removed.BySource(uuid).Count()).To(BeEquivalentTo(1))
	g.Expect(os.ReadFile(rejoined.Rewind.File)).To(ContainSubstring("never confirmed"))
	executed := two.commit("INSERT INTO app.t VALUES (2, 'repeated')")
	one.await("caught up", within, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Equal(executed) })
	var values string
	g.Eventually(func() error {
		return client.QueryRowContext(t.Context(), "SELECT GROUP_CONCAT(v ORDER BY id) FROM t").Scan(&values)
	}, within).Should(Succeed())
	g.Expect(values).To(Equal("acknowledged,repeated"))

	// As a replica it has transactions that its successor lacked at the promotion. A crash must not remove them.
	one.supervisor.Hold(0)
	one.stop()
	one = c.start(1)
	restarted := one.await("a replica", within, acknowledging("c-2"))
	g.Expect(restarted.MySQL.ServerUUID).To(Equal(rejoined.MySQL.ServerUUID))
	g.Expect(restarted.Rewind).To(HaveField("File", rejoined.Rewind.File))
}
