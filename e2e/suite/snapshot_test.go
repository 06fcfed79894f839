package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The only replica is both the donor and the acker of every commit, and has its logs on a second volume.
func TestASnapshotBackupUnderLoadRecoversToAPointInTime(t *testing.T) {
	extended(featureBackup).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	framework.InstallCSI(t)
	bucket := newBucket(t, namespace, "snapshot")
	source := newCluster("snap", 2)
	source.Spec.Storage = api.StorageConfiguration{Size: resource.MustParse("1Gi"), StorageClass: new(framework.CSIStorageClass)}
	source.Spec.BinlogStorage = &api.StorageConfiguration{Size: resource.MustParse("1Gi"), StorageClass: new(framework.LocalStorageClass)}
	source.Spec.Backup = framework.Archiving(bucket.Store())
	source.Spec.Backup.ReclaimPolicy = api.ReclaimDelete
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	db, w := startWriter(t, e, key, "ledger")
	becomesTrue(t, e, key, api.ConditionRecoverable)

	b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "snap-first"}}
	b.Spec.Cluster.Name, b.Spec.Method = key.Name, api.BackupMethodVolumeSnapshot
	failedBefore, _ := w.Ledger.Errors()
	must(t, e.Client.Create(ctx, b))
	g.Eventually(func() bool {
		must(t, e.Client.Get(ctx, client.ObjectKeyFromObject(b), b))
		return b.Status.Phase.Finished()
	}, readyWithin, "200ms").Should(BeTrue())
	g.Expect(b.Status).To(And(HaveField("Phase", api.BackupCompleted), HaveField("InstanceName", replica(t, e, key))))
	// The donor was paused at least from consistentAt until cutAt, which has whole seconds.
	pausedAt, cutAt := b.Status.ConsistentAt.Time, b.Status.VolumeSnapshots.CutAt.Add(time.Second)
	t.Logf("paused for about %s; the longest time without a write was %s", cutAt.Sub(pausedAt), w.Ledger.Gap(pausedAt, cutAt))
	g.Expect(w.Ledger.First(pausedAt)).To(BeTemporally("~", pausedAt, cutAt.Sub(pausedAt)), "a write was acknowledged during the pause")
	failed, last := w.Ledger.Errors()
	g.Expect(failed).To(Equal(failedBefore), "failed writes: %v", last)

	writeMore(t, w)
	w.Stop()
	target := targetNow(t)
	must(t, e.SQL(ctx, named(key, key.Name+"-1"), key.Name, "DELETE FROM app.ledger; INSERT INTO app.ledger (id) VALUES (-1)"))
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	copied := withNewPassword(t, e, tested.RecoveredCluster(named(key, "snap-copy"), key.Name, bucket.Store(), target))
	copied.Spec.Storage = source.Spec.Storage
	recovered := create(t, e, copied)
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	matchesLedger(t, w, recoveredKeys(t, e, recovered, "ledger"))
	becomesTrue(t, e, recovered, api.ConditionRecovered)
	g.Expect(status(t, e, recovered).Status.Recovery).To(HaveField("BackupID", b.Status.BackupID))
	claim := &corev1.PersistentVolumeClaim{}
	must(t, e.Client.Get(ctx, named(recovered, recovered.Name+"-1"), claim))
	g.Expect(claim.Spec.DataSource).To(HaveField("Name", b.Status.VolumeSnapshots.Data.Name))
	remove(t, e, recovered)

	remove(t, e, key)
	g.Eventually(func() (string, error) {
		return e.Kubectl(ctx, "-n", namespace, "get", "volumesnapshots", "-l", api.LabelBackupCluster+"="+key.Name, "-o", "name")
	}, readyWithin, "1s").Should(BeEmpty(), "reclaimPolicy Delete deletes the snapshot")
}
