package archive

import (
	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
)

func (w *world) requestVerification(value string) {
	w.edit(func(c *api.Cluster) { c.Annotations = map[string]string{api.AnnotationVerifyBackup: value} })
	w.settle()
}

func verificationEvicted(w *world) {
	w.establish()
	claim := objects.PVCs(w.cluster, "c1-1")[0]
	claim.Spec.Resources.Requests[corev1.ResourceStorage] = resource.MustParse("7Gi")
	w.Create(w.t, claim, &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: "retained"}, Provisioner: "test.cnmsql.co/disk", ReclaimPolicy: new(corev1.PersistentVolumeReclaimRetain),
	})
	w.edit(func(c *api.Cluster) {
		c.Spec.Backup.JobTemplate = &api.JobTemplate{Scratch: &api.ScratchVolume{StorageClass: new("retained")}}
	})
	w.requestVerification("1")
	first, _ := w.job("verify")
	w.EvictJob(w.t, w.cluster.Namespace, first)
	w.settle()
	second, _ := w.job("verify")
	w.Expect(second).NotTo(Equal(first))
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("Unknown/Verifying"))
	w.Expect(w.emitted()).To(ContainElements("Warning "+api.EventScratchRetained, "Warning "+api.ReasonBackupRetrying))
	job := &batchv1.Job{}
	w.get(second, job)
	volumes := job.Spec.Template.Spec.Volumes
	w.Expect(volumes[len(volumes)-1].Ephemeral.VolumeClaimTemplate.Spec.Resources.Requests.Storage().String()).To(Equal("7Gi"))

	w.finish("verify", protocol.JobResult{Verify: &protocol.VerifyResult{}})
	w.settle()
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("True/Verified"))
}

func verificationFillsScratch(w *world) {
	w.establish()
	w.LargeClaim(w.t, w.cluster.Namespace, "c1-1")
	w.report("c1-1", func(r *protocol.Report) { r.Volumes = apitest.FortyGiBUsed() })
	w.requestVerification("1")
	for _, size := range []string{"50Gi", "100Gi", "200Gi", "400Gi", "800Gi", "1Ti"} {
		name, _ := w.job("verify")
		w.Expect(w.ScratchSize(w.t, w.cluster.Namespace, name)).To(Equal(size))
		w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("Unknown/Verifying"))
		w.finish("verify", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseVolumeFull}})
		w.settle()
	}
	w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("False/VolumeFull"))
}

func verificationTurnedOff(w *world) {
	w.establish()
	fail := func(request string) {
		w.requestVerification(request)
		w.finish("verify", protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseVolumeFull}})
		w.settle()
		w.Expect(w.condition(api.ConditionBackupVerified)).To(Equal("False/VolumeFull"))
	}
	fail("1")
	w.edit(func(c *api.Cluster) { c.Spec.Backup.Verification = &api.BackupVerification{Enabled: new(false)} })
	w.settle()
	w.Expect(w.metrics()).To(HaveKeyWithValue("cnmsql_backup_verification_failed", 0.0))
	fail("2") // a request is still served
}

func jobsFollowCorrection(w *world) {
	w.establish()
	w.addBackup("b", api.BackupCompleted, 0, api.ReclaimRetain)
	w.requestVerification("1")
	tasks := []string{"prune", "verify"}
	for _, pool := range []string{"after-waiting", "after-failing"} {
		for _, task := range tasks {
			name, _ := w.job(task)
			if pool == "after-failing" {
				w.finish(task, protocol.JobResult{Failure: &protocol.Failure{Cause: protocol.CauseOther}})
				w.settle()
			}
			w.delete(&corev1.Secret{ObjectMeta: w.named(name)}) // as the garbage collector will
		}
		w.edit(func(c *api.Cluster) {
			c.Spec.Backup.Verification, c.Spec.Backup.JobTemplate = &api.BackupVerification{}, &api.JobTemplate{NodeSelector: map[string]string{"pool": pool}}
		})
		w.settle()
		for _, task := range tasks {
			name, _ := w.job(task)
			job := &batchv1.Job{}
			w.get(name, job)
			w.Expect(job.Spec.Template.Spec.NodeSelector).To(HaveKeyWithValue("pool", pool), task)
		}
	}
}
