package backup

import (
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

// evict evicts the Job of b and waits for the next one.
func (w *world) evict(b *api.Backup) {
	w.t.Helper()
	last := b.Status.JobName
	w.EvictJob(w.t, w.ns, last)
	w.Eventually(func() string { w.await(b, api.ReasonBackupJobPending); return b.Status.JobName }).ShouldNot(Equal(last))
	w.Expect(w.get(last+"-pod", &corev1.Pod{})).NotTo(Succeed(), "two attempts must not write at once")
}

func evicted(w *world) {
	b := w.backup("once", nil)
	w.await(b, api.ReasonBackupJobPending)
	w.evict(b)
	w.awaitEvent(corev1.EventTypeWarning, api.ReasonBackupRetrying)
	w.FinishJob(w.t, w.ns, b.Status.JobName, stored)
	w.await(b, api.ReasonBackupCompleted)
	w.Expect(b.Status.Retries).To(BeEquivalentTo(1))

	b = w.backup("always", nil)
	w.await(b, api.ReasonBackupJobPending)
	for range jobs.MaxRetries {
		w.evict(b)
	}
	w.EvictJob(w.t, w.ns, b.Status.JobName)
	w.await(b, string(protocol.CauseInterrupted))
	w.Expect(b.Status.Phase).To(Equal(api.BackupFailed))
}

func donorDown(w *world) {
	failed := protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseCloneFailed, Message: "connection refused"}}
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	first := b.Status.InstanceName
	w.secret("c1-2-server-tls", "ca.crt")
	w.down.Store(&first)
	w.FinishJob(w.t, w.ns, b.Status.JobName, failed)
	w.Eventually(func() string { w.await(b, api.ReasonBackupJobPending); return b.Status.InstanceName }).ShouldNot(Equal(first))

	w.FinishJob(w.t, w.ns, b.Status.JobName, failed)
	w.await(b, string(protocol.CauseCloneFailed))
	w.Expect(b.Status.Retries).To(BeEquivalentTo(1), "a failure with a healthy donor is final")
}

func evictedWithoutCluster(w *world) {
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	w.RunJob(w.t, w.ns, b.Status.JobName)
	w.await(b, api.ReasonBackupRunning)
	w.deleteCluster()
	w.EvictJob(w.t, w.ns, b.Status.JobName)
	w.await(b, api.ReasonBackupCanceled)
}

func retainedScratch(c *api.Cluster) { c.Spec.Storage.StorageClass = new("retained") }

func scratchVolume(w *world) {
	claim := objects.PVCs(w.cluster, "c1-3")[0]
	claim.Spec.Resources.Requests[corev1.ResourceStorage] = resource.MustParse("7Gi")
	w.Create(w.t, claim, &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: "retained"}, Provisioner: "test.cnmsql.co/disk", ReclaimPolicy: new(corev1.PersistentVolumeReclaimRetain),
	})
	w.await(w.backup("b1", nil), api.ReasonBackupJobPending)
	w.awaitEvent(corev1.EventTypeWarning, api.EventScratchRetained)
	volumes := w.jobs()[0].Spec.Template.Spec.Volumes
	w.Expect(volumes[len(volumes)-1].Ephemeral.VolumeClaimTemplate.Spec.Resources.Requests.Storage().String()).To(Equal("7Gi"))

	runner, other := &jobs.Runner{Live: w.Client}, &api.JobTemplate{Scratch: &api.ScratchVolume{StorageClass: new("other")}}
	w.Expect(runner.ScratchWarning(w.t.Context(), w.cluster, nil)).To(ContainSubstring("scratch.storageClass"))
	w.Expect(runner.ScratchWarning(w.t.Context(), w.cluster, other)).To(BeEmpty())
}

func scratchFills(w *world) {
	full := protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseVolumeFull}}
	w.LargeClaim(w.t, w.ns, "c1-3")
	b := w.backup("b1", nil)
	size := func() string {
		w.await(b, api.ReasonBackupJobPending)
		return w.ScratchSize(w.t, w.ns, b.Status.JobName)
	}
	w.Expect(size()).To(Equal("50Gi"))
	w.FinishJob(w.t, w.ns, b.Status.JobName, full)
	w.awaitEvent(corev1.EventTypeWarning, api.ReasonBackupRetrying)
	w.Eventually(size).Should(Equal("100Gi"))
	w.FinishJob(w.t, w.ns, b.Status.JobName, stored)
	w.await(b, api.ReasonBackupCompleted)

	b = w.backup("explicit", func(s *api.BackupSpec) {
		s.JobTemplate = &api.JobTemplate{Scratch: &api.ScratchVolume{Size: new(resource.MustParse("5Gi"))}}
	})
	w.Expect(size()).To(Equal("5Gi"))
	w.FinishJob(w.t, w.ns, b.Status.JobName, full)
	w.await(b, string(protocol.CauseVolumeFull))
}

const roleAnnotation = "eks.amazonaws.com/role-arn"

func withIdentity(c *api.Cluster) {
	s := &c.Spec
	s.ServiceAccountTemplate = &api.ServiceAccountTemplate{Metadata: api.EmbeddedMetadata{Annotations: map[string]string{roleAnnotation: "old"}}}
	s.ImagePullSecrets, s.Env = []corev1.LocalObjectReference{{Name: "mirror"}}, []corev1.EnvVar{{Name: "NO_PROXY", Value: ".svc"}}
	s.PodSecurityContext, s.SecurityContext = objects.PodSecurityContext(c), objects.SecurityContext(c)
	s.PodSecurityContext.RunAsUser, s.SecurityContext.RunAsGroup = new(int64(1234)), new(int64(5678))
	s.Backup.JobTemplate = &api.JobTemplate{NodeSelector: map[string]string{"pool": "backups"}}
}

func deleteWithFormerSettings(w *world) {
	first, second := w.completed("first", nil), w.completed("second", nil)
	w.secret("rotated", "id", "key")
	w.delete(&corev1.Secret{ObjectMeta: w.meta("s3")})
	changed := w.cluster.DeepCopy()
	changed.Spec.ServiceAccountTemplate.Metadata.Annotations[roleAnnotation] = "new"
	changed.Spec.Backup.ObjectStore = objectStore("backups", "rotated")
	w.Expect(w.Client.Patch(w.t.Context(), changed, client.MergeFrom(w.cluster))).To(Succeed())
	for _, b := range []*api.Backup{first, second} {
		before := b.Status.JobSettings
		w.Eventually(func() string { w.await(b, api.ReasonBackupCompleted); return b.Status.JobSettings }).ShouldNot(Equal(before))
	}
	w.deleteCluster()
	account := &corev1.ServiceAccount{ObjectMeta: w.meta("c1-backup")}
	w.delete(account) // as the garbage collector would

	for _, b := range []*api.Backup{first, second} {
		w.delete(b)
		w.Expect(w.deleteTask(b).Destination.Store.S3.SecretAccessKey).To(Equal("rotated/key"))
		pod := w.RunJob(w.t, w.ns, jobName(b, "delete")).Spec
		w.Expect([]any{pod.ServiceAccountName, pod.ImagePullSecrets, pod.SecurityContext, pod.Containers[0].SecurityContext, pod.NodeSelector}).To(Equal([]any{
			account.Name, changed.Spec.ImagePullSecrets, changed.Spec.PodSecurityContext, changed.Spec.SecurityContext, changed.Spec.Backup.JobTemplate.NodeSelector,
		}))
		w.Expect(pod.Containers[0].Env).To(ContainElements(changed.Spec.Env))
		w.Expect(w.get(account.Name, account)).To(Succeed())
		w.Expect(account.Annotations).To(HaveKeyWithValue(roleAnnotation, "new"))
		w.Expect(account.OwnerReferences).To(ContainElement(HaveField("UID", b.UID)))
		w.finishDelete(b, protocol.DeleteResult{})
		w.delete(&batchv1.Job{ObjectMeta: w.meta(jobName(b, "delete"))}) // as the garbage collector would
	}

	// The restored ServiceAccount does not block a new Cluster of the same name.
	successor := healthyCluster()
	successor.Namespace = w.ns
	w.Create(w.t, successor)
	runner := &jobs.Runner{Client: w.Client, Live: w.Client, OperatorImage: "operator"}
	w.Expect(runner.Start(w.t.Context(), jobs.Spec{Name: "prune", Owner: successor, Cluster: successor, Job: protocol.Job{Prune: &protocol.PruneJob{}}})).To(Succeed())
	account = &corev1.ServiceAccount{}
	w.Expect(w.get("c1-backup", account)).To(Succeed())
	w.Expect(metav1.IsControlledBy(account, successor)).To(BeTrue())
	w.Expect(account.Annotations).NotTo(HaveKey(roleAnnotation))
}

func correctedTemplate(w *world) {
	selectPool := func(pool string) {
		changed := w.cluster.DeepCopy()
		changed.Spec.Backup.JobTemplate = &api.JobTemplate{NodeSelector: map[string]string{"pool": pool}}
		w.Expect(w.Client.Patch(w.t.Context(), changed, client.MergeFrom(w.cluster))).To(Succeed())
	}
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	first := b.Status.JobName
	selectPool("right")
	w.Eventually(func() string { w.await(b, api.ReasonBackupJobPending); return b.Status.JobName }).ShouldNot(Equal(first))
	w.Expect(w.RunJob(w.t, w.ns, b.Status.JobName).Spec.NodeSelector).To(HaveKeyWithValue("pool", "right"))
	w.await(b, api.ReasonBackupRunning)

	selectPool("later")
	w.Consistently(w.jobs, "500ms").Should(ConsistOf(HaveField("Name", b.Status.JobName)), "a running Job stays")
}

func changedPrimary(w *world) {
	promote := func(instance string) {
		c := &api.Cluster{}
		w.Expect(w.get(w.cluster.Name, c)).To(Succeed())
		s := &c.Status
		next := s.CurrentPrimaryGeneration + 1
		s.PrimaryTransition = &api.PrimaryTransition{
			Attempt: "a", Kind: api.TransitionSwitchover, To: instance, Generation: next, StartedAt: metav1.NowMicro(),
		}
		w.Expect(w.Client.Status().Update(w.t.Context(), c)).To(Succeed())
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PrimaryTransition = instance, next, nil
		w.Expect(w.Client.Status().Update(w.t.Context(), c)).To(Succeed())
	}
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	first := b.Status.JobName
	promote("c1-2")
	promote("c1-1")
	w.Eventually(func() string { w.await(b, api.ReasonBackupJobPending); return b.Status.JobName }).ShouldNot(Equal(first))
}

func deleteWithWrongTemplate(w *world) {
	b := w.backup("b1", func(s *api.BackupSpec) {
		s.ReclaimPolicy, s.JobTemplate = api.ReclaimDelete, &api.JobTemplate{NodeSelector: map[string]string{"pool": "absent"}}
	})
	w.await(b, api.ReasonBackupJobPending)
	w.delete(b)
	w.deleteTask(b)
	w.Expect(w.RunJob(w.t, w.ns, jobName(b, "delete")).Spec.NodeSelector).To(BeEmpty())
}
