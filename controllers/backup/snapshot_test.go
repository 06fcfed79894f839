package backup

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

const testDriver = "disk.test.cnmsql.co"

// fakePauser is the donor's manager.
type fakePauser struct {
	mu sync.Mutex
	// paused is the snapshot for which the donor is paused. interrupted is the answer to the end of a pause.
	paused, interrupted string
	timedOut            bool
}

func (p *fakePauser) Pause(_ context.Context, _ types.NamespacedName, _ string, q protocol.PauseRequest) (protocol.PauseState, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paused = q.Snapshot; !q.End {
		return protocol.PauseState{}, nil
	}
	p.paused = ""
	return protocol.PauseState{Interrupted: p.interrupted, TimedOut: p.timedOut, ConsistentAt: stored.Backup.ConsistentAt}, nil
}

func (p *fakePauser) pausedFor() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.paused
}

func TestAPrimaryIsSnapshottedOnlyIfThatBlocksNoWriters(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*snapshot, *protocol.Report)
		want   decision
	}{
		"one volume":        {func(_ *snapshot, r *protocol.Report) { r.Volumes = r.Volumes[:1] }, decision{}},
		"a single instance": {func(s *snapshot, _ *protocol.Report) { s.cluster.Spec.Instances = 1 }, decision{}},
		"two volumes":       {func(*snapshot, *protocol.Report) {}, decision{reason: api.ReasonSnapshotNeedsReplica}},
		"no replica in time": {func(s *snapshot, _ *protocol.Report) { s.now = s.now.Add(2 * joinTimeout) },
			decision{reason: api.ReasonSnapshotNeedsReplica, final: true}},
	} {
		s := snapshot{backup: &api.Backup{}, cluster: healthyCluster(), reports: healthyReports()}
		for _, r := range s.reports {
			r.Volumes = make([]protocol.Volume, 2)
		}
		tc.change(&s, s.reports["c1-1"])
		if got := refuseSnapshot(s, "c1-1"); got.reason != tc.want.reason || got.final != tc.want.final {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestSnapshotBackups(t *testing.T) {
	if os.Getenv("CNMSQL_TEST_ALL") == "" {
		t.Skip("runs in make slice: CNMSQL_TEST_ALL is not set")
	}
	server := apitest.Start(t)
	t.Run("missing CRDs are named, and noticed once they are installed", func(t *testing.T) {
		w := snapshotWorld(t, server)
		w.await(w.backup("early", bySnapshot), string(protocol.CauseSnapshotsUnavailable))
		server.InstallSnapshots(t)
		w.await(w.backup("classless", bySnapshot), string(protocol.CauseSnapshotUnsupported))
		w.Create(t, &snapshotv1.VolumeSnapshotClass{ObjectMeta: metav1.ObjectMeta{Name: "disks"}, Driver: testDriver})
		w.awaitSnapshot(w.backup("later", bySnapshot), 0)
	})
	t.Run("a snapshot reports that encryptionKey does not cover it", func(t *testing.T) {
		w := snapshotWorld(t, server, func(c *api.Cluster) {
			c.Spec.Backup.ObjectStore.EncryptionKey = c.Spec.Backup.ObjectStore.Credentials.SecretAccessKey
		})
		b := w.backup("b1", bySnapshot)
		w.awaitSnapshot(b, 0)
		w.awaitEvent(corev1.EventTypeWarning, api.ReasonSnapshotNotEncrypted)
		w.Expect(w.get(b.Name, b)).To(Succeed())
		w.Expect(reasonOf(b, api.ConditionEncrypted)).To(Equal(api.ReasonSnapshotNotEncrypted))
	})
	t.Run("a slow snapshot survives errors before and after its cut", func(t *testing.T) {
		snapshotSurvivesErrors(snapshotWorld(t, server, func(c *api.Cluster) { c.Spec.Backup.VolumeSnapshot.CutTimeoutSeconds = 900 }))
	})
	for name, run := range map[string]func(*world){
		"the donor resumes at the cut, and the snapshot outlives an eviction until it is reclaimed": snapshotCompletes,
		"a snapshot from an interrupted pause is discarded":                                         snapshotInterrupted,
		"a failed snapshot resumes the donor and is deleted":                                        snapshotFails,
		"another class ends a snapshot that has an error":                                           snapshotClassCorrected,
		"a pause that timed out is not repeated":                                                    snapshotTimesOut,
		"an error that lasts until the deadline fails the Backup":                                   snapshotNeverReady,
		"a failed Job leaves no snapshot":                                                           snapshotJobFails,
		"deleting a Backup with reclaimPolicy Retain resumes the donor":                             snapshotDeletedDuringThePause,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(snapshotWorld(t, server))
		})
	}
}

func bySnapshot(s *api.BackupSpec) {
	s.Method, s.ReclaimPolicy = api.BackupMethodVolumeSnapshot, api.ReclaimDelete
}

func snapshotWorld(t *testing.T, server *apitest.Server, changes ...func(*api.Cluster)) *world {
	t.Helper()
	w := newWorld(t, server, func(c *api.Cluster) {
		c.Spec.Backup.VolumeSnapshot = &api.VolumeSnapshotConfiguration{Labels: map[string]string{"team": "shop"}}
		for _, change := range changes {
			change(c)
		}
	})
	claim := objects.PVCs(w.cluster, "c1-3")[0]
	claim.Annotations["volume.kubernetes.io/storage-provisioner"] = testDriver
	w.Create(t, claim)
	return w
}

// awaitSnapshot returns the snapshot of an attempt, for which the donor must be paused.
func (w *world) awaitSnapshot(b *api.Backup, retries int32) *snapshotv1.VolumeSnapshot {
	w.t.Helper()
	s := &snapshotv1.VolumeSnapshot{}
	w.Eventually(func(g Gomega) {
		w.await(b, api.ReasonSnapshotCutting)
		g.Expect(b.Status.Retries).To(Equal(retries))
		g.Expect(w.get(b.Status.VolumeSnapshots.Data.Name, s)).To(Succeed())
	}).Should(Succeed())
	w.Expect(w.pauser.pausedFor()).To(Equal(s.Name))
	return s
}

func (w *world) setSnapshot(s *snapshotv1.VolumeSnapshot, ready bool) {
	w.t.Helper()
	s.Status = &snapshotv1.VolumeSnapshotStatus{CreationTime: new(metav1.Now()), ReadyToUse: &ready, RestoreSize: new(resource.MustParse("500Gi"))}
	w.Expect(w.Client.Update(w.t.Context(), s)).To(Succeed())
}

func (w *world) snapshots() []snapshotv1.VolumeSnapshot {
	var list snapshotv1.VolumeSnapshotList
	w.Expect(w.Client.List(w.t.Context(), &list, client.InNamespace(w.ns))).To(Succeed())
	return list.Items
}

func snapshotCompletes(w *world) {
	b := w.backup("b1", bySnapshot)
	s := w.awaitSnapshot(b, 0)
	w.Expect(s).To(And(HaveField("Spec.Source.PersistentVolumeClaimName", HaveValue(Equal("c1-3"))), HaveField("Labels", HaveKeyWithValue("team", "shop"))))
	w.setSnapshot(s, false)
	w.await(b, api.ReasonSnapshotPending)
	w.Expect(w.pauser.pausedFor()).To(BeEmpty())
	w.Expect(w.jobs()).To(BeEmpty())

	w.setSnapshot(s, true)
	w.await(b, api.ReasonBackupJobPending)
	w.evict(b)
	task := w.Task(w.t, w.ns, b.Status.JobName).Backup
	w.Expect(task.Donor).To(Equal(protocol.Donor{Instance: "c1-3"}))
	w.Expect(task.Snapshot).To(And(HaveField("Name", s.Name), HaveField("ConsistentAt", BeTemporally("==", stored.Backup.ConsistentAt))))
	job := &batchv1.Job{}
	w.Expect(w.get(b.Status.JobName, job)).To(Succeed())
	w.Expect(job.Spec.Template.Spec.Volumes).To(ContainElement(Satisfy(func(v corev1.Volume) bool {
		return v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate.Spec.DataSource.Name == s.Name &&
			v.Ephemeral.VolumeClaimTemplate.Spec.Resources.Requests.Storage().String() == "500Gi"
	})))
	w.FinishJob(w.t, w.ns, b.Status.JobName, stored)
	w.await(b, api.ReasonBackupCompleted)
	w.Expect(reasonOf(b, api.ConditionEncrypted)).To(BeEmpty())
	w.Expect(w.snapshots()).To(ConsistOf(And(HaveField("OwnerReferences", BeEmpty()), HaveField("Annotations", HaveKey(api.AnnotationSnapshotConsistentAt)))))

	w.delete(b)
	w.Expect(w.deleteTask(b).Destination.Snapshots.Has(s.Name)).To(BeTrue())
	w.finishDelete(b, protocol.DeleteResult{})
	w.Expect(w.snapshots()).To(BeEmpty())
}

func snapshotInterrupted(w *world) {
	w.pauser.mu.Lock()
	w.pauser.interrupted = "a failover"
	w.pauser.mu.Unlock()
	b := w.backup("b1", bySnapshot)
	for retries := range int32(maxCutRetries + 1) {
		s := w.awaitSnapshot(b, retries)
		w.Expect(w.snapshots()).To(HaveLen(1))
		w.setSnapshot(s, true)
	}
	w.await(b, string(protocol.CauseSnapshotInconsistent))
	w.Expect(w.snapshots()).To(BeEmpty())
	w.Expect(w.jobs()).To(BeEmpty())
}

func snapshotFails(w *world) {
	b := w.backup("b1", bySnapshot)
	s := w.awaitSnapshot(b, 0)
	s.Status = &snapshotv1.VolumeSnapshotStatus{Error: &snapshotv1.VolumeSnapshotError{Message: new("quota exceeded")}}
	w.Expect(w.Client.Update(w.t.Context(), s)).To(Succeed())
	w.advance(time.Hour)
	w.await(b, string(protocol.CauseSnapshotFailed))
	w.Expect(w.pauser.pausedFor()).To(BeEmpty())
	w.Expect(w.snapshots()).To(BeEmpty())
}

func snapshotJobFails(w *world) {
	b := w.backup("b1", bySnapshot)
	w.setSnapshot(w.awaitSnapshot(b, 0), true)
	w.await(b, api.ReasonBackupJobPending)
	w.FinishJob(w.t, w.ns, b.Status.JobName, denied())
	w.await(b, string(protocol.CauseStoreAccessDenied))
	w.Expect(w.snapshots()).To(BeEmpty())
}

func snapshotDeletedDuringThePause(w *world) {
	retained := func(s *api.BackupSpec) { s.Method, s.ReclaimPolicy = api.BackupMethodVolumeSnapshot, api.ReclaimRetain }
	b := w.backup("b1", retained)
	w.awaitSnapshot(b, 0)
	w.delete(b)
	w.Eventually(func() error { return w.get(b.Name, &api.Backup{}) }).Should(Satisfy(apierrors.IsNotFound))
	w.Expect(w.pauser.pausedFor()).To(BeEmpty())

	b = w.backup("b2", retained)
	w.setSnapshot(w.awaitSnapshot(b, 0), true)
	w.await(b, api.ReasonBackupJobPending)
	w.Expect(b.Finalizers).To(BeEmpty())
}

func snapshotTimesOut(w *world) {
	w.pauser.mu.Lock()
	w.pauser.interrupted, w.pauser.timedOut = "too slow", true
	w.pauser.mu.Unlock()
	b := w.backup("b1", bySnapshot)
	w.setSnapshot(w.awaitSnapshot(b, 0), true)
	w.await(b, string(protocol.CauseSnapshotInconsistent))
	w.Expect(b.Status.Retries).To(BeZero())
	w.Expect(w.snapshots()).To(BeEmpty())
}

func (w *world) setSnapshotError(s *snapshotv1.VolumeSnapshot, cutAt *metav1.Time) {
	w.t.Helper()
	s.Status = &snapshotv1.VolumeSnapshotStatus{CreationTime: cutAt, Error: &snapshotv1.VolumeSnapshotError{Message: new("rate limit exceeded")}}
	w.Expect(w.Client.Update(w.t.Context(), s)).To(Succeed())
}

func snapshotSurvivesErrors(w *world) {
	b := w.backup("b1", bySnapshot)
	s := w.awaitSnapshot(b, 0)
	w.setSnapshotError(s, nil)
	w.advance(5 * time.Minute)
	w.Consistently(w.pauser.pausedFor, "500ms").Should(Equal(s.Name))
	w.setSnapshotError(s, new(metav1.Now()))
	w.await(b, api.ReasonSnapshotPending)
	w.advance(time.Hour)
	w.Consistently(w.snapshots, "500ms").Should(HaveLen(1))
	w.setSnapshot(s, true)
	w.Eventually(w.jobs).Should(HaveLen(1))
}

func snapshotNeverReady(w *world) {
	b := w.backup("b1", bySnapshot)
	w.setSnapshotError(w.awaitSnapshot(b, 0), new(metav1.Now()))
	w.await(b, api.ReasonSnapshotPending)
	w.advance(api.DefaultJobDeadline + time.Hour)
	w.await(b, string(protocol.CauseSnapshotFailed))
	w.Expect(w.snapshots()).To(BeEmpty())
}

func snapshotClassCorrected(w *world) {
	b := w.backup("b1", bySnapshot)
	w.setSnapshotError(w.awaitSnapshot(b, 0), nil)
	w.Eventually(func() []metav1.Condition { w.await(b, api.ReasonSnapshotCutting); return b.Status.Conditions }).
		Should(ContainElement(HaveField("Message", ContainSubstring("volumeSnapshot.className"))))
	changed := w.cluster.DeepCopy()
	changed.Spec.Backup.VolumeSnapshot.ClassName = "right"
	w.Expect(w.Client.Patch(w.t.Context(), changed, client.MergeFrom(w.cluster))).To(Succeed())
	w.await(b, string(protocol.CauseSnapshotFailed))
	w.Expect(w.pauser.pausedFor()).To(BeEmpty())
}
