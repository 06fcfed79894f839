package suite

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Of three backups from last year, the first is kept as yearly, the second expires and the third begins the recovery window.
func TestALongTermBackupOutlastsTheRecoveryWindow(t *testing.T) {
	extended(featureBackup).require(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	bucket := newBucket(t, namespace, "long-term")
	store := bucket.Store()
	store.ObjectStore.EncryptionKey = nil // A backdated manifest would not be authentic.
	source := newCluster("long", 1)
	source.Spec.Backup = framework.WithoutArchiving(store)
	key := createReady(t, e, source)
	explainFailure(t, e, key)
	backUp := func(n int) *api.Backup {
		b, name := &api.Backup{}, fmt.Sprint("long-b", n)
		must(t, e.SQL(ctx, named(key, key.Name+"-1"), key.Name,
			fmt.Sprintf("CREATE TABLE IF NOT EXISTS app.history (id BIGINT PRIMARY KEY); INSERT INTO app.history VALUES (%d)", n)))
		plugin(t, e, key, "backup", key.Name, "--name", name, "--wait")
		must(t, e.Client.Get(ctx, named(key, name), b))
		t.Cleanup(func() { _ = e.Client.Delete(context.Background(), b) })
		return b
	}
	old := []*api.Backup{backUp(1), backUp(2), backUp(3)}
	for n, b := range old {
		backdate(t, e, bucket, b, time.Date(time.Now().Year()-1, time.March, 1+n, 0, 0, 0, 0, time.UTC))
	}
	patch(`{"spec":{"backup":{"retentionPolicy":"7d","longTermRetention":{"weekly":1,"yearly":2}}}}`)(t, e, key)
	newest, yearly := backUp(4), old[0].Status.BackupID
	g.Eventually(func() map[string][]string {
		kept := map[string][]string{}
		for _, b := range backupsOf(t, e, key) {
			kept[b.Name] = b.Status.KeptAs
		}
		return kept
	}, readyWithin, "500ms").Should(Equal(map[string][]string{old[0].Name: {"yearly"}, old[2].Name: nil, newest.Name: {"weekly", "yearly"}}))
	for _, flag := range []string{"--store=false", "--store"} {
		out, err := e.Plugin(ctx, key.Namespace, "backup", "list", key.Name, flag)
		t.Log(out)
		g.Expect(out, err).To(MatchRegexp(`long-b1 .* yearly .*\n.*long-b3 .* recovery window .*\n.*long-b4 .* weekly,yearly `))
	}

	var verified []string
	for range 2 {
		plugin(t, e, key, "backup", "verify", key.Name, "--wait")
		verified = append(verified, status(t, e, key).Status.Backup.LastVerifiedLongTerm)
	}
	g.Expect(verified).To(ConsistOf(yearly, newest.Status.BackupID))

	plugin(t, e, key, "recover", key.Name, "long-copy", "--backup-id", yearly, "--dry-run")
	c := tested.RecoveredCluster(named(key, "long-copy"), key.Name, store, api.RecoveryTarget{TargetImmediate: true})
	c.Spec.Bootstrap.Recovery.BackupID = yearly
	g.Expect(recoveredKeys(t, e, createReady(t, e, withNewPassword(t, e, c)), "history")).To(Equal([]int64{1}))
}

// backdate changes the time of a backup in its manifest and its status.
func backdate(t *testing.T, e *framework.Environment, bucket *framework.Bucket, b *api.Backup, to time.Time) {
	t.Helper()
	key := fmt.Sprintf("%s/%s/base/%s/manifest.json", b.Spec.Cluster.Name, b.Status.ArchiveID, b.Status.BackupID)
	text, err := bucket.Get(t.Context(), key)
	must(t, err)
	var stored struct{ Document map[string]json.RawMessage }
	must(t, json.Unmarshal(text, &stored))
	at := fmt.Appendf(nil, "%q", to.Format(time.RFC3339))
	stored.Document["startedAt"], stored.Document["consistentAt"] = at, at
	text, err = json.Marshal(stored.Document)
	must(t, err)
	must(t, bucket.Put(t.Context(), key, fmt.Appendf(nil, `{"format":1,"sha256":"%x","document":%s}`, sha256.Sum256(text), text)))
	b.Status.ConsistentAt = new(metav1.NewMicroTime(to))
	must(t, e.Client.Status().Update(t.Context(), b))
}
