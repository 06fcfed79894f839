package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// cacheOnly serves Backups by name and has no Jobs. Any other call, such as a list or a write, panics.
type cacheOnly struct {
	client.Client
	backups map[string]*api.Backup
	reads   int
}

func (c *cacheOnly) Get(_ context.Context, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	c.reads++
	if b, ok := o.(*api.Backup); ok {
		c.backups[key.Name].DeepCopyInto(b)
		return nil
	}
	return apierrors.NewNotFound(corev1.Resource("jobs"), key.Name)
}

// cachedBackups returns n finished Backups as the operator caches them.
func cachedBackups(t testing.TB, n int) *cacheOnly {
	t.Helper()
	options, err := scope.Cache()
	if err != nil {
		t.Fatal(err)
	}
	var transform func(any) (any, error)
	for o, by := range options.ByObject {
		if _, ok := o.(*api.Backup); ok {
			transform = by.Transform
		}
	}
	raw := typicalBackup(t)
	cache := &cacheOnly{backups: make(map[string]*api.Backup, n)}
	for i := range n {
		b := &api.Backup{}
		if err := json.Unmarshal(raw, b); err != nil {
			t.Fatal(err)
		}
		b.Name = fmt.Sprint("hourly-", i)
		if _, err := transform(b); err != nil {
			t.Fatal(err)
		}
		cache.backups[b.Name] = b
	}
	return cache
}

// Finished Backups pile up by the thousand. A restart must not cost a request or a list for each.
func TestTwentyThousandFinishedBackupsCostLittle(t *testing.T) {
	const n = 20_000
	cache := cachedBackups(t, n)
	r, index := &reconciler{client: cache}, indexes()
	for name, b := range cache.backups {
		result, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: types.NamespacedName{Name: name}})
		if err != nil || !result.IsZero() || index[indexPending](b) != nil || index[indexRunning](b) != nil {
			t.Fatalf("%s: %+v, %v; or it is in an index of unfinished Backups", name, result, err)
		}
	}
	if cache.reads > 2*n {
		t.Errorf("%d reads of the cache", cache.reads)
	}
}

// They should fit well within the operator's memory limit.
func BenchmarkCacheOfTwentyThousandBackups(b *testing.B) {
	var used int64
	for b.Loop() {
		before := heap()
		cache := cachedBackups(b, 20_000)
		used = heap() - before
		runtime.KeepAlive(cache)
	}
	b.ReportMetric(float64(used)/(1<<20), "MiB")
}

func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func typicalBackup(t testing.TB) []byte {
	t.Helper()
	now, gtids := metav1.Now(), primaryUUID+":1-123456789,"+otherUUID+":1-123456789"
	path := "s3://backups/c1/" + otherUUID + "/base/" + primaryUUID
	b := api.Backup{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "shop", UID: primaryUUID, Labels: map[string]string{api.LabelScheduledBackup: "hourly"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: api.GroupVersion.String(), Kind: "ScheduledBackup", Name: "hourly", UID: otherUUID}},
			ManagedFields:   []metav1.ManagedFieldsEntry{{Manager: strings.Repeat("m", 1500)}},
		},
		Status: api.BackupStatus{
			Phase: api.BackupCompleted, InstanceName: "c1-2", BackupID: primaryUUID, ArchiveID: otherUUID, JobName: "hourly-20260101000000-backup-11111",
			DestinationPath: path, Store: api.Store{ObjectStore: objectStore("backups", "s3")}, SHA256: strings.Repeat("a", 64),
			BeginGTID: gtids, EndGTID: gtids, BeginBinlog: "binlog.000001", EndBinlog: "binlog.000001", StartedAt: &now, StoppedAt: &now,
			Conditions: []metav1.Condition{{Type: api.ConditionCompleted, Reason: api.ReasonBackupCompleted, Message: "stored 123456789 bytes at " + path}},
		},
	}
	b.Spec.Cluster.Name, b.Spec.JobTemplate = "c1", &api.JobTemplate{NodeSelector: map[string]string{"pool": "backups"}}
	raw, err := json.Marshal(b)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
