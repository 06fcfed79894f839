package suite

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The full lifecycle of a Cluster's backups, on a PersistentVolumeClaim.
func aVolumeStoreServesBackupsFromScheduleToDeletion(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "backups"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
	must(t, e.Client.Create(ctx, claim))
	store := api.Store{VolumeStore: &api.VolumeStore{ClaimName: claim.Name, Path: "mysql"}}
	source := newCluster("volume", 1)
	source.Spec.Backup = framework.Archiving(store)
	source.Spec.Backup.ReclaimPolicy, source.Spec.Backup.RetentionPolicy = api.ReclaimDelete, "7d"
	source.Spec.Backup.Verification = &api.BackupVerification{SQL: []string{"SELECT COUNT(*) FROM app.ledger"}}
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	db, w := startWriter(t, e, key, "ledger")
	becomesTrue(t, e, key, api.ConditionRecoverable)
	writeMore(t, w)
	w.Stop()
	target := targetNow(t)
	must(t, e.SQL(ctx, named(key, key.Name+"-1"), key.Name, "DELETE FROM app.ledger; INSERT INTO app.ledger (id) VALUES (-1)"))
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	recovered := create(t, e, withNewPassword(t, e, tested.RecoveredCluster(named(key, "volume-copy"), key.Name, store, target)))
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	matchesLedger(t, w, recoveredKeys(t, e, recovered, "ledger"))
	remove(t, e, recovered)

	schedule := &api.ScheduledBackup{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "volume-often"},
		Spec:       api.ScheduledBackupSpec{Schedule: "*/10 * * * * *"},
	}
	schedule.Spec.Cluster.Name = key.Name
	must(t, e.Client.Create(ctx, schedule))
	scheduled := HaveField("Labels", HaveKeyWithValue(api.LabelScheduledBackup, schedule.Name))
	backups := func() []api.Backup { return backupsOf(t, e, key) }
	g.Eventually(backups, "2m", "200ms").Should(ContainElement(scheduled))
	_, err := e.Kubectl(ctx, "-n", namespace, "patch", "myscheduledbackup", schedule.Name, "--type=merge", "-p", `{"spec":{"suspend":true}}`)
	must(t, err)
	g.Eventually(backups, readyWithin, "500ms").Should(HaveEach(HaveField("Status.Phase", api.BackupCompleted)))

	_, err = e.Kubectl(ctx, "-n", namespace, "annotate", "mysql", key.Name, api.AnnotationVerifyBackup+"=1")
	must(t, err)
	becomesTrue(t, e, key, api.ConditionBackupVerified)
	g.Eventually(func() *metav1.Time { return status(t, e, key).Status.LastRetentionRunTime }, readyWithin, "500ms").ShouldNot(BeNil())
	g.Expect(strings.Count(filesOn(t, e, claim), "/manifest.json")).To(Equal(len(backups())), "retention keeps the backups within the window")

	must(t, e.Client.Delete(ctx, schedule))
	remove(t, e, key)
	g.Eventually(func() error { return e.Client.Get(ctx, key, &api.Cluster{}) }, readyWithin, "500ms").Should(Satisfy(apierrors.IsNotFound))
	g.Expect(filesOn(t, e, claim)).NotTo(ContainSubstring(string(source.UID)), "reclaimPolicy Delete removes the archive, and leaves the claim")
}

// filesOn lists the files of a claim's volume, from its node.
func filesOn(t *testing.T, e *framework.Environment, claim *corev1.PersistentVolumeClaim) string {
	t.Helper()
	must(t, e.Client.Get(t.Context(), client.ObjectKeyFromObject(claim), claim))
	volume := &corev1.PersistentVolume{}
	must(t, e.Client.Get(t.Context(), client.ObjectKey{Name: claim.Spec.VolumeName}, volume))
	var path string
	if volume.Spec.HostPath != nil {
		path = volume.Spec.HostPath.Path
	} else {
		path = volume.Spec.Local.Path
	}
	out, err := e.Lab.Exec(t.Context(), claim.Annotations["volume.kubernetes.io/selected-node"], "find", path, "-type", "f")
	must(t, err)
	return out
}
