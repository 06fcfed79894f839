package suite

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func backupPage() manualPage {
	return manualPage{
		file: "topics/backup.md", namespace: "manual-backup", prepare: createDemoWithOrders,
		substitutions: slices.Concat(storeSubstitutions, []pageSubstitution{
			{`mysql:9\.7`, "<image>"},
			{`instances: 3`, "instances: 2"}, // saves a clone
			{`storageClassName: standard`, "storageClassName: <class>"},
			{`2026-03-01T14:30:00Z`, "<time>"},
			{`--target-before-gtid GTID`, "--target-before-gtid <gtid>"},
			{`\bVOLUME\b`, "<volume>"},
		}),
		steps: []pageStep{
			{starts: "kubectl create secret generic s3 ", prints: "secret/s3 created"},
			{starts: "age-keygen ", prints: "Public key: age1"},
			{starts: "kubectl create secret generic backup-key ", prints: "secret/backup-key created"},
			{starts: "# store.yaml"},
			{starts: "kubectl patch mysql demo --type=merge --patch-file store.yaml", prints: "demo patched"},
			{starts: "kubectl wait mysql demo --for=condition=Recoverable", prints: "condition met"},

			{starts: "kubectl cnmsql backup demo", prints: " completed: "},
			{starts: "kubectl cnmsql backup list demo", prints: "demo-auto-"},
			{starts: "# nightly.yaml"},
			{starts: "kubectl apply -f nightly.yaml", prints: "nightly created"},
			{starts: "spec:", notRun: "a fragment; see TestALongTermBackupOutlastsTheRecoveryWindow"},
			{starts: "kubectl cnmsql backup list demo --store"},
			{starts: "kubectl cnmsql recover demo demo-2025", notRun: "it needs that fragment"},

			{starts: "kubectl cnmsql recover demo demo-new", before: dropOrders, prints: "# Restore backup"},
			{starts: "kubectl cnmsql recover demo demo-new", prints: "demo-new is ready", after: expectOrders("demo-new", "first", "second")},
			{starts: "kubectl cnmsql mysql demo-new -- -Nre"},
			{starts: "kubectl cnmsql mysql demo-new < resume.sql", after: expectOnlyReportResumed},
			{starts: "kubectl cnmsql backup find demo", prints: "app.orders", after: noteFoundGTID},
			{starts: "kubectl cnmsql recover demo demo-recovered", prints: "demo-recovered is ready"},
			{starts: "kubectl cnmsql restore demo --tables app.orders", prints: " completed; tables: 1, rows: 3", after: expectOrders("demo", "first", "second", "third")},
			{starts: "kubectl delete mysql demo-new demo-recovered", prints: `"demo-recovered" deleted`},
			{starts: "kubectl delete pvc,secret -l"},

			{starts: "# verification.yaml"},
			{starts: "kubectl patch mysql demo --type=merge --patch-file verification.yaml", prints: "demo patched"},
			{starts: "kubectl cnmsql backup verify demo", before: awaitDemoArchived, prints: "the verification passed"},

			{starts: "kubectl create secret generic s3 ", before: loseNamespace, prints: "secret/s3 created"},
			{starts: "kubectl create secret generic backup-key ", prints: "secret/backup-key created"},
			{starts: "# recovery.yaml"},
			{starts: "kubectl apply -f recovery.yaml", prints: "demo created"},
			{starts: "kubectl wait mysql demo --for=condition=Recovered", prints: "condition met"},
			{starts: "kubectl wait mysql demo --for=condition=Ready", prints: "condition met", after: expectOrders("demo", "first", "second", "third")},
			{starts: "kubectl get mysql demo -o jsonpath", prints: "Z"},
			{starts: "spec:", notRun: "a fragment; see TestTheSameManifestsSurviveDisasters"},

			{starts: "kubectl exec svc/demo-rw", after: expectDump("app.sql")},
			{starts: "tail -n 1 app.sql", prints: "-- Dump completed on"},

			{starts: "kubectl patch pv", before: orphanPrimaryVolume, prints: "patched"},
			{starts: "# rescue.yaml"},
			{starts: "kubectl apply -f rescue.yaml", prints: "pod/rescue created"},
			{starts: "kubectl wait pod rescue", prints: "condition met"},
			{starts: "kubectl exec rescue", after: expectDump("rescued.sql")},
		},
	}
}

// createDemoWithOrders creates one instance instead of the quick start's three, because each recovery copies that number.
func createDemoWithOrders(t *testing.T, r *pageRun) {
	r.provideKeygen(t)
	r.provideBucket(t)
	must(t, r.e.Client.Create(t.Context(), tested.SmallCluster(r.key("demo"), 1)))
	explainFailure(t, r.e, r.key("demo"))
	ready(t, r.e, r.key("demo"))
	const daily = " ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO SET @ran = 1"
	r.query(t, "demo", "CREATE TABLE app.orders (id INT PRIMARY KEY, item TEXT); INSERT INTO app.orders VALUES (1, 'first'); "+
		"CREATE EVENT app.`purge`"+daily+"; CREATE EVENT app.report"+daily)
}

// dropOrders writes one row before the target time and one after it, so the two recoveries must differ.
func dropOrders(t *testing.T, r *pageRun) {
	r.query(t, "demo", "INSERT INTO app.orders VALUES (2, 'second')")
	r.values["time"] = targetNow(t).TargetTime
	r.query(t, "demo", "INSERT INTO app.orders VALUES (3, 'third'); DROP TABLE app.orders")
	awaitDemoArchived(t, r)
}

// awaitDemoArchived stands for the seconds that a reader takes between two commands.
func awaitDemoArchived(t *testing.T, r *pageRun) {
	db, err := r.e.Database(t.Context(), r.key("demo"))
	must(t, err)
	must(t, r.e.AwaitArchived(t.Context(), db, readyWithin))
}

func expectOrders(cluster string, items ...string) func(*testing.T, *pageRun) {
	return func(t *testing.T, r *pageRun) {
		NewWithT(t).Expect(r.query(t, cluster, "SELECT item FROM app.orders ORDER BY id")).To(Equal(items), cluster)
	}
}

func expectOnlyReportResumed(t *testing.T, r *pageRun) {
	events := r.query(t, "demo-new", "SELECT event_name, status FROM information_schema.events ORDER BY event_name")
	NewWithT(t).Expect(events).To(Equal([]string{"purge", "DISABLED", "report", "ENABLED"}))
}

func noteFoundGTID(t *testing.T, r *pageRun) {
	found := regexp.MustCompile(`--target-before-gtid (\S+)`).FindStringSubmatch(r.output)
	NewWithT(t).Expect(found).To(HaveLen(2), "the GTID in the output of backup find")
	r.values["gtid"] = found[1]
}

// loseNamespace leaves only the bucket and the reader's files. Grant restores the Secret with the S3 server's CA.
func loseNamespace(t *testing.T, r *pageRun) {
	must(t, r.e.FreshNamespace(t.Context(), r.page.namespace, enforced))
	must(t, r.bucket.Grant(t.Context(), r.page.namespace))
}

func expectDump(file string) func(*testing.T, *pageRun) {
	return func(t *testing.T, r *pageRun) {
		dump, err := os.ReadFile(filepath.Join(r.dir, file))
		must(t, err)
		NewWithT(t).Expect(string(dump)).To(And(ContainSubstring("(3,'third')"), ContainSubstring("EVENT `report`")), file)
	}
}

// orphanPrimaryVolume deletes the Cluster and keeps its primary's PersistentVolume, in the phase Released.
func orphanPrimaryVolume(t *testing.T, r *pageRun) {
	claim := &corev1.PersistentVolumeClaim{}
	must(t, r.e.Client.Get(t.Context(), r.key(status(t, r.e, r.key("demo")).Status.CurrentPrimary), claim))
	name := claim.Spec.VolumeName
	r.values["volume"], r.values["class"] = name, *claim.Spec.StorageClassName
	setPolicy := func(policy string) []string {
		return []string{"patch", "pv", name, "-p", `{"spec":{"persistentVolumeReclaimPolicy":"` + policy + `"}}`}
	}
	_, err := r.e.Kubectl(t.Context(), setPolicy("Retain")...)
	must(t, err)
	r.kubectlAtEnd(t, setPolicy("Delete")...)
	remove(t, r.e, r.key("demo"))
	must(t, r.e.Client.Delete(t.Context(), claim))
	NewWithT(t).Eventually(func() (corev1.PersistentVolumePhase, error) {
		volume := &corev1.PersistentVolume{}
		err := r.e.Client.Get(t.Context(), client.ObjectKey{Name: name}, volume)
		return volume.Status.Phase, err
	}, readyWithin, "200ms").Should(Equal(corev1.VolumeReleased))
}
