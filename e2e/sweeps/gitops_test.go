package sweeps

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// fullManifest sets each field that specEdits changes, so that applying it undoes the edit.
const fullManifest = `apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  flavor: <flavor>
  imageName: <image>
  minReadySeconds: 1
  smartShutdownTimeout: 2
  resources: {requests: {cpu: 100m}, limits: {memory: 1Gi}}
  volumeRetention: retain
  storage:
    size: 1Gi
    maxSize: 4Gi
    storageClass: lab-csi
  bootstrap: {recoverIfExists: {enabled: true}}
  nodeMaintenanceWindow: {inProgress: false}
  failoverPolicy: {minTimeBetweenFailovers: 10m}
  mysql: {parameters: {innodb_lock_wait_timeout: "25"}}
  managed: {roles: [{name: report, ensure: present}]}
  backup:
    retentionPolicy: 90d
    longTermRetention: {monthly: 12}
    verification: {schedule: "0 0 3 1 * *"}
    jobTemplate: {ttl: 1h, scratch: {storageClass: local-path}}
    continuousArchiving:
      enabled: true
      targetRPOSeconds: 5
    objectStore:
      endpoint: <endpoint>
      bucket: <bucket>
      path: shop
      tls: {caBundleSecret: {name: <bucket>, key: ` + framework.KeyCA + `}}
      encryptionKey: {name: <bucket>, key: ` + framework.KeyEncryption + `}
      credentials:
        accessKeyId: {name: <bucket>, key: ` + framework.KeyAccessKeyID + `}
        secretAccessKey: {name: <bucket>, key: ` + framework.KeySecretAccessKey + `}
  affinity: {podAntiAffinityType: preferred}
  instances: 3
  profile: production`

// specEdits are the plugin's commands and the runbooks' remedies that edit a spec. A command of the plugin must name
// the field to change in Git.
var specEdits = []struct{ name, command, wait, field string }{
	{"resize", "kubectl cnmsql resize demo 2Gi", " --wait", "spec.storage.size"},
	{"maintenance", "kubectl cnmsql maintenance set demo", "", "spec.nodeMaintenanceWindow.inProgress"},
	{"user create", "kubectl cnmsql user create demo audit", " --wait", "spec.managed.roles"},
	{"user drop", "kubectl cnmsql user drop demo report --yes", " --wait", "spec.managed.roles"},
	{"upgrade", "kubectl cnmsql upgrade demo --yes --image docker.io/library/<image>", " --wait", "spec.imageName"},
	{name: "scale", command: "kubectl scale mysql demo --replicas=4"},
	{name: "memory", command: patchCommand(`{"resources":{"limits":{"memory":"1200Mi"}}}`)},
	{name: "maxSize", command: patchCommand(`{"storage":{"maxSize":"8Gi"}}`)},
	{name: "cooldown", command: patchCommand(`{"failoverPolicy":{"minTimeBetweenFailovers":"1s"}}`)},
	{name: "parameter", command: patchCommand(`{"mysql":{"parameters":{"innodb_lock_wait_timeout":"30"}}}`)},
	{name: "backup settings", command: patchCommand(`{"backup":{"jobTemplate":{"ttl":"2h"},"verification":{"schedule":"0 0 3 2 * *"}}}`)},
	// The manifest does not undo this one.
	{name: "semi-sync timeout", command: patchCommand(`{"mysql":{"semiSync":{"timeoutMillis":60000}}}`)},
}

func patchCommand(spec string) string {
	return `kubectl patch mysql demo --type=merge -p '{"spec":` + spec + `}'`
}

// gitRun is a Cluster that GitOps manages.
type gitRun struct {
	*sweepRun
	git      *applyLoop
	fill     *strings.Replacer
	manifest string
}

// startGitRun returns once fullManifest has given a recoverable Cluster, to which an application writes.
func startGitRun(t *testing.T, e *framework.Environment, f framework.Flavor, name string) *gitRun {
	t.Helper()
	framework.InstallCSI(t)
	r := &gitRun{sweepRun: &sweepRun{user: newUser(t, e, "sweep-"+name+"-"+string(f.Name)), flavor: f}}
	r.cluster, r.bucket = r.key("demo"), newBucket(t, r.Namespace, "git")
	r.fill = strings.NewReplacer("<flavor>", string(f.Name), "<image>", f.Image, "<bucket>", r.bucket.Name, "<endpoint>", r.bucket.Store().ObjectStore.Endpoint)
	r.manifest = r.fill.Replace(fullManifest)
	r.git = startApplyLoop(t, e, r.cluster, r.manifest)
	explainFailure(t, e, r.cluster)
	r.settles(t)
	becomesTrue(t, e, r.cluster, api.ConditionRecoverable)
	r.db, r.writer = startWriter(t, e, r.cluster, ledgerTable)
	return r
}

// Each edit is undone twice: at once, and after it has taken effect.
func TestSweepEditsThatGitUndoes(t *testing.T) {
	extended(featureOperations).Parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		r := startGitRun(t, e, f, "edits")
		for _, edit := range specEdits {
			t.Run(edit.name, func(t *testing.T) {
				before, command := r.holdings(t), r.fill.Replace(edit.command)
				r.types(t, command)
				NewWithT(t).Expect(r.output).To(ContainSubstring(edit.field))
				r.reapplies(t, before)
				r.git.between(func() {
					r.types(t, command+edit.wait)
					r.settles(t)
				})
				r.reapplies(t, r.holdings(t))
			})
		}
		r.recoversEverything(t)
	})
}

func TestSweepLinesDroppedInGit(t *testing.T) {
	extended(featureOperations).Parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		r := startGitRun(t, e, f, "lines")
		lines := strings.Split(r.manifest, "\n")
		for n := slices.Index(lines, "spec:") + 1; n < len(lines); n++ {
			name, _, _ := strings.Cut(strings.TrimSpace(lines[n]), ":")
			if name == "endpoint" {
				continue // the default is a public service; dropping tls gives an unusable store too
			}
			t.Run(name, func(t *testing.T) {
				before := r.holdings(t)
				if err := r.git.push(t.Context(), withoutLine(lines, n)); apierrors.IsInvalid(err) {
					t.Log("refused: ", err)
					must(t, r.git.push(t.Context(), r.manifest))
				} else {
					defer r.reapplies(t, before)
					must(t, err)
					r.unharmed(t, before)
				}
			})
		}
		r.recoversEverything(t)
	})
}

// Git undoes a demotion and a promotion, so the primary role moves back.
func TestSweepAPromotionThatGitUndoes(t *testing.T) {
	extended(featureReplica).Parallel(t)
	bothFlavors(t, func(t *testing.T, e *framework.Environment, f framework.Flavor) {
		r, g := newUser(t, e, "sweep-promotion-"+string(f.Name)), NewWithT(t)
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: "regions"}, StringData: map[string]string{"password": "secret"}}
		must(t, e.Client.Create(t.Context(), secret))
		start := func(name, other string, follows bool) *applyLoop {
			c := withProfile(f.SmallCluster(r.key(name), 1))
			c.SetGroupVersionKind(api.GroupVersion.WithKind("Cluster"))
			pair(c, other, follows)
			manifest, err := json.Marshal(c)
			must(t, err)
			git := startApplyLoop(t, e, r.key(name), string(manifest))
			explainReplica(t, e, git.key)
			ready(t, e, git.key)
			return git
		}
		east, west := start("east", "west", false), start("west", "east", true)
		db, w := startWriterOn(t, e, r.Namespace, appPassword(t, e, east.key), "east-rw", "west-rw")
		awaitReplicaReason(t, e, west.key, api.ReasonFollowing)
		east.between(func() {
			west.between(func() {
				for _, command := range []string{"demote east", "promote west"} {
					must(t, r.run(t, "kubectl cnmsql replica "+command+" --yes --wait"))
					g.Expect(r.output).To(ContainSubstring("spec.replica.enabled"))
				}
				expectTurns(t, w, "east-rw", "west-rw")
			})
		})
		expectTurns(t, w, "east-rw", "west-rw", "east-rw")
		expectNothingLost(t, db, w, "east-1", "west-1")
	})
}
