package manager

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// keepWriting commits on a member until the test ends, and reconnects as an application does.
func (m *member) keepWriting() {
	t := m.c.t
	root := m.server.As("root", "root-secret")
	var group sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	group.Go(func() {
		ticker := time.NewTicker(20 * time.Millisecond)
		defer ticker.Stop()
		for n := 0; ctx.Err() == nil; n++ {
			_ = root.Execute(ctx, "INSERT INTO data.t VALUES ("+strconv.Itoa(n)+")")
			<-ticker.C
		}
	})
	t.Cleanup(func() {
		cancel()
		group.Wait()
		root.Close()
	})
}

// The only replica is re-cloned, so the primary's commits wait for the instance that waits for the copy.
func TestACopyFinishesAlthoughCommitsWaitForTheJoiner(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMariaDB(t, "mariadb-backup")
	inNamespaces(t)
	t.Parallel()
	g, c := gomega.NewWithT(t), newCluster(t, false)
	one := c.bootstrap()
	c.client("mysql", one.paths().Socket(), "root", "root-secret", []byte("CREATE DATABASE data; CREATE TABLE data.t (id INT PRIMARY KEY)"))
	one.keepWriting()

	two := c.start(2)
	r := two.await("refused", 60*time.Second, func(r protocol.Report) bool { return r.Provision != nil && r.Provision.Attempts > 0 })
	g.Expect(r.Provision.LastError).To(gomega.ContainSubstring("403 Forbidden: only the instances in status.instanceNames"))
	c.api.Change(func(o *api.Cluster) {
		o.Status.InstanceNames = []string{"c-1", "c-2"}
		enableSemiSync(&o.Spec)
		o.Spec.MySQL.SemiSync.TimeoutMillis = 3600_000
	})
	two.await("a replica", 120*time.Second, acknowledging("c-1"))
	one.await("semi-synchronous", 30*time.Second, waitingForAcknowledgements)

	two.stop()
	c.must(os.RemoveAll(filepath.Join(c.dir, "c-2")))
	one.await("waiting", 30*time.Second, func(r protocol.Report) bool { return r.MySQL != nil && r.MySQL.SemiSync.Waiting > 0 })
	two = c.start(2)
	two.await("stalled", 60*time.Second, func(r protocol.Report) bool { return r.Provision != nil && r.Provision.Stalled })
	g.Eventually(one.backup.Copies.Blocked, time.Minute).Should(gomega.BeTrue())
	c.must(one.replication.Async.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: 1, Generation: 1, LetGo: true}))

	// A primary that stayed read-only for the copy would count as failed.
	one.await("stepped down", 30*time.Second, func(r protocol.Report) bool { return !r.MySQL.Writable() })
	r = one.await("writable during the copy", 60*time.Second, waitingForAcknowledgements)
	g.Expect(one.backup.Copies.Blocked()).To(gomega.BeTrue())
	g.Expect(r.MySQL.SemiSync.Waiting).To(gomega.BeZero())

	two.await("a replica again", 120*time.Second, acknowledging("c-1"))
	two.await("ahead of that", 60*time.Second, func(now protocol.Report) bool {
		return now.MySQL != nil && !r.MySQL.Executed.Contains(now.MySQL.Executed)
	})
}
