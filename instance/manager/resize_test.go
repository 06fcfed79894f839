package manager

import (
	"fmt"
	"maps"
	"os"
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

func TestTheBufferPoolFollowsAResize(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy, o.Spec.MySQL.Tuning = api.UpdateUnsupervised, api.TuningV3
		o.Spec.MySQL.Parameters = maps.Clone(o.Spec.MySQL.Parameters)
		delete(o.Spec.MySQL.Parameters, "innodb_buffer_pool_size")
		delete(o.Spec.MySQL.Parameters, "max_connections")
	})
	m := c.bootstrap()
	pid := m.supervisor.State().Pid
	hasPool := func(mebibytes int) {
		t.Helper()
		g.Expect(m.variable("innodb_buffer_pool_size")).To(Equal(strconv.Itoa(mebibytes << 20)))
		pages, err := m.ask("SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_pages_total'")
		c.must(err)
		g.Expect(strconv.Atoi(pages)).To(BeNumerically("~", mebibytes*64, mebibytes*2))
	}
	limitFor := func(o *api.Cluster, pool int64) {
		limit := int64(mysqltest.Dialect(t).Options.BaseMemory) + 2*pool<<20
		o.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: *resource.NewQuantity(limit, resource.BinarySI)}
		o.Generation++
	}
	resize := func(outcome protocol.ReloadOutcome, pool int64) *protocol.Reload {
		t.Helper()
		return m.reloaded(outcome, func(o *api.Cluster) {
			limitFor(o, pool)
			request := &api.ResizeRequest{ID: strconv.FormatInt(o.Generation, 10), Revision: o.Revision()}
			o.Status.Rollout = &api.RolloutStatus{Step: &api.RolloutStep{Instance: m.Instance, Resize: request}}
		}).Reload
	}

	// The spec alone changes nothing, because the Pod may not have grown yet.
	g.Expect(m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { limitFor(o, 1024) }).Reload.Resize).To(BeEmpty())
	hasPool(128)
	g.Expect(resize(protocol.ReloadApplied, 1024).Resize).NotTo(BeEmpty())
	hasPool(1024)
	g.Expect(m.variable("max_connections")).To(Equal("256"))
	resize(protocol.ReloadApplied, 640)
	g.Expect(m.variable("max_connections")).To(Equal("160"))
	hasPool(640)
	m.configuration.Settings.Refresh()
	g.Expect(m.readSettings().Deviations).To(BeEmpty())

	// A request also corrects a size that is not in my.cnf.
	c.must(m.server.Execute(t.Context(), "SET GLOBAL innodb_buffer_pool_size = 768 * 1024 * 1024"))
	resize(protocol.ReloadApplied, 640)
	hasPool(640)

	g.Expect(resize(protocol.ReloadNeedsRestart, 128).Static).To(ContainElement(mysqltest.Flavor(t).Tunables().Workers))
	m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { limitFor(o, 640); o.Status.Rollout = nil })
	g.Expect(m.supervisor.State().Pid).To(Equal(pid))

	// A restarted container keeps the size, and still applies parameters.
	m.stop()
	m = c.start(1)
	g.Expect(m.await("writable", time.Minute, writable).Server.Outdated()).To(BeFalse())
	hasPool(640)

	// A pool that shrinks returns the memory of its pages to the kernel.
	c.must(m.server.Execute(t.Context(), "CREATE TABLE app.filler (id INT AUTO_INCREMENT PRIMARY KEY, content LONGBLOB)"))
	for range 32 {
		c.must(m.server.Execute(t.Context(), "INSERT INTO app.filler (content) VALUES (REPEAT('x', 8 << 20))"))
	}
	full := m.serverMemory()
	m.reloaded(protocol.ReloadApplied, func(o *api.Cluster) { setParameter(o, "innodb_buffer_pool_size", "128M") })
	hasPool(128)
	g.Expect(m.serverMemory()).To(BeNumerically("<", full-100<<20))
}

// serverMemory is the resident size of mysqld in bytes.
func (m *member) serverMemory() int {
	m.c.t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", m.supervisor.State().Pid))
	m.c.must(err)
	var total, resident int
	_, err = fmt.Sscan(string(text), &total, &resident)
	m.c.must(err)
	return resident * os.Getpagesize()
}

// MySQL waits for the transaction by itself. MariaDB aborts the shrink, which must then be repeated.
func TestAShrinkOutlastsAnOpenTransaction(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.api.Change(func(o *api.Cluster) {
		o.Spec.PrimaryUpdateStrategy = api.UpdateUnsupervised
		setParameter(o, "innodb_buffer_pool_size", "512M")
	})
	m := c.bootstrap()
	pid := m.supervisor.State().Pid
	c.must(m.server.Execute(t.Context(), "CREATE TABLE app.filler (id INT AUTO_INCREMENT PRIMARY KEY, n INT, content VARBINARY(4000))"))
	c.must(m.server.Execute(t.Context(), "INSERT INTO app.filler (n, content) VALUES (0, REPEAT('x', 4000))"))
	for range 16 {
		c.must(m.server.Execute(t.Context(), "INSERT INTO app.filler (n, content) SELECT n, content FROM app.filler"))
	}
	tx, err := m.rootDB().BeginTx(t.Context(), nil)
	c.must(err)
	g.Expect(tx.ExecContext(t.Context(), "UPDATE app.filler SET n = 1")).Error().NotTo(HaveOccurred())

	c.api.Change(func(o *api.Cluster) { setParameter(o, "innodb_buffer_pool_size", "128M") })
	outcome := func() protocol.ReloadOutcome { return m.reporter.Report().Server.Reload.Outcome }
	g.Consistently(outcome, "8s", "100ms").Should(BeElementOf(protocol.ReloadPending, protocol.ReloadApplied))
	t.Log("during the transaction:", outcome())
	c.must(tx.Commit())
	m.reloaded(protocol.ReloadApplied, func(*api.Cluster) {})
	g.Expect(m.variable("innodb_buffer_pool_size")).To(Equal(strconv.Itoa(128 << 20)))
	g.Expect(m.supervisor.State().Pid).To(Equal(pid))
}
