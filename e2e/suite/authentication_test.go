package suite

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnUnauthenticatedManifestIsRefused(t *testing.T) {
	extended(featureBackup).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	bucket, source := newBucket(t, namespace, "signed"), newCluster("signed", 1)
	source.Spec.Backup = framework.Archiving(bucket.Store())
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	secret := &corev1.Secret{}
	must(t, e.Client.Get(ctx, named(key, bucket.Store().ObjectStore.EncryptionKey.Name), secret))
	keyFile := filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(keyFile, secret.Data[framework.KeyEncryption], 0o600))
	var backup api.Backup
	g.Eventually(func() ([]api.Backup, error) {
		list := &api.BackupList{}
		err := e.Client.List(ctx, list, client.InNamespace(key.Namespace))
		return list.Items, err
	}, readyWithin, "500ms").Should(ContainElement(And(HaveField("Spec.Cluster.Name", key.Name), HaveField("Status.Phase", api.BackupCompleted)), &backup))

	dir := stripManifests(t, bucket)
	_, err := e.Plugin(ctx, key.Namespace, "backup", "download", key.Name, "--store", dir, "--key-file", keyFile, "--to", filepath.Join(t.TempDir(), "out"))
	g.Expect(err).To(MatchError(ContainSubstring(backup.Status.BackupID + "/manifest.json")))

	_, err = e.Plugin(ctx, key.Namespace, "restore", key.Name, "--databases", "app", "--backup", backup.Name, "--into", "copy", "--wait")
	g.Expect(err).To(MatchError(ContainSubstring(backup.Status.BackupID + "/manifest.json")))

	c := withNewPassword(t, e, tested.RecoveredCluster(named(key, "signed-copy"), key.Name, bucket.Store(), api.RecoveryTarget{}))
	c.Spec.Bootstrap.Recovery.BackupID = backup.Status.BackupID
	reportsCause(t, e, create(t, e, c), api.ConditionRecovered, protocol.CauseObjectDamaged)

	// A change of the store's settings starts a check.
	secret.Data[framework.KeyEncryption] = append(secret.Data[framework.KeyEncryption], "\n# changed"...)
	must(t, e.Client.Update(ctx, secret))
	reportsCause(t, e, key, api.ConditionRecoverable, protocol.CauseObjectDamaged)
}

// stripManifests removes their MACs, and returns a directory with a copy of the bucket.
func stripManifests(t *testing.T, bucket *framework.Bucket) string {
	t.Helper()
	dir := t.TempDir()
	objects, err := bucket.Objects(t.Context(), "")
	must(t, err)
	for name := range objects {
		data, err := bucket.Get(t.Context(), name)
		must(t, err)
		if strings.HasSuffix(name, "/manifest.json") {
			var envelope map[string]json.RawMessage
			must(t, json.Unmarshal(data, &envelope))
			delete(envelope, "authentication")
			data, err = json.Marshal(envelope)
			must(t, err)
			must(t, bucket.Put(t.Context(), name, data))
		}
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), data, 0o600))
	}
	return dir
}
