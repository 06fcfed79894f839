package backup

import (
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnAnAPIServer(t *testing.T) {
	server := apitest.Start(t)
	for name, tc := range map[string]struct {
		cluster func(*api.Cluster)
		run     func(*world)
	}{
		"a backup completes and its Pod and credentials go": {verified, completes},
		"progress is written at a limited rate":             {nil, showsProgress},
		"a failed Job gives its cause":                      {nil, failsWithCause},
		"backups of one Cluster run one at a time":          {nil, oneAtATime},
		"no backup starts during a recovery":                {beingRecovered, waitsForRecovery},
		"a backup waits for a missing Secret":               {nil, waitsForSecret},
		"an invalid Backup fails without a Job":             {nil, invalid},
		"a foreign object is not adopted":                   {nil, foreign},
		"a deleted Job or Cluster fails the backup":         {nil, canceled},

		"a differential backup records its base": {nil, storesDifferential},
		"the checksum of a base is updated":      {nil, updatesBaseChecksum},

		"an evicted backup is retried a limited number of times": {nil, evicted},
		"a backup whose donor is down chooses another":           {nil, donorDown},
		"a Job that has not started follows a correction":        {nil, correctedTemplate},
		"a Job that has not started follows a change of primary": {nil, changedPrimary},
		"a Backup's wrong template does not block its deletion":  {nil, deleteWithWrongTemplate},
		"an evicted backup ends with its Cluster":                {nil, evictedWithoutCluster},
		"a full scratch volume is replaced by a larger one":      {nil, scratchFills},
		"the scratch volume fits the donor and is not retained":  {retainedScratch, scratchVolume},

		"a delete Job keeps the settings of a deleted Cluster": {withIdentity, deleteWithFormerSettings},
		"deleting a pending Backup needs no Job":               {beingRecovered, deletePending},
		"a held back deletion keeps the data":                  {nil, deleteHeld},
		"deleting a running Backup stops its Job first":        {nil, deleteRunning},
		"deleting a failed Backup removes its parts":           {onVolume, deleteFailed},
		"the window of adopted volumes keeps a deleted Backup": {nil, deleteAdopted},
		"a failed deletion is retried and Retain releases it":  {nil, deleteDenied},
		"a Backup is deleted after its Cluster":                {nil, deleteWithoutCluster},
		"a Backup is deleted from its own store":               {nil, deleteFromOwnStore},
		"a terminating namespace releases the finalizer":       {nil, deleteNamespace},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.run(newWorld(t, server, tc.cluster))
		})
	}
}

func verified(c *api.Cluster) {
	c.Spec.Backup.Verification = &api.BackupVerification{}
	c.Spec.Backup.JobTemplate = &api.JobTemplate{TTL: &metav1.Duration{}, Deadline: &metav1.Duration{Duration: time.Hour}}
}

func beingRecovered(c *api.Cluster) {
	c.Spec.Bootstrap = &api.BootstrapConfiguration{Recovery: &api.RecoveryConfiguration{Backup: &corev1.LocalObjectReference{Name: "old"}}}
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "", 0
}

func onVolume(c *api.Cluster) {
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs"}}, RetentionPolicy: "1w"}
}

func completes(w *world) {
	b := w.backup("b1", func(s *api.BackupSpec) { s.Method = api.BackupMethodXtrabackup })
	w.await(b, api.ReasonBackupJobPending)
	name := b.Status.JobName
	task := w.Task(w.t, w.ns, name)
	w.Expect(task.Destination.ArchiveID).To(BeEquivalentTo(w.cluster.UID))
	w.Expect(task.Destination.Store.S3.SecretAccessKey).To(Equal("s3/key"))
	w.Expect(*task.Backup).To(Equal(protocol.BackupJob{ID: string(b.UID), Name: "b1", Checksums: true, Donor: protocol.Donor{
		Instance: "c1-3", Host: "c1-3." + w.ns + ".svc", Port: 3306, User: "c1-replication/username", Password: "c1-replication/password",
		CA: "c1-3-server-tls/ca.crt\n", Certificate: "c1-replication-tls/tls.crt", Key: "c1-replication-tls/tls.key",
	}}))
	job := w.jobs()[0]
	w.Expect(*job.Spec.ActiveDeadlineSeconds).To(BeEquivalentTo(3600))
	w.Expect(*job.Spec.TTLSecondsAfterFinished).To(BeNumerically(">", 0), "the result must outlive a TTL of 0")
	w.Expect(w.get(job.Spec.Template.Spec.ServiceAccountName, &corev1.ServiceAccount{})).To(Succeed())

	pod := w.RunJob(w.t, w.ns, name) // under the restricted Pod security standard
	w.await(b, api.ReasonBackupRunning)
	w.FinishJob(w.t, w.ns, name, stored)
	w.await(b, api.ReasonBackupCompleted)
	s := b.Status
	w.Expect([]any{s.Phase, s.Method, s.SHA256, s.Size, s.BeginGTID, s.EndGTID, s.DestinationPath}).To(Equal([]any{
		api.BackupCompleted, api.BackupMethodClone, "abc", int64(1234), primaryUUID + ":1-90", primaryUUID + ":1-95",
		fmt.Sprintf("s3://backups/c1/%s/base/%s", w.cluster.UID, b.UID),
	}))
	w.Expect(b.Finalizers).To(BeEmpty())
	w.Eventually(func() int32 { return *w.jobs()[0].Spec.TTLSecondsAfterFinished }).Should(BeZero())
	w.awaitGone(pod.Name, pod)
	secret := &corev1.Secret{}
	w.Expect(w.get(name, secret)).To(Succeed())
	w.Expect(secret.Data).To(BeEmpty())
}

func showsProgress(w *world) {
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	pod := w.RunJob(w.t, w.ns, b.Status.JobName)
	pod.Status.PodIP = "127.0.0.1"
	w.Expect(w.Client.Status().Update(w.t.Context(), pod)).To(Succeed())
	shown := func() *api.JobProgress { w.await(b, api.ReasonBackupRunning); return b.Status.Progress }

	w.progress.Store(&protocol.Progress{Step: protocol.StepCloning, Percent: 10})
	w.Eventually(shown).Should(Equal(&api.JobProgress{Step: protocol.StepCloning, Percent: 10}))
	w.progress.Store(&protocol.Progress{Step: protocol.StepUploading, Percent: 1})
	w.Eventually(shown).Should(Equal(&api.JobProgress{Step: protocol.StepUploading, Percent: 1}), "a new step shows at once")
	w.Eventually(w.polls.Load).Should(BeNumerically(">", w.polls.Load()+3))
	w.progress.Store(&protocol.Progress{Step: protocol.StepUploading, Percent: 2})
	w.Eventually(w.polls.Load).Should(BeNumerically(">", w.polls.Load()+3))
	w.Expect(shown().Percent).To(BeEquivalentTo(1))
	w.advance(progressInterval)
	w.Eventually(shown).Should(HaveField("Percent", int32(2)))
}

func failsWithCause(w *world) {
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupJobPending)
	w.FinishJob(w.t, w.ns, b.Status.JobName, denied())
	w.await(b, string(protocol.CauseStoreAccessDenied))
	w.Expect(b.Status.Phase).To(Equal(api.BackupFailed))
	w.Expect(b.Status.Error).To(Equal(denied().Failure.Message))
	w.awaitEvent(corev1.EventTypeWarning, string(protocol.CauseStoreAccessDenied))
}

func oneAtATime(w *world) {
	const n = 4
	for i := range n {
		w.backup(fmt.Sprint("b", i), nil)
	}
	for done := range n {
		var running api.Backup
		w.Eventually(func() map[string]int {
			var list api.BackupList
			w.Expect(w.Client.List(w.t.Context(), &list, client.InNamespace(w.ns))).To(Succeed())
			reasons := map[string]int{api.ReasonBackupQueued: 0, api.ReasonBackupCompleted: 0}
			for _, b := range list.Items {
				if reasons[reasonOf(&b, api.ConditionCompleted)]++; isRunning(&b) {
					running = b
				}
			}
			return reasons
		}).Should(Equal(map[string]int{api.ReasonBackupCompleted: done, api.ReasonBackupJobPending: 1, api.ReasonBackupQueued: n - done - 1}))
		w.Expect(w.jobs()).To(HaveLen(done + 1))
		w.FinishJob(w.t, w.ns, running.Status.JobName, stored)
	}
}

func waitsForRecovery(w *world) {
	b := w.backup("b1", nil)
	w.await(b, api.ReasonBackupClusterRecovering)
	w.Expect(b.Status.Phase).To(Equal(api.BackupPending))
	w.Expect(w.jobs()).To(BeEmpty())

	c := w.cluster.DeepCopy()
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration, c.Status.Recovery = "c1-1", 1, &api.RecoveryStatus{ArchiveID: "source"}
	w.Expect(w.Client.Status().Update(w.t.Context(), c)).To(Succeed())
	w.await(b, api.ReasonBackupJobPending)
	d := w.Task(w.t, w.ns, b.Status.JobName).Destination
	w.Expect([]string{d.ArchiveID, d.Parent}).To(Equal([]string{string(c.UID), "source"}))
}

func waitsForSecret(w *world) {
	b := w.backup("b1", func(s *api.BackupSpec) { s.ObjectStore = objectStore("own", "later") })
	w.await(b, string(protocol.CauseStoreMisconfigured))
	w.awaitEvent(corev1.EventTypeWarning, string(protocol.CauseStoreMisconfigured))
	w.completed("not-held-up", nil)
	w.secret("later", "id", "key")
	w.await(b, api.ReasonBackupJobPending)
}

func invalid(w *world) {
	b := w.backup("b1", func(s *api.BackupSpec) { s.Method, s.Online = api.BackupMethodVolumeSnapshot, new(false) })
	w.await(b, api.ReasonInvalid)
	w.Expect(b.Status.Error).To(ContainSubstring("spec.online"))
	w.Expect(w.jobs()).To(BeEmpty())
}

func foreign(w *world) {
	for i, o := range []client.Object{&corev1.Secret{}, &batchv1.Job{Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "theirs", Image: "theirs"}},
	}}}}} {
		name := fmt.Sprint("b", i)
		b := w.backup(name, func(s *api.BackupSpec) { s.ObjectStore = objectStore("own", name) })
		o.SetNamespace(w.ns)
		o.SetName(jobName(b, "backup"))
		w.Create(w.t, o)
		version := o.GetResourceVersion()
		w.secret(name, "id", "key")
		w.await(b, api.ReasonForeignObject)
		w.Expect(b.Status.Phase).To(Equal(api.BackupFailed))
		w.Expect(w.get(o.GetName(), o)).To(Succeed())
		w.Expect(o.GetResourceVersion()).To(Equal(version))
	}
	w.Expect(w.jobs()).To(HaveLen(1))
}

func canceled(w *world) {
	for i, victim := range []func() client.Object{
		func() client.Object { return &w.jobs()[0] },
		func() client.Object { return w.cluster.DeepCopy() },
	} {
		b := w.backup(fmt.Sprint("b", i), nil)
		w.await(b, api.ReasonBackupJobPending)
		stale := b.DeepCopy()
		w.delete(victim())
		w.await(b, api.ReasonBackupCanceled)
		w.Expect(w.jobs()).To(BeEmpty())
		// A cache that lags must not bring the Job back.
		w.Expect(client.IgnoreNotFound(w.Client.Delete(w.t.Context(), &corev1.Secret{ObjectMeta: w.meta(b.Status.JobName)}))).To(Succeed())
		w.Expect(w.reconciler.createJob(w.t.Context(), stale, w.cluster)).To(Succeed())
		w.Expect(w.jobs()).To(BeEmpty())
	}
}

func deletePending(w *world) {
	b := w.backup("b1", reclaimDelete)
	w.await(b, api.ReasonBackupClusterRecovering)
	w.Expect(b.Finalizers).To(ConsistOf(api.FinalizerBackupFiles))
	w.delete(b)
	w.awaitGone(b.Name, b)
	w.Expect(w.jobs()).To(BeEmpty())
}

func deleteHeld(w *world) {
	b := w.backup("b1", reclaimDelete)
	w.await(b, api.ReasonBackupJobPending)
	finalizers := func(others string) {
		patch := `{"metadata":{"finalizers":[` + others + `"` + api.FinalizerBackupFiles + `"]}}`
		w.Expect(w.Client.Patch(w.t.Context(), b, client.RawPatch(client.Merge.Type(), []byte(patch)))).To(Succeed())
	}
	finalizers(`"example.com/hold",`)
	w.delete(b)
	w.Eventually(func() []metav1.Condition { _ = w.get(b.Name, b); return b.Status.Conditions }).
		Should(ContainElement(HaveField("Message", ContainSubstring("example.com/hold"))))
	w.Expect(w.jobs()).To(BeEmpty())
	finalizers("")
	w.Expect(w.deleteTask(b).Delete.BackupID).To(BeEquivalentTo(b.UID))
}

func deleteRunning(w *world) {
	b := w.backup("b1", reclaimDelete)
	w.await(b, api.ReasonBackupJobPending)
	pod := w.RunJob(w.t, w.ns, b.Status.JobName)
	finalizers := func(list string) {
		w.Expect(w.Client.Patch(w.t.Context(), pod, client.RawPatch(client.Merge.Type(), []byte(`{"metadata":{"finalizers":`+list+`}}`)))).To(Succeed())
	}
	finalizers(`["test.cnmsql.co/still-uploading"]`)
	w.delete(b)
	w.Eventually(func() *metav1.Time { _ = w.get(pod.Name, pod); return pod.DeletionTimestamp }).ShouldNot(BeNil())
	w.Consistently(w.jobs).WithTimeout(500*time.Millisecond).Should(BeEmpty(), "no delete Job while the upload may go on")
	finalizers("null")
	w.Expect(w.deleteTask(b).Delete.BackupID).To(BeEquivalentTo(b.UID))
	w.finishDelete(b, protocol.DeleteResult{})
	w.awaitEvent(corev1.EventTypeNormal, api.EventBackupDataDeleted)
}

func deleteFailed(w *world) {
	b := w.backup("b1", reclaimDelete)
	w.await(b, api.ReasonBackupJobPending)
	w.FinishJob(w.t, w.ns, b.Status.JobName, denied())
	w.await(b, string(protocol.CauseStoreAccessDenied))
	w.delete(b)
	task := w.deleteTask(b)
	w.Expect(*task.Delete).To(Equal(protocol.DeleteJob{BackupID: string(b.UID), Live: true, Retention: 7 * 24 * time.Hour}))
	w.Expect(task.Destination.Store.Directory).To(Equal(protocol.StoreVolumeDir))
	pod := w.RunJob(w.t, w.ns, jobName(b, "delete"))
	w.Expect(pod.Spec.Containers[0].Image).To(Equal("operator"))
	w.Expect(pod.Spec.Volumes[len(pod.Spec.Volumes)-1].PersistentVolumeClaim.ClaimName).To(Equal("nfs"))
	w.finishDelete(b, protocol.DeleteResult{})
}

func deleteAdopted(w *world) {
	b := w.completed("b1", nil)
	adopter := w.cluster.DeepCopy()
	adopter.Status.AdoptedFrom = "earlier"
	w.Expect(w.Client.Status().Patch(w.t.Context(), adopter, client.MergeFrom(w.cluster))).To(Succeed())
	w.Expect(w.Client.Status().Patch(w.t.Context(), b, client.RawPatch(client.Merge.Type(), []byte(`{"status":{"archiveID":"earlier"}}`)))).To(Succeed())
	w.delete(b)
	task := w.deleteTask(b)
	w.Expect(task.Destination.ArchiveID).To(Equal("earlier"))
	w.Expect(*task.Delete).To(Equal(protocol.DeleteJob{BackupID: b.Status.BackupID, Live: true}))
}

func deleteDenied(w *world) {
	b := w.completed("b1", nil)
	name := jobName(b, "delete")
	w.delete(b)
	w.deleteTask(b)
	first := &batchv1.Job{}
	w.Expect(w.get(name, first)).To(Succeed())
	w.FinishJob(w.t, w.ns, name, denied())
	w.await(b, string(protocol.CauseStoreAccessDenied))
	w.Expect(b.Status.Phase).To(Equal(api.BackupCompleted))

	w.advance(longestDeleteRetry)
	w.awaitGone(name, &batchv1.Job{})
	w.delete(&corev1.Secret{ObjectMeta: w.meta(name)}) // as the garbage collector would
	w.Expect(w.deleteTask(b).Delete).NotTo(BeNil())

	w.Expect(w.Client.Patch(w.t.Context(), b, client.RawPatch(client.Merge.Type(), []byte(`{"spec":{"reclaimPolicy":"Retain"}}`)))).To(Succeed())
	w.awaitGone(b.Name, b)
	w.awaitGone(name, &batchv1.Job{})
}

func deleteWithoutCluster(w *world) {
	b := w.completed("b1", nil)
	w.deleteCluster()
	w.await(w.backup("late", nil), api.ReasonBackupClusterNotFound)
	successor := healthyCluster()
	successor.Namespace = w.ns
	w.Create(w.t, successor)
	w.delete(b)
	task := w.deleteTask(b)
	w.Expect(task.Destination.ArchiveID).To(BeEquivalentTo(w.cluster.UID))
	w.Expect(task.Delete.Live).To(BeFalse())
	w.finishDelete(b, protocol.DeleteResult{})
}

func deleteFromOwnStore(w *world) {
	own := w.completed("own", func(s *api.BackupSpec) { s.ObjectStore = objectStore("elsewhere", "s3") })
	shared := w.completed("shared", nil)
	w.delete(own)
	task := w.deleteTask(own)
	w.Expect([]any{task.Destination.Store.S3.Bucket, task.Delete.Live}).To(Equal([]any{"elsewhere", false}))

	w.delete(shared)
	w.await(shared, api.ReasonBackupDeleting)
	w.Expect(w.get(jobName(shared, "delete"), &batchv1.Job{})).NotTo(Succeed(), "one delete Job at a time")
	w.finishDelete(own, protocol.DeleteResult{})
	w.delete(&batchv1.Job{ObjectMeta: w.meta(jobName(own, "delete"))}) // as the garbage collector would
	task = w.deleteTask(shared)
	w.Expect([]any{task.Destination.Store.S3.Bucket, task.Delete.Live}).To(Equal([]any{"backups", true}))
	w.finishDelete(shared, protocol.DeleteResult{Kept: true})
	w.awaitEvent(corev1.EventTypeNormal, api.EventBackupDataKept)
}

func deleteNamespace(w *world) {
	b := w.completed("b1", nil)
	w.delete(&corev1.Secret{ObjectMeta: w.meta("s3")})
	w.delete(b)
	w.await(b, string(protocol.CauseStoreMisconfigured))
	w.delete(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.ns}})
	w.awaitGone(b.Name, b)
}
