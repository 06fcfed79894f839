package archive

import (
	"os"
	"testing"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

func TestSnapshotsOnAnAPIServer(t *testing.T) {
	if os.Getenv("CNMSQL_TEST_ALL") == "" {
		t.Skip("runs in make slice: CNMSQL_TEST_ALL is not set")
	}
	s := apitest.Start(t)
	s.InstallSnapshots(t)
	s.Create(t, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "disks"}, Provisioner: "disk.test.cnmsql.co"})
	for name, tc := range map[string]struct {
		configure func(*api.Cluster)
		run       func(*world)
	}{
		"retention deletes only the expired snapshots of this archive": {func(c *api.Cluster) { c.Spec.Backup.RetentionPolicy = "7d" }, snapshotsExpire},
		"a deleted snapshot is withdrawn and reported":                 {func(*api.Cluster) {}, snapshotDeleted},
		"a verification starts again from the snapshot that it needs":  {func(*api.Cluster) {}, snapshotVerified},
		"the snapshots go with their archive":                          {func(c *api.Cluster) { c.Spec.Backup.ReclaimPolicy = api.ReclaimDelete }, snapshotsReclaimed},
		"a recovery gets a volume from the snapshot that it needs": {func(c *api.Cluster) {
			c.Spec.Storage.StorageClass = new("disks")
			recovers(c, api.RecoveryConfiguration{Source: "old"})
		}, snapshotRecovery},
	} {
		t.Run(name, func(t *testing.T) { tc.run(newWorld(t, s, tc.configure)) })
	}
}

// addSnapshot creates that of a completed backup in this Cluster's archive.
func (w *world) addSnapshot(name string, age time.Duration, change func(*metav1.ObjectMeta)) *snapshotv1.VolumeSnapshot {
	c := w.cluster
	s := &snapshotv1.VolumeSnapshot{
		ObjectMeta: w.named(name), Status: &snapshotv1.VolumeSnapshotStatus{ReadyToUse: new(true), RestoreSize: new(resource.MustParse("500Gi"))},
	}
	s.Labels = map[string]string{api.LabelBackupCluster: c.Name}
	s.Annotations = map[string]string{
		api.AnnotationSnapshotArchive:      stores.URL(c.BackupStore(), c.Name, string(c.UID)),
		api.AnnotationSnapshotConsistentAt: w.now.Add(-age).Format(time.RFC3339Nano),
	}
	if change != nil {
		change(&s.ObjectMeta)
	}
	w.Create(w.t, s)
	return s
}

func (w *world) hasSnapshot(name string) bool { return w.get(name, &snapshotv1.VolumeSnapshot{}) }

func ofAnotherArchive(m *metav1.ObjectMeta) {
	m.Annotations[api.AnnotationSnapshotArchive] = "s3://elsewhere"
}

func snapshotsExpire(w *world) {
	const day = 24 * time.Hour
	w.establish()
	w.addSnapshot("expired", 20*day, nil)
	w.addSnapshot("foreign", 20*day, ofAnotherArchive)
	w.addSnapshot("kept", 10*day, nil)
	kept := w.addBackup("kept", api.BackupCompleted, 10*day, api.ReclaimRetain)
	w.settle()
	_, task := w.job("prune")
	w.Expect(task.Destination.Snapshots).To(Equal(protocol.SnapshotNamesOf("expired", "foreign", "kept")))
	w.finish("prune", protocol.JobResult{Prune: &protocol.PruneResult{KeptFrom: kept.Status.ConsistentAt.Time}})
	w.settle()
	w.Expect(w.destination().Snapshots).To(Equal(protocol.SnapshotNamesOf("foreign", "kept")))
}

func snapshotDeleted(w *world) {
	w.establish()
	s, b := w.addSnapshot("s1", time.Hour, nil), w.addBackup("b1", api.BackupCompleted, time.Hour, api.ReclaimRetain)
	b.Status.VolumeSnapshots = &api.BackupSnapshots{Data: api.BackupSnapshot{Name: s.Name}}
	w.Expect(w.Client.Status().Update(w.t.Context(), b)).To(Succeed())
	w.settle()
	w.Expect(w.destination().Snapshots.Has(s.Name)).To(BeTrue())
	w.emitted()
	w.delete(s)
	w.settle()
	w.Expect(w.destination().Snapshots).To(BeEmpty())
	w.Expect(w.emitted()).To(ConsistOf("Warning " + string(protocol.CauseSnapshotMissing)))
}

func snapshotVerified(w *world) {
	w.establish()
	w.addSnapshot("s1", time.Hour, nil)
	w.requestVerification("1")
	w.finish("verify", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseSnapshotNeeded, Snapshot: "s1"}})
	w.settle()
	name, _ := w.job("verify")
	job := &batchv1.Job{}
	w.get(name, job)
	volumes := job.Spec.Template.Spec.Volumes
	w.Expect(volumes[len(volumes)-1].Ephemeral.VolumeClaimTemplate.Spec.DataSource).To(HaveField("Name", "s1"))
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("Unknown/Verifying"))
}

func snapshotsReclaimed(w *world) {
	w.addSnapshot("own", time.Hour, nil)
	w.addSnapshot("foreign", time.Hour, ofAnotherArchive)
	w.settle()
	w.delete(w.cluster)
	w.settle()
	w.Expect(w.hasSnapshot("own")).To(BeTrue())
	w.finish("delete", protocol.JobResult{Delete: &protocol.DeleteResult{}})
	w.settle()
	w.Expect([]bool{w.hasSnapshot("own"), w.hasSnapshot("foreign")}).To(Equal([]bool{false, true}))
}

func snapshotRecovery(w *world) {
	ofSource := func(driver string) func(*metav1.ObjectMeta) {
		return func(m *metav1.ObjectMeta) {
			m.Labels[api.LabelBackupCluster], m.Annotations[api.AnnotationSnapshotDriver] = "old", driver
		}
	}
	s := w.addSnapshot("s1", time.Hour, ofSource("disk.test.cnmsql.co"))
	w.addSnapshot("of-another-driver", time.Hour, ofSource("other.test.cnmsql.co"))
	w.editStatus(func(s *api.ClusterStatus) { s.InstanceNames = []string{"c1-1"} })
	claim, pod := objects.PVCs(w.cluster, "c1-1")[0], objects.Pod(w.cluster, "c1-1", objects.Options{OperatorImage: "operator"})
	w.Create(w.t, claim, pod)
	asks := func(podUID string) {
		w.reports.Store("c1-1", &protocol.Report{PodUID: podUID, Provision: &protocol.Provision{Step: protocol.StepPlanning, Snapshot: s.Name}})
		w.settle()
	}
	kept := func() bool {
		now := &corev1.PersistentVolumeClaim{}
		return w.get(claim.Name, now) && now.DeletionTimestamp == nil
	}
	asks("an earlier Pod")
	w.Expect(w.recovery().Snapshots).To(Equal(protocol.SnapshotNamesOf("s1")))
	w.Expect(kept()).To(BeTrue())

	asks(string(pod.UID))
	w.Expect(kept()).To(BeFalse())
	w.Expect(w.get(pod.Name, &corev1.Pod{})).To(BeFalse())
	next := objects.PVCs(w.read(), "c1-1")[0].Spec
	w.Expect(next.DataSource).To(HaveField("Name", s.Name))
	w.Expect(next.Resources.Requests.Storage().String()).To(Equal("500Gi"))

	w.delete(s)
	w.settle()
	w.Expect(w.read().Status.RecoverySnapshot).To(BeNil())
}
