package sweeps

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestSweepWrongRecoverIfExists(t *testing.T) {
	extended(featureBackup).Parallel(t)
	recoverIfExistsSweep().run(t)
}

// The origin is in another namespace, so the right manifest names its archive. Each mistake has another reason than the
// one before it, which shows that the manager has seen it.
func recoverIfExistsSweep() sweep {
	type spec = api.ClusterSpec
	const field, store = "bootstrap.recoverIfExists.", "backup.objectStore."
	o := &dataOrigin{}
	var otherKey *api.SecretKeySelector
	values := []wrongData[spec]{
		{field + "enabled", "AmbiguousArchive", "recoverIfExists.archiveID", func(s *spec) { s.Bootstrap.RecoverIfExists.ArchiveID = "" }},
		{store + "bucket", "BucketNotFound", "bucket", func(s *spec) { s.Bootstrap.RecoverIfExists.ArchiveID, s.Backup.ObjectStore.Bucket = "", "absent" }},
		{store + "encryptionKey", "WrongEncryptionKey", "encryptionKey", func(s *spec) { s.Backup.ObjectStore.EncryptionKey = otherKey }},
		{store + "credentials.secretAccessKey", "StoreAccessDenied", "", func(s *spec) {
			s.Bootstrap.RecoverIfExists.ArchiveID, s.Backup.ObjectStore.Credentials.SecretAccessKey.Key = "", framework.KeyAccessKeyID
		}},
		{field + "archiveID", "BackupNotFound", "recoverIfExists.archiveID", func(s *spec) { s.Bootstrap.RecoverIfExists.ArchiveID = "absent" }},
	}
	prepare := func(t *testing.T, r *sweepRun, s *spec) {
		t.Helper()
		// Each Cluster gets its own origin: once the twin has continued an archive, no other namespace may name it.
		o.start(t, r)
		must(t, r.bucket.Grant(t.Context(), o.Namespace))
		o.amendDemo(t, func(s *spec) {
			s.Backup, s.Bootstrap.RecoverIfExists = framework.Archiving(r.bucket.Store()), &api.RecoverIfExists{Enabled: true}
		})
		becomesTrue(t, o.e, o.cluster, api.ConditionRecoverable)
		from := &api.RecoverIfExists{Enabled: true, ArchiveID: string(status(t, o.e, o.cluster).UID)}
		o.right = &spec{Backup: framework.Archiving(r.bucket.Store()), Bootstrap: &api.BootstrapConfiguration{RecoverIfExists: from}}
		must(t, discard(t.Context(), o.e, o.cluster))
		NewWithT(t).Eventually(func() ([]corev1.Pod, error) { return o.e.Pods(t.Context(), o.cluster) }, sweepWithin, "1s").Should(BeEmpty())
		must(t, o.bucket.Grant(t.Context(), r.Namespace))
		otherKey = o.bucket.Store().ObjectStore.EncryptionKey
		s.Backup, s.Bootstrap = o.right.Backup.DeepCopy(), o.right.Bootstrap.DeepCopy()
	}
	return sweep{
		name: "if-exists", flavor: api.FlavorMariaDB, instances: 1, prepare: prepare,
		mistakes: sparingTheInstance(o.inTurn("recoverIfExists", api.ConditionRecovered, values)),
	}
}
