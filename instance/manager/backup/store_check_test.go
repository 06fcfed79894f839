package backup

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

func TestAReplicaChecksItsAccessOnChangesAndHourly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, dir, memory := NewWithT(t), t.TempDir(), storetest.NewMemory()
		replica := &api.Cluster{ObjectMeta: metav1.ObjectMeta{UID: "u"}}
		replica.Spec.Backup = &api.BackupConfiguration{Store: api.Store{ObjectStore: &api.ObjectStore{}}}
		var cluster atomic.Pointer[api.Cluster]
		cluster.Store(replica)
		var checks atomic.Int32
		c := newStoreChecker(dir, cluster.Load, func() {}, logr.Discard())
		c.open = func(protocol.Store) (store.Store, error) {
			checks.Add(1)
			return memory, nil
		}
		go c.Run(t.Context())
		after := func(d time.Duration) *protocol.StoreAccess {
			time.Sleep(d)
			synctest.Wait()
			return c.Report()
		}
		mount := func(archiveID, path string) {
			synctest.Wait()
			text, _ := json.Marshal(protocol.Destination{Cluster: "c", ArchiveID: archiveID, Store: protocol.Store{Path: path}})
			g.Expect(os.WriteFile(filepath.Join(dir, protocol.ArchiveFile), text, 0o600)).To(Succeed())
		}
		passed := Equal(&protocol.StoreAccess{})

		mount("an earlier Cluster", "")
		g.Expect(after(time.Minute)).To(BeNil())
		mount("u", "")
		g.Expect(after(pollEvery)).To(passed)

		memory.Before(func(context.Context, storetest.Call) error {
			return protocol.Failf(protocol.CauseStoreAccessDenied, "revoked")
		})
		g.Expect(after(checkEvery - time.Minute)).To(passed)
		g.Expect(checks.Load()).To(BeEquivalentTo(1))
		g.Expect(after(time.Minute).Failure).To(HaveField("Cause", protocol.CauseStoreAccessDenied))
		memory.Before(nil)
		g.Expect(after(maxRetry)).To(passed)

		before := checks.Load()
		mount("u", "elsewhere")
		after(pollEvery)
		pruned := replica.DeepCopy()
		pruned.Status.LastRetentionRunTime = new(metav1.Now())
		cluster.Store(pruned)
		after(pollEvery)
		g.Expect(checks.Load()).To(Equal(before + 2))

		cluster.Store(&api.Cluster{})
		g.Expect(after(pollEvery)).To(BeNil())
		g.Expect(memory.Keys()).To(BeEmpty())
	})
}
