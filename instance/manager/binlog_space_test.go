package manager

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// logVolume is the size of the binary log volumes in these tests. Like local-path, nothing enforces it.
const logVolume = 64 << 20

func (c *cluster) useLogVolumes() {
	c.api.Change(func(o *api.Cluster) {
		o.Spec.BinlogStorage = &api.StorageConfiguration{Size: *resource.NewQuantity(logVolume, resource.BinarySI)}
	})
	for _, name := range []string{"c-1", "c-2"} {
		c.must(os.MkdirAll(filepath.Join(c.dir, name, "none"), 0o755))
	}
}

// writeLogs writes so many MiB of binary logs, and hardly any data.
func (m *member) writeLogs(mebibytes int) (executed gtid.Set) {
	m.c.t.Helper()
	m.commit("CREATE TABLE IF NOT EXISTS app.big (id INT PRIMARY KEY, n INT, v LONGBLOB)", "REPLACE INTO app.big VALUES (1, 0, REPEAT('x', 1 << 19))")
	for range mebibytes {
		executed = m.commit("UPDATE app.big SET n = n + 1")
	}
	return executed
}

// logPercent is how full the volume is with binary logs and relay logs.
func (m *member) logPercent() (percent float64) {
	entries, err := os.ReadDir(m.paths().Layout().Binlog)
	m.c.must(err)
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			percent += float64(info.Size()) * 100 / logVolume
		}
	}
	return percent
}

func (m *member) awaitLogsBelow(percent int, why string) {
	m.c.t.Helper()
	NewWithT(m.c.t).Eventually(m.logPercent, 90*time.Second, 100*time.Millisecond).Should(BeNumerically("<", percent), "%s: %s", m.Instance, why)
}

func (m *member) awaitApplied(set gtid.Set) {
	m.c.t.Helper()
	m.await("caught up", 2*time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Executed.Contains(set) })
}

func TestBinaryLogsFitTheVolume(t *testing.T) {
	mysqltest.Extended(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.useLogVolumes()
	m := c.bootstrap()
	execute := func(statement string) { c.must(m.server.Execute(t.Context(), statement)) }
	m.awaitRetention("604800 1048576")
	m.writeLogs(70)
	m.awaitLogsBelow(85, "purged early")
	g.Expect(m.logPercent()).To(BeNumerically(">", 70))

	execute("SET GLOBAL binlog_expire_logs_seconds = 1")
	m.awaitLogsBelow(5, "expired on an idle server")

	// As in a server that an earlier manager started.
	execute("SET GLOBAL binlog_expire_logs_seconds = 604800, GLOBAL max_binlog_size = 1073741824")
	executed := m.writeLogs(60)
	m.awaitLogsBelow(50, "rotated")
	g.Expect(m.commit().String()).To(Equal(executed.String()))

	m.writeLogs(10)
	execute("FLUSH LOCAL BINARY LOGS")
	g.Eventually(func() float64 {
		execute("PURGE BINARY LOGS BEFORE NOW()")
		return m.logPercent()
	}, time.Minute, time.Second).Should(BeNumerically("<", 1), "the runbook")

	// The store's Secret is missing, so nothing is archived.
	c.setArchiving(api.ContinuousArchiving{Enabled: new(true), TargetRPOSeconds: 1, MaxBinlogSizeMB: 1})
	m.awaitRetention("0 1048576")
	base := m.commit()
	executed = m.writeLogs(70)
	g.Consistently(m.logPercent, 3*time.Second, 100*time.Millisecond).Should(BeNumerically(">", 100))
	r := c.archiveTo()
	c.putBase(r, m, base)
	m.await("archived", 2*time.Minute, covering(executed))
	m.awaitLogsBelow(85, "purged once archived")
	c.expectRecovery(r, executed)

	c.api.Change(func(o *api.Cluster) { o.Spec.Backup, o.Spec.BinlogStorage.Size = nil, resource.MustParse("1Gi") })
	m.awaitRetention("604800 16777216")
	g.Expect(m.reporter.Report().Server.Outdated()).To(BeFalse())
}

func TestAStoppedReplicaIsGivenUpBeforeTheVolumeFills(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c := newCluster(t, false)
	c.useLogVolumes()
	primary := c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	replica := c.start(2)
	replica.await("a replica", 3*time.Minute, following("c-1"))
	replica.awaitApplied(primary.writeLogs(60))
	replica.awaitLogsBelow(85, "with its relay logs")

	replica.stop()
	executed := primary.writeLogs(20)
	primary.awaitLogsBelow(90, "during a short stop")
	replica = c.start(2)
	replica.awaitApplied(executed)

	replica.stop()
	primary.writeLogs(70)
	primary.awaitLogsBelow(90, "during a long stop")
	c.start(2).await("too far behind", 2*time.Minute, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.Replication.SourcePurged() })
}

func TestAStoppedMemberIsGivenUpBeforeTheVolumeFills(t *testing.T) {
	mysqltest.OnlyMySQL(t, "Group Replication")
	mysqltest.Extended(t)
	t.Parallel()
	g := newTestGroup(t)
	g.useLogVolumes()
	g.first()
	secondary := g.add(2)
	secondary.awaitApplied(g.primary.writeLogs(70))
	for _, m := range g.members {
		m.awaitLogsBelow(85, "with its relay logs")
	}
	secondary.stop()
	g.primary.writeLogs(70)
	g.primary.awaitLogsBelow(90, "without the secondary")
	g.start(2).await("too far behind", groupTimeout, func(r protocol.Report) bool {
		return r.Membership != nil && r.Membership.JoinProblem == protocol.JoinPurged
	})
}

func TestAReplicaThatUsedUpItsReservePurges(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	t.Parallel()
	c, g := newCluster(t, false), NewWithT(t)
	c.useLogVolumes()
	dir := filepath.Join(c.dir, "c-2", "none")
	c.must(syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"))
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	primary := c.bootstrap()
	c.api.Change(func(o *api.Cluster) { o.Status.InstanceNames = []string{"c-1", "c-2"} })
	replica := c.start(2)
	replica.await("a replica", 3*time.Minute, following("c-1"))
	// This keeps the logs, as an archive that is behind does.
	c.must(replica.server.Execute(t.Context(), "SET GLOBAL binlog_expire_logs_seconds = 0"))
	replica.awaitApplied(primary.writeLogs(30))
	fill := func(name string) {
		g.Expect(os.WriteFile(filepath.Join(dir, name), make([]byte, logVolume), 0o600)).To(MatchError(syscall.ENOSPC))
	}
	fill("rows")
	g.Eventually(func() uint64 { return diskfull.Owed(dir) }, time.Minute).ShouldNot(BeZero())
	fill("backlog")
	executed := primary.commit("DROP TABLE app.big")

	c.must(replica.server.Execute(t.Context(), "SET GLOBAL binlog_expire_logs_seconds = 604800"))
	replica.awaitLogsBelow(40, "purged without free space")
	replica.awaitApplied(executed)
}

func TestBinaryLogsShareTheDataVolume(t *testing.T) {
	mysqltest.Extended(t)
	inNamespaces(t)
	for name, enforced := range map[string]bool{"with a real limit": true, "as on local-path": false} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, false)
			c.api.Change(func(o *api.Cluster) { o.Spec.Storage.Size = resource.MustParse("512Mi") })
			if dir := filepath.Join(c.dir, "c-1", "data"); enforced {
				c.must(os.MkdirAll(dir, 0o755))
				c.must(syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=512m"))
				t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
			}
			m := c.bootstrap()
			mebibytes := func() (used int64) {
				_ = filepath.Walk(m.Paths.Data, func(_ string, info os.FileInfo, err error) error {
					if err == nil {
						used += min(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*512)
					}
					return nil
				})
				return used >> 20
			}
			m.commit("CREATE TABLE app.big (id INT PRIMARY KEY, n INT, v LONGBLOB)", "INSERT INTO app.big VALUES (1, 0, REPEAT('x', 4 << 20))")
			for range 70 {
				m.commit("UPDATE app.big SET n = n + 1")
				NewWithT(t).Eventually(mebibytes, time.Minute).Should(BeNumerically("<", 480))
			}
		})
	}
}
