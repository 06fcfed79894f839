package sweeps

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepWrongBackupSettings(t *testing.T) {
	extended(featureBackup).Parallel(t)
	backupSettingsSweep().run(t)
}

func backupSettingsSweep() sweep {
	return sweep{
		name: "backup-settings", flavor: api.FlavorMariaDB, instances: 1,
		prepare: func(_ *testing.T, r *sweepRun, s *api.ClusterSpec) { s.Backup = r.rightBackupSettings() },
		mistakes: sparingTheInstance(
			wrongBucketAtCreation(), wrongDeadlineAtCreation(), wrongStoreReferences(), wrongStoreSettings(), unboundStoreClaim(),
			wrongJobPlacement(), wrongVerification(),
		),
	}
}

// rightBackupSettings keep no finished Job, because the twin has no failed ones.
func (r *sweepRun) rightBackupSettings() *api.BackupConfiguration {
	b := framework.Archiving(r.bucket.Store())
	b.JobTemplate, b.Verification = &api.JobTemplate{TTL: &metav1.Duration{}}, &api.BackupVerification{}
	return b
}

// setBackupSettings replaces the previous mistake in spec.backup with another.
func (r *sweepRun) setBackupSettings(t *testing.T, wrong func(*api.BackupConfiguration)) {
	t.Helper()
	r.amendDemo(t, func(s *api.ClusterSpec) { s.Backup = r.rightBackupSettings(); wrong(s.Backup) })
}

func correctBackupSettings(t *testing.T, r *sweepRun) {
	r.setBackupSettings(t, func(*api.BackupConfiguration) {})
	r.conditionsRecover(t, r.demoObject(), api.ConditionStoreAccessible, api.ConditionContinuousArchiving, api.ConditionRecoverable)
}

func wrongBucketAtCreation() mistake {
	return mistake{
		name: "no such bucket", fields: []specField{"Cluster.backup.objectStore.bucket"}, runbook: "CnmsqlArchivingFails",
		atCreation: func(s *api.ClusterSpec) { s.Backup.ObjectStore.Bucket = "absent" },
		commit: func(t *testing.T, r *sweepRun) {
			r.settles(t)
			r.conditionNames(t, r.demoObject(), api.ConditionContinuousArchiving, "BucketNotFound", "bucket", "absent")
		},
		correct: func(t *testing.T, r *sweepRun) {
			r.amendDemo(t, func(s *api.ClusterSpec) { s.Backup.Store = r.bucket.Store() })
			r.conditionsRecover(t, r.demoObject(), api.ConditionContinuousArchiving)
		},
	}
}

func wrongDeadlineAtCreation() mistake {
	return mistake{
		name: "the first backup has no time", fields: []specField{"Cluster.backup.jobTemplate.deadline"}, runbook: "CnmsqlNotRecoverable",
		atCreation: func(s *api.ClusterSpec) { s.Backup.JobTemplate.Deadline = &metav1.Duration{Duration: time.Second} },
		commit: func(t *testing.T, r *sweepRun) {
			r.conditionNames(t, r.demoObject(), api.ConditionRecoverable, api.ReasonNoBaseBackup, "jobTemplate.deadline")
			r.types(t, "kubectl get mybackup -o wide")
			NewWithT(t).Expect(r.output).To(ContainSubstring("jobTemplate.deadline"))
		},
		correct: correctBackupSettings,
	}
}

// wrongStoreReferences are found by the operator, so no request leaves the Cluster.
func wrongStoreReferences() mistake {
	type credentials = api.ObjectStoreCredentials
	absent := absentSecretKey()
	cloud := func(provider api.StoreProvider, account string, c credentials) func(*api.Store) {
		return func(s *api.Store) {
			s.ObjectStore = &api.ObjectStore{Provider: provider, StorageAccount: account, Endpoint: "https://store.invalid", Bucket: "absent", Credentials: c}
		}
	}
	values := []wrongData[api.Store]{
		{fields: "objectStore.credentials.accessKeyId", set: func(s *api.Store) { s.ObjectStore.Credentials.AccessKeyID = absent }},
		{fields: "objectStore.credentials.secretAccessKey", set: func(s *api.Store) { s.ObjectStore.Credentials.SecretAccessKey.Key = "absent" }},
		{fields: "objectStore.credentials.sessionToken", set: func(s *api.Store) { s.ObjectStore.Credentials.SessionToken = absent }},
		{fields: "objectStore.credentials.serviceAccountKey", set: cloud(api.ProviderGCS, "", credentials{ServiceAccountKey: absent})},
		{fields: "objectStore.credentials.storageKey", set: cloud(api.ProviderAzure, "shop", credentials{StorageKey: absent})},
		{fields: "objectStore.credentials.sasToken", set: cloud(api.ProviderAzure, "shop", credentials{SASToken: absent})},
		{fields: "objectStore.tls.caBundleSecret", set: func(s *api.Store) { s.ObjectStore.TLS.CABundleSecret = absent }},
		{fields: "objectStore.encryptionKey", set: func(s *api.Store) { s.ObjectStore.EncryptionKey = absent }},
		{fields: "volumeStore.claimName", set: func(s *api.Store) { *s = api.Store{VolumeStore: &api.VolumeStore{ClaimName: "absent"}} }},
		{fields: "volumeStore.encryptionKey", set: func(s *api.Store) {
			*s = api.Store{VolumeStore: &api.VolumeStore{ClaimName: "absent", EncryptionKey: absent}}
		}},
	}
	return mistake{
		name: "no such Secret, key or claim", fields: fieldsOfWrongData("Cluster.backup", values), correct: correctBackupSettings,
		commit: func(t *testing.T, r *sweepRun) {
			for _, v := range values {
				r.setBackupSettings(t, func(b *api.BackupConfiguration) { v.set(&b.Store) })
				r.conditionNames(t, r.demoObject(), api.ConditionRecoverable, "StoreMisconfigured", "spec.backup."+v.fields, "absent")
			}
		},
	}
}

// wrongStoreSettings are found by the instance.
func wrongStoreSettings() mistake {
	type store = api.ObjectStore
	values := []wrongData[store]{
		{"encryptionKey", "StoreMisconfigured", "encryptionKey", func(s *store) { s.EncryptionKey.Key = framework.KeyCA }},
		{"credentials.secretAccessKey", "StoreAccessDenied", "credentials", func(s *store) { s.Credentials.SecretAccessKey.Key = framework.KeyAccessKeyID }},
		{"storageClass", "StoreMisconfigured", "storageClass", func(s *store) { s.StorageClass = "ABSENT" }},
		{"tls.caBundleSecret", "StoreCertificateUntrusted", "caBundleSecret", func(s *store) { s.TLS = nil }},
		{"serverSideEncryption", "StoreMisconfigured", "serverSideEncryption", func(s *store) { s.ServerSideEncryption = "aws:kms:absent" }},
		{"endpoint", "StoreUnreachable", "endpoint", func(s *store) { s.Endpoint = "https://store.invalid" }},
		{"provider storageAccount", "", "storageAccount", func(s *store) {
			s.Provider, s.StorageAccount, s.Credentials = api.ProviderAzure, "absent", api.ObjectStoreCredentials{StorageKey: s.Credentials.AccessKeyID}
		}},
	}
	return mistake{
		name: "settings that the store refuses", fields: fieldsOfWrongData("Cluster.backup.objectStore", values),
		runbook: "CnmsqlStoreInaccessible", correct: correctBackupSettings,
		commit: func(t *testing.T, r *sweepRun) {
			for _, v := range values {
				r.setBackupSettings(t, func(b *api.BackupConfiguration) { v.set(b.ObjectStore) })
				r.conditionNames(t, r.demoObject(), api.ConditionStoreAccessible, v.reason, v.mention)
			}
		},
	}
}

func unboundStoreClaim() mistake {
	return mistake{
		name: "a claim without a volume", fields: []specField{"Cluster.backup.volumeStore.claimName"}, correct: correctBackupSettings,
		commit: func(t *testing.T, r *sweepRun) {
			claim := &corev1.PersistentVolumeClaim{ObjectMeta: r.dataObjectMeta("backups"), Spec: storageClaim(t, r.e, r.cluster, "demo-1").Spec}
			claim.Spec.VolumeName, claim.Spec.StorageClassName = "", new("absent")
			must(t, r.e.Client.Create(t.Context(), claim))
			r.setBackupSettings(t, func(b *api.BackupConfiguration) {
				b.Store = api.Store{VolumeStore: &api.VolumeStore{ClaimName: claim.Name}}
			})
			r.conditionNames(t, r.demoObject(), api.ConditionStoreAccessible, api.ReasonStoreNotChecked, "volumeStore.claimName")
		},
	}
}

func absentJobNode() map[string]string { return map[string]string{corev1.LabelHostname: "absent"} }

// wrongJobPlacement has one Backup, which must follow each change of the template.
func wrongJobPlacement() mistake {
	type template = api.JobTemplate
	values := []wrongData[template]{
		{fields: "nodeSelector", set: func(j *template) { j.NodeSelector = absentJobNode() }},
		{fields: "priorityClassName", set: func(j *template) { j.PriorityClassName = "absent" }},
		{fields: "resources", mention: "memory", set: func(j *template) {
			j.Resources = &corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("100Ti")}}
		}},
		{fields: "scratch.storageClass", mention: "absent", set: func(j *template) { j.Scratch = &api.ScratchVolume{StorageClass: new("absent")} }},
		{fields: "affinity", mention: "pod affinity", set: func(j *template) {
			j.Affinity = &corev1.Affinity{PodAffinity: &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
				TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "absent"}},
			}}}}
		}},
	}
	return mistake{
		name: "a Job that cannot start", fields: fieldsOfWrongData("Cluster.backup.jobTemplate", values), runbook: "A backup is stuck or incomplete",
		commit: func(t *testing.T, r *sweepRun) {
			b := r.demoBackup("stuck")
			for n, v := range values {
				if r.setBackupSettings(t, func(b *api.BackupConfiguration) { v.set(b.JobTemplate) }); n == 0 {
					must(t, r.e.Client.Create(t.Context(), b))
				}
				r.conditionNames(t, b, api.ConditionCompleted, api.ReasonBackupJobPending, "jobTemplate", v.fields, v.mention)
			}
		},
		correct: func(t *testing.T, r *sweepRun) {
			correctBackupSettings(t, r)
			r.conditionsRecover(t, r.demoBackup("stuck"), api.ConditionCompleted)
		},
	}
}

func wrongVerification() mistake {
	return mistake{
		name: "a verification without node and table", fields: []specField{"Cluster.backup.verification.sql"}, runbook: "CnmsqlBackupVerificationFailed",
		commit: func(t *testing.T, r *sweepRun) {
			r.setBackupSettings(t, func(b *api.BackupConfiguration) { b.JobTemplate.NodeSelector = absentJobNode() })
			r.types(t, "kubectl cnmsql backup verify demo")
			must(t, r.await(t, "the verification to name nodeSelector", reportedWithin, func(c *api.Cluster) bool {
				v := c.Status.Backup.Verification
				return v != nil && v.Progress != nil && strings.Contains(v.Progress.Step, "nodeSelector")
			}))
			r.setBackupSettings(t, func(b *api.BackupConfiguration) { b.Verification.SQL = []string{"SELECT 1 FROM app.absent"} })
			r.conditionNames(t, r.demoObject(), api.ConditionBackupVerified, "CheckFailed", "verification.sql", "absent")
		},
		correct: func(t *testing.T, r *sweepRun) {
			correctBackupSettings(t, r)
			r.conditionsRecover(t, r.demoObject(), api.ConditionBackupVerified)
		},
	}
}
