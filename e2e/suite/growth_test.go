package suite

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const growthDataPath, growthBinlogPath = "/var/lib/mysql", "/var/lib/mysql-binlog"

// The volumes are real file systems of the lab's CSI driver.
func TestVolumesGrowWhenTheyFill(t *testing.T) {
	extended(featureOperations).require(t)
	e := environment(t)
	framework.InstallCSI(t)
	for name, test := range map[string]func(*testing.T, *framework.Environment){
		"under writes": growthUnderWrites, "full online": growthOfAFullVolume, "full offline": growthOfAFullVolumeOffline,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, e)
		})
	}
}

func growthUnderWrites(t *testing.T, e *framework.Environment) {
	g, c := NewWithT(t), newCluster("fills", 2)
	c.Spec.Storage = growthStorage(framework.CSIStorageClass, "340Mi", "480Mi")
	c.Spec.BinlogStorage = new(growthStorage(framework.CSIStorageClass, "400Mi", "1Gi"))
	key := growthCluster(t, e, c)
	before, db := growthStarts(t, e, key), growthTable(t, e, key)
	reason := func() string {
		return meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionVolumesReady).Reason
	}
	requested := func(claim string) string {
		return storageClaim(t, e, key, claim).Spec.Resources.Requests.Storage().String()
	}
	whileWritingWithoutDivergence(t, e, key, func() {
		growthLoad(t, e, key, db, growthInsert, func() bool { return requested(key.Name+"-1") == "480Mi" })
		growthAwait(t, e, key, "480Mi")
		// The last step is a small one, but has made room.
		storageAwaitReason(t, e, key, api.ConditionVolumesReady, api.ReasonReconciled)
		g.Expect(events(t, e, key)).NotTo(ContainSubstring(api.ReasonMaxSizeReached))
		growthLoad(t, e, key, db, growthLogOnly, func() bool { return requested(api.BinlogPVCName(key.Name+"-1")) != "400Mi" })
		growthLoad(t, e, key, db, growthInsert, func() bool { return reason() == api.ReasonMaxSizeReached })
	})
	g.Eventually(func() []string { return status(t, e, key).Status.ResizingPVC }, readyWithin, "500ms").Should(BeEmpty())
	c = status(t, e, key)
	g.Expect(growthStarts(t, e, key)).To(Equal(before), "an instance was restarted")
	g.Expect(c.Spec.Storage.Size.String()).To(Equal("340Mi"))
	g.Expect(c.Status.GrownStorage.Size.String()).To(Equal("480Mi"))
	g.Expect(c.Status.GrownStorage.BinlogSize).NotTo(BeNil())
	g.Expect(events(t, e, key)).NotTo(Or(ContainSubstring(api.ReasonResizeFailed), ContainSubstring(api.EventVolumeNotWritable)))
	fullest := 0.0
	for _, name := range c.Status.InstanceNames {
		g.Expect(storageClaim(t, e, key, name).Status.Capacity.Storage().String()).To(Equal("480Mi"))
		g.Expect(storageClaim(t, e, key, api.BinlogPVCName(name)).Status.Capacity.Storage().Cmp(*c.Status.GrownStorage.BinlogSize)).To(BeZero())
		data := growthUsage(t, e, named(key, name), growthDataPath)[0]
		g.Expect(data.size).To(BeNumerically(">", 400))
		fullest = max(fullest, data.used)
	}
	g.Expect(fullest).To(BeNumerically(">", 300), "the data would have fit the first file system, of 276 MiB")
	t.Log(events(t, e, key))
}

// The server waits for disk space, and continues once the volume has grown.
func growthOfAFullVolume(t *testing.T, e *framework.Environment) {
	c := newCluster("full-online", 1)
	c.Spec.Storage = growthStorage(framework.CSIStorageClass, "512Mi", "")
	key := growthCluster(t, e, c)
	before := growthStarts(t, e, key)
	whileWriting(t, e, key, func() {
		growthFill(t, e, key)
		changeSpec(t, e, key, "/spec/storage/maxSize", "1Gi")
		growthAwait(t, e, key, "640Mi")
	})
	NewWithT(t).Expect(growthStarts(t, e, key)).To(Equal(before), "the instance was restarted")
}

// The Pod is recreated on a full ext4, which has only the blocks left that are reserved for root. It must still report the
// volume, and be stopped for the expansion.
func growthOfAFullVolumeOffline(t *testing.T, e *framework.Environment) {
	c := newCluster("full-offline", 1)
	c.Spec.Storage = growthStorage(framework.CSIExt4StorageClass, "512Mi", "")
	c.Spec.Storage.ResizeInUseVolumes = new(false)
	key := growthCluster(t, e, c)
	whileWriting(t, e, key, func() {
		growthFill(t, e, key)
		changeSpec(t, e, key, "/spec/storage/maxSize", "640Mi")
		growthAwait(t, e, key, "640Mi")
	})
	whileWriting(t, e, key, func() {
		growthFill(t, e, key)
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", key.Name+"-1")
		must(t, err)
		changeSpec(t, e, key, "/spec/storage/maxSize", "800Mi")
		growthAwait(t, e, key, "800Mi")
	})
	NewWithT(t).Expect(events(t, e, key)).NotTo(ContainSubstring(api.ReasonResizeFailed))
}

func growthCluster(t *testing.T, e *framework.Environment, c *api.Cluster) client.ObjectKey {
	t.Helper()
	key := create(t, e, c)
	removeAfterFailure(t, e, key)
	ready(t, e, key)
	return key
}

// growthStarts identifies the running mysqld processes by Pod, PID and start time.
func growthStarts(t *testing.T, e *framework.Environment, key client.ObjectKey) (starts []string) {
	t.Helper()
	pods := storagePods(t, e, key)
	for _, name := range status(t, e, key).Status.InstanceNames {
		out, err := growthShell(t, e, named(key, name), `grep -hsE '^[0-9]+ \((mysqld|mariadbd)\)' /proc/[0-9]*/stat | cut -d' ' -f1,22`)
		must(t, err)
		starts = append(starts, string(pods[name])+" "+out)
	}
	return starts
}

func growthShell(t *testing.T, e *framework.Environment, pod client.ObjectKey, script string) (string, error) {
	t.Helper()
	return e.Kubectl(t.Context(), "-n", pod.Namespace, "exec", pod.Name, "-c", "mysql", "--", "sh", "-c", script)
}

// growthSpace is a file system, in MiB. What the server cannot write to counts as used.
type growthSpace struct{ size, used float64 }

func growthUsage(t *testing.T, e *framework.Environment, pod client.ObjectKey, paths ...string) (spaces []growthSpace) {
	t.Helper()
	out, err := growthShell(t, e, pod, "stat -f -c '%S %b %a' "+strings.Join(paths, " "))
	must(t, err)
	for line := range strings.Lines(out) {
		var block, total, available float64
		_, err := fmt.Sscan(line, &block, &total, &available)
		must(t, err)
		spaces = append(spaces, growthSpace{total * block / (1 << 20), (total - available) * block / (1 << 20)})
	}
	return spaces
}

func growthTable(t *testing.T, e *framework.Environment, key client.ObjectKey) *sql.DB {
	t.Helper()
	app, err := e.Database(t.Context(), key)
	must(t, err)
	app.Patience = time.Minute
	db, err := app.Open(status(t, e, key).Status.CurrentPrimary)
	must(t, err)
	t.Cleanup(func() { _ = db.Close() })
	_, err = db.ExecContext(t.Context(), "CREATE TABLE bulk (id SERIAL, data LONGBLOB)")
	must(t, err)
	return db
}

// Each statement logs 1 MiB. The second replaces a row, so it needs no more space for data.
const (
	growthInsert  = "INSERT INTO bulk (data) VALUES (REPEAT('x', 1 << 20))"
	growthLogOnly = "REPLACE INTO bulk (id, data) VALUES (1, REPEAT(LEFT(UUID(), 32), 1 << 14))"
)

// growthLoad repeats a statement until done. It pauses while a volume is 84% full, so that the result does not depend on
// the speed of the machine.
func growthLoad(t *testing.T, e *framework.Environment, key client.ObjectKey, db *sql.DB, statement string, done func() bool) {
	t.Helper()
	instances := status(t, e, key).Status.InstanceNames
	NewWithT(t).Eventually(func() bool {
		if done() {
			return true
		}
		room := math.Inf(1)
		for _, name := range instances {
			for _, s := range growthUsage(t, e, named(key, name), growthDataPath, growthBinlogPath) {
				room = min(room, 0.84*s.size-s.used)
			}
		}
		// A replica stores each row twice, in its relay log and its binary log, and may lag by one round.
		for range int(min(math.Ceil(room/5), 24)) {
			_, err := db.ExecContext(t.Context(), statement)
			must(t, err)
		}
		return false
	}, readyWithin, "2s").Should(BeTrue())
}

// growthFill takes all free space of the only instance with another file, and waits until the status reports it.
func growthFill(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	must(t, framework.Await(t.Context(), "a full volume", readyWithin, func(context.Context) (bool, string, error) {
		_, err := growthShell(t, e, named(key, key.Name+"-1"), "cat /dev/zero >>"+growthDataPath+"/ballast; sync "+growthDataPath+"/ballast")
		c := status(t, e, key)
		return meta.FindStatusCondition(c.Status.Conditions, api.ConditionReady).Reason == api.ReasonVolumeNotWritable, framework.Describe(c), err
	}))
}

func growthAwait(t *testing.T, e *framework.Environment, key client.ObjectKey, size string) {
	t.Helper()
	begin := time.Now()
	NewWithT(t).Eventually(func() string {
		return storageClaim(t, e, key, key.Name+"-1").Status.Capacity.Storage().String()
	}, readyWithin, "500ms").Should(Equal(size))
	t.Logf("the volume has %s after %.0f s", size, time.Since(begin).Seconds())
}
