package suite

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// Every mistake is named by a condition and an event, no client write fails, and once all is corrected a recovery has
// every write. It stops the S3 server, so no other test runs beside it.
func TestBackupMistakesAreNamedAndCorrected(t *testing.T) {
	extended(featureBackup).require(t)
	e := environment(t)
	bucket := newBucket(t, namespace, "mistakes")
	otherKey, err := framework.NewEncryptionKey()
	must(t, err)
	must(t, e.Client.Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "wrong"},
		StringData: map[string]string{framework.KeySecretAccessKey: "not-the-secret-key", framework.KeyEncryption: otherKey},
	}))
	key := create(t, e, newCluster("mistakes", 1))
	explainFailure(t, e, key)
	ready(t, e, key)
	db, w := startWriter(t, e, key, "ledger")

	archivingMistakes(t, e, key, bucket, w)
	storeOutage(t, e, key, w)
	failed, last := w.Ledger.Errors()
	NewWithT(t).Expect(failed).To(BeZero(), "failed writes; the last: %v", last)
	w.Stop()
	must(t, e.AwaitArchived(t.Context(), db, readyWithin))
	remove(t, e, key)
	recoveryMistakes(t, e, key, bucket, w)
}

func archivingMistakes(t *testing.T, e *framework.Environment, key client.ObjectKey, bucket *framework.Bucket, w *framework.Writer) {
	for _, mistake := range []struct {
		cause protocol.Cause
		make  func(*api.ObjectStore)
	}{
		{protocol.CauseStoreMisconfigured, func(s *api.ObjectStore) { s.Credentials.SecretAccessKey.Name = "absent" }},
		{protocol.CauseStoreUntrusted, func(s *api.ObjectStore) { s.TLS = nil }},
		{protocol.CauseStoreAccessDenied, func(s *api.ObjectStore) { s.Credentials.SecretAccessKey.Name = "wrong" }},
		{protocol.CauseBucketNotFound, func(s *api.ObjectStore) { s.Bucket = "no-such-bucket" }},
	} {
		store := bucket.Store()
		mistake.make(store.ObjectStore)
		changeSpec(t, e, key, "/spec/backup", framework.Archiving(store))
		reportsCause(t, e, key, api.ConditionContinuousArchiving, mistake.cause)
		writeMore(t, w)
	}

	backup := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "to-no-bucket"}}
	backup.Spec.Cluster.Name = key.Name
	must(t, e.Client.Create(t.Context(), backup))
	NewWithT(t).Eventually(func() (api.BackupStatus, error) {
		err := e.Client.Get(t.Context(), client.ObjectKeyFromObject(backup), backup)
		return backup.Status, err
	}, readyWithin, "500ms").Should(And(
		HaveField("Phase", api.BackupFailed),
		HaveField("Conditions", ContainElement(HaveField("Reason", string(protocol.CauseBucketNotFound))))))

	changeSpec(t, e, key, "/spec/backup", framework.Archiving(bucket.Store()))
	becomesTrue(t, e, key, api.ConditionContinuousArchiving)
	becomesTrue(t, e, key, api.ConditionRecoverable)
}

func storeOutage(t *testing.T, e *framework.Environment, key client.ObjectKey, w *framework.Writer) {
	s3, err := setUpS3()
	must(t, err)
	func() {
		defer func() { must(t, s3.Start(context.Background())) }()
		must(t, s3.Stop(t.Context()))
		reportsCause(t, e, key, api.ConditionContinuousArchiving, protocol.CauseStoreUnreachable)
		writeMore(t, w)
	}()
	becomesTrue(t, e, key, api.ConditionContinuousArchiving)
}

func recoveryMistakes(t *testing.T, e *framework.Environment, source client.ObjectKey, bucket *framework.Bucket, w *framework.Writer) {
	const targetField = "/spec/bootstrap/recovery/recoveryTarget"
	at := func(d time.Duration) api.RecoveryTarget {
		return api.RecoveryTarget{TargetTime: time.Now().Add(d).Format(time.RFC3339)}
	}
	wrongKey := bucket.Store()
	wrongKey.ObjectStore.EncryptionKey.Name = "wrong"
	key := create(t, e, withNewPassword(t, e, tested.RecoveredCluster(named(source, "mistakes-copy"), source.Name, wrongKey, api.RecoveryTarget{})))
	explainFailure(t, e, key)
	blockedBy := func(cause protocol.Cause) {
		t.Helper()
		reportsCause(t, e, key, api.ConditionRecovered, cause)
		NewWithT(t).Expect(endpoints(t, e, named(key, key.Name+"-rw"))).To(BeEmpty())
	}
	blockedBy(protocol.CauseWrongEncryptionKey)

	changeSpec(t, e, key, targetField, at(-24*time.Hour))
	changeSpec(t, e, key, "/spec/externalClusters", []api.ExternalCluster{{Name: source.Name, Store: bucket.Store()}})
	blockedBy(protocol.CauseTargetBeforeBackup)
	changeSpec(t, e, key, targetField, at(0)) // the source is gone, so its archive ends earlier
	blockedBy(protocol.CauseTargetBeyondArchive)

	repair := damageFirstPart(t, bucket)
	changeSpec(t, e, key, targetField, api.RecoveryTarget{})
	blockedBy(protocol.CauseObjectDamaged)
	repair()
	ready(t, e, key)
	matchesLedger(t, w, recoveredKeys(t, e, key, "ledger"))
}

// damageFirstPart flips one bit in the first part of every base backup.
func damageFirstPart(t *testing.T, bucket *framework.Bucket) (repair func()) {
	t.Helper()
	objects, err := bucket.Objects(t.Context(), "")
	must(t, err)
	intact, previous := map[string][]byte{}, ""
	for _, name := range slices.Sorted(maps.Keys(objects)) {
		base := name[:strings.LastIndex(name, "/")+1]
		if !strings.HasSuffix(name, ".part") || base == previous {
			continue
		}
		previous = base
		intact[name], err = bucket.Get(t.Context(), name)
		must(t, err)
		damaged := slices.Clone(intact[name])
		damaged[len(damaged)/2] ^= 1
		must(t, bucket.Put(t.Context(), name, damaged))
	}
	NewWithT(t).Expect(len(intact)).To(BeNumerically(">", 0), "parts in the bucket")
	return func() {
		for name, data := range intact {
			must(t, bucket.Put(t.Context(), name, data))
		}
	}
}
