package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// setUpS3 starts the lab's S3 server, once.
var setUpS3 = sync.OnceValues(func() (*framework.S3, error) {
	e, err := setUp()
	if err != nil {
		return nil, err
	}
	return e.S3(context.Background())
})

// newBucket is an empty bucket with its Secret in a namespace.
func newBucket(t *testing.T, namespace, prefix string) *framework.Bucket {
	t.Helper()
	s3, err := setUpS3()
	must(t, err)
	bucket, err := s3.NewBucket(t.Context(), prefix)
	must(t, err)
	must(t, bucket.Grant(t.Context(), namespace))
	return bucket
}

// startWriter starts an application on a Ready Cluster. It stops at the end of the test at the latest.
func startWriter(t *testing.T, e *framework.Environment, key client.ObjectKey, table string) (*framework.Database, *framework.Writer) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	w, err := db.StartWriter(t.Context(), table)
	must(t, err)
	t.Cleanup(w.Stop)
	return db, w
}

// writeMore waits for 20 more acknowledged writes.
func writeMore(t *testing.T, w *framework.Writer) {
	t.Helper()
	NewWithT(t).Eventually(w.Ledger.Count, "2m", "50ms").Should(BeNumerically(">=", w.Ledger.Count()+20), "acknowledged writes")
}

// targetNow is a time after every commit so far, as the binary log records it. The lab has this machine's clock.
func targetNow(t *testing.T) api.RecoveryTarget {
	t.Helper()
	tick := expected().logResolution
	NewWithT(t).Eventually(time.Now, "5s", "10ms").Should(BeTemporally(">", time.Now().Add(tick)))
	return api.RecoveryTarget{TargetTime: time.Now().Format(time.RFC3339Nano)}
}

// becomesTrue waits for a condition of a Cluster.
func becomesTrue(t *testing.T, e *framework.Environment, key client.ObjectKey, kind string) {
	t.Helper()
	must(t, e.AwaitCondition(t.Context(), key, kind, metav1.ConditionTrue, readyWithin))
}

// reportsCause waits until a condition is not True for a reason, and an event names that reason.
func reportsCause[Reason ~string](t *testing.T, e *framework.Environment, key client.ObjectKey, kind string, reason Reason) {
	t.Helper()
	g := NewWithT(t)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), kind) }, "3m", "200ms").Should(HavePrefix("%s: ", reason), "condition %s", kind)
	t.Log(conditionMessage(status(t, e, key), kind))
	g.Eventually(func() string { return events(t, e, key) }, "30s", "200ms").Should(ContainSubstring(string(reason)))
}

// changeSpec applies a JSON patch that sets one field, such as /spec/backup, to a value.
func changeSpec(t *testing.T, e *framework.Environment, key client.ObjectKey, path string, value any) {
	t.Helper()
	content, err := json.Marshal([]map[string]any{{"op": "add", "path": path, "value": value}})
	must(t, err)
	_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "patch", "mysql", key.Name, "--type=json", "-p", string(content))
	must(t, err)
}

// withNewPassword makes a recovery give the application account a new password.
func withNewPassword(t *testing.T, e *framework.Environment, c *api.Cluster) *api.Cluster {
	t.Helper()
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name + "-owner"},
		StringData: map[string]string{"username": "app", "password": `it's \new`},
	}
	must(t, e.Client.Create(t.Context(), secret))
	c.Spec.Bootstrap.Recovery.Secret = &corev1.LocalObjectReference{Name: secret.Name}
	return c
}

// recoveredKeys are the ids of a table in a recovered Cluster.
func recoveredKeys(t *testing.T, e *framework.Environment, key client.ObjectKey, table string) (keys []int64) {
	t.Helper()
	db, err := e.Database(t.Context(), key)
	must(t, err)
	rw, err := db.Service("rw")
	must(t, err)
	defer rw.Close()
	NewWithT(t).Eventually(func() (err error) {
		keys, err = framework.Keys(t.Context(), rw, table)
		return err
	}, "60s", "200ms").Should(Succeed())
	return keys
}

// matchesLedger requires every acknowledged write among the keys, and no key that was never written.
func matchesLedger(t *testing.T, w *framework.Writer, keys []int64) {
	t.Helper()
	g := NewWithT(t)
	g.Expect(w.Ledger.Missing(keys)).To(BeEmpty(), "acknowledged writes that are missing, of %d", w.Ledger.Count())
	g.Expect(w.Ledger.Invented(keys)).To(BeEmpty(), "rows that were never written")
	t.Logf("all %d acknowledged writes were recovered", w.Ledger.Count())
}

// backupsOf are a Cluster's Backups.
func backupsOf(t *testing.T, e *framework.Environment, key client.ObjectKey) (found []api.Backup) {
	t.Helper()
	list := &api.BackupList{}
	must(t, e.Client.List(t.Context(), list, client.InNamespace(key.Namespace)))
	for _, b := range list.Items {
		if b.Spec.Cluster.Name == key.Name {
			found = append(found, b)
		}
	}
	return found
}

// explainFailure logs the state of a Cluster and of its Backups if the test fails.
func explainFailure(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		logStatus(t, e, key)
		for _, args := range [][]string{
			{"get", "mybackup,jobs,pods", "-o", "wide"},
			{"get", "events", "--field-selector", "type=Warning"},
			{"logs", "-l", fmt.Sprintf("%s=%s", api.LabelBackupCluster, key.Name), "--tail=20"},
		} {
			out, err := e.Kubectl(context.Background(), append(args, "-n", key.Namespace)...)
			t.Log(out, err)
		}
	})
}
