package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

const gitManifests = `
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata: {name: shop}
spec:
  %s
  flavor: %s
  imageName: %s
  mysql: {parameters: %s}
  resources: {limits: {memory: 1Gi}, requests: {memory: 256Mi}}
  storage: {size: 1Gi}
  smartShutdownTimeout: 1
  backup: %s
  %s
---
apiVersion: v1
kind: Secret
metadata: {name: given}
data: {password: ZnJvbS1naXQ=}
---
apiVersion: mysql.cnmsql.co/v1alpha1
kind: DatabaseUser
metadata: {name: given}
spec: {cluster: {name: shop}, name: given, passwordSecret: {name: given, key: password}, grants: [{privileges: [SELECT], "on": app.*}]}
---
apiVersion: mysql.cnmsql.co/v1alpha1
kind: DatabaseUser
metadata: {name: reader}
spec: {cluster: {name: shop}, name: reader, grants: [{privileges: [SELECT], "on": app.*}]}
`

const recoverIfExists = "bootstrap: {recoverIfExists: {enabled: true}}"

// gitOps applies manifests to a namespace of its own, as Flux does.
type gitOps struct {
	e      *framework.Environment
	key    client.ObjectKey
	bucket *framework.Bucket
	// profile is the manifest's line for spec.profile, or empty.
	profile string
	// writers are by table.
	writers map[string]*framework.Writer
}

func newGitOps(t *testing.T, name string) *gitOps {
	t.Helper()
	o := &gitOps{e: environment(t), key: client.ObjectKey{Namespace: namespace + "-" + name, Name: "shop"}, writers: map[string]*framework.Writer{}}
	o.profile = "profile: production"
	must(t, o.e.FreshNamespace(t.Context(), o.key.Namespace, enforced))
	t.Cleanup(func() { must(t, o.e.DeleteNamespace(context.Background(), o.key.Namespace)) })
	explainFailure(t, o.e, o.key)
	o.bucket = newBucket(t, o.key.Namespace, name)
	return o
}

// kubectl runs kubectl apply or diff on the manifests, with further lines of the Cluster's spec. The error has the output.
func (o *gitOps) kubectl(t *testing.T, verb, spec string) error {
	t.Helper()
	parameters, err := json.Marshal(tested.SmallCluster(o.key, 1).Spec.MySQL.Parameters)
	must(t, err)
	store, err := json.Marshal(o.bucket.Store())
	must(t, err)
	file := filepath.Join(t.TempDir(), "shop.yaml")
	must(t, os.WriteFile(file, fmt.Appendf(nil, gitManifests, o.profile, tested.Name, tested.Image, parameters, store, spec), 0o600))
	out, err := o.e.Kubectl(t.Context(), verb, "-n", o.key.Namespace, "--server-side", "--field-manager=kustomize-controller", "-f", file)
	if err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}

func (o *gitOps) apply(t *testing.T, spec string) {
	t.Helper()
	must(t, o.kubectl(t, "apply", spec))
}

// hasNoDrift waits until kubectl diff finds no difference. One run is not enough: kubectl reads an object and then
// makes a dry run, and reports a status update between the two as a difference. A drift from the manifests remains.
func (o *gitOps) hasNoDrift(t *testing.T, spec string) {
	t.Helper()
	NewWithT(t).Eventually(func() error { return o.kubectl(t, "diff", spec) }, "30s", "1s").Should(Succeed())
}

// start applies the manifests, and waits until the Cluster is Ready.
func (o *gitOps) start(t *testing.T, spec string) {
	t.Helper()
	begun := time.Now()
	o.apply(t, spec)
	ready(t, o.e, o.key)
	t.Logf("ready after %.1f s: %s", time.Since(begun).Seconds(), conditionMessage(status(t, o.e, o.key), api.ConditionRecovered))
}

// write fills a new table after the first backup, so that only the binary log archive has it.
func (o *gitOps) write(t *testing.T) {
	t.Helper()
	becomesTrue(t, o.e, o.key, api.ConditionRecoverable)
	table := fmt.Sprint("day", len(o.writers))
	db, w := startWriter(t, o.e, o.key, table)
	writeMore(t, w)
	w.Stop()
	must(t, o.e.AwaitArchived(t.Context(), db, readyWithin))
	o.writers[table] = w
}

func (o *gitOps) loseNamespace(t *testing.T) {
	t.Helper()
	_, err := o.e.Kubectl(t.Context(), "delete", "namespace", o.key.Namespace, "--timeout=3m")
	must(t, err)
	must(t, o.e.FreshNamespace(t.Context(), o.key.Namespace, enforced))
	must(t, o.bucket.Grant(t.Context(), o.key.Namespace))
}

func (o *gitOps) hasRowsAndAccounts(t *testing.T) {
	t.Helper()
	for table, w := range o.writers {
		matchesLedger(t, w, recoveredKeys(t, o.e, o.key, table))
	}
	a, generated := newAccountsLab(t, o.e, o.key), named(o.key, "shop-reader")
	a.g.Eventually(func() error { return o.e.Client.Get(t.Context(), generated, &corev1.Secret{}) }, accountsWithin, "1s").Should(Succeed())
	for user, password := range map[string]string{"given": "from-git", "reader": secretValue(t, o.e, generated, "password")} {
		a.g.Eventually(a.try, accountsWithin, "500ms").WithArguments(user, password, "SELECT * FROM app.day0").Should(BeZero(), user)
	}
}

func TestTheSameManifestsSurviveDisasters(t *testing.T) {
	extended(featureBackup).parallel(t)
	for _, tc := range []struct {
		name, spec string
		disasters  int
	}{
		{"single", "instances: 1", 3},
		{"three", "instances: 3\n  affinity: {podAntiAffinityType: preferred}", 1},
		{"group", "instances: 1\n  replication: {mode: groupReplication}", 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if tc.name == "group" && tested.Name == api.FlavorMariaDB {
				t.Skip("MariaDB has no Group Replication")
			}
			o, g, spec := newGitOps(t, "git-"+tc.name), NewWithT(t), recoverIfExists+"\n  "+tc.spec
			o.start(t, spec)
			reportsCause(t, o.e, o.key, api.ConditionRecovered, api.ReasonNoArchive)
			for range tc.disasters {
				o.write(t)
				lost := status(t, o.e, o.key).UID
				o.loseNamespace(t)
				o.start(t, spec)
				o.hasRowsAndAccounts(t)
				becomesTrue(t, o.e, o.key, api.ConditionContinuousArchiving)
				g.Expect(events(t, o.e, o.key)).NotTo(ContainSubstring(string(protocol.CauseArchiveInUse)), "a recorded shutdown needs no wait")
				o.hasNoDrift(t, spec)
				o.apply(t, spec)
				g.Expect(status(t, o.e, o.key)).To(And(HaveField("Generation", int64(1)), HaveField("Status.Recovery.ArchiveID", string(lost))))
			}
		})
	}
}

// A second namespace with archiveID stands for a second Kubernetes cluster.
func TestRecoverIfExistsWaitsForARunningCluster(t *testing.T) {
	extended(featureBackup).parallel(t)
	first, second, g := newGitOps(t, "git-first"), newGitOps(t, "git-second"), NewWithT(t)
	first.start(t, recoverIfExists)
	becomesTrue(t, first.e, first.key, api.ConditionRecoverable)
	second.bucket, second.writers = first.bucket, first.writers
	must(t, second.bucket.Grant(t.Context(), second.key.Namespace))
	second.apply(t, fmt.Sprintf("bootstrap: {recoverIfExists: {enabled: true, archiveID: %s}}", status(t, first.e, first.key).UID))
	reportsCause(t, second.e, second.key, api.ConditionRecovered, protocol.CauseArchiveInUse)
	established := func() bool { return status(t, second.e, second.key).Established() }
	g.Consistently(established, "100s", "2s").Should(BeFalse(), "beside an idle Cluster")
	first.write(t)
	first.loseNamespace(t)
	g.Eventually(established, "9m", "2s").Should(BeTrue())
	ready(t, second.e, second.key)
	second.hasRowsAndAccounts(t)
}

// recoveryResult is what a recovery reports, and what its server then holds.
type recoveryResult struct {
	Status api.RecoveryStatus
	// Rows are the words of all rows of the first table, and Accounts the names of the accounts.
	Rows, Accounts []string
}

// recoverAndLose recovers the archive with further lines of the Cluster's spec. It then removes every trace of that
// Cluster, so that the next recovery finds the same store.
func (o *gitOps) recoverAndLose(t *testing.T, spec string) recoveryResult {
	t.Helper()
	o.start(t, spec)
	becomesTrue(t, o.e, o.key, api.ConditionRecovered)
	c := status(t, o.e, o.key)
	NewWithT(t).Expect(c.Status.Recovery).NotTo(BeNil(), "the Cluster was initialized, not recovered")
	// An explicit recovery that names no owner has no application Secret, so root reads the data.
	read := func(query string) []string {
		words, err := asRoot(t, o.e, o.key, c.Status.CurrentPrimary, query)
		must(t, err)
		return words
	}
	result := recoveryResult{
		Status: *c.Status.Recovery,
		Rows:   read("SELECT * FROM app.day0 ORDER BY id"), Accounts: read("SELECT DISTINCT User FROM mysql.user ORDER BY User"),
	}
	if c.RecoversIfExists() {
		o.hasRowsAndAccounts(t)
	}
	o.loseNamespace(t)
	must(t, o.bucket.Remove(t.Context(), fmt.Sprintf("shop/%s/", c.UID)))
	return result
}

// Both ways recover the same archive in turn. They must choose the same backup, end at the same transaction, and give
// the same rows and accounts.
func TestRecoverIfExistsMatchesAnExplicitRecovery(t *testing.T) {
	extended(featureBackup).parallel(t)
	o, g := newGitOps(t, "git-explicit"), NewWithT(t)
	o.start(t, recoverIfExists)
	o.write(t)
	o.hasRowsAndAccounts(t)
	lost := status(t, o.e, o.key).UID
	store, err := json.Marshal(o.bucket.Store().ObjectStore)
	must(t, err)
	o.loseNamespace(t)

	explicit := o.recoverAndLose(t, fmt.Sprintf("bootstrap: {recovery: {source: shop}}\n  externalClusters: [{name: shop, objectStore: %s}]", store))
	g.Expect(explicit.Status).To(And(HaveField("ArchiveID", string(lost)), HaveField("Automatic", false), HaveField("EndGTID", Not(BeEmpty()))))
	want := explicit
	want.Status.Automatic = true
	g.Expect(o.recoverAndLose(t, recoverIfExists)).To(Equal(want))
}
