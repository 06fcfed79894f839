package sweeps

import (
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	deletedPVCRunbook    = "A PVC was deleted"
	deletedSecretRunbook = "A Secret was deleted"
	createTeamConfigMap  = "kubectl create configmap team --from-literal=OWNER=shop"
)

func TestSweepDeletedWithOneInstance(t *testing.T) {
	extended(featureOperations).Parallel(t)
	sweep{
		name: "only-pvc", flavor: api.FlavorMySQL, instances: 1, initial: withoutGracePeriod, final: withTeam,
		prepare: func(t *testing.T, r *sweepRun, s *api.ClusterSpec) {
			r.types(t, createTeamConfigMap)
			s.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "team"}}}}
			s.VolumeRetention = api.VolumesRetain
		},
		mistakes: []mistake{{
			name: "delete the PVC and roll out", commit: deletePVCThenRollOut, runbook: deletedPVCRunbook,
			correct: func(t *testing.T, r *sweepRun) {
				r.types(t, deletionRemedy(t, deletedPVCRunbook, "A single instance")...)
			},
		}, {
			name: "delete a ConfigMap and restart",
			commit: func(t *testing.T, r *sweepRun) {
				r.keepsAllPods(t, func() {
					r.types(t, "kubectl delete configmap team", "kubectl cnmsql restart demo --yes")
					r.reports(t, "ConfigMap team")
				})
			},
			correct: func(t *testing.T, r *sweepRun) {
				r.types(t, createTeamConfigMap)
				r.awaitsReasonOf(t, api.ConditionRestartFollowed, api.ReasonRestarted)
			},
		},
			{name: "delete all Secrets", commit: deleteAllSecrets, runbook: deletedSecretRunbook, correct: recreatePasswordSecrets},
			{name: "delete a backup's Job", commit: deleteJobOfBackup},
			deleteAndReapplyCluster("orphan"),
			deleteAndReapplyCluster("foreground"),
		},
	}.run(t)
}

// deletionRemedy returns the commands of a runbook entry, or of one of its sections.
func deletionRemedy(t *testing.T, headings ...string) []string {
	t.Helper()
	text := troubleshootingEntries(t)[headings[0]]
	for _, heading := range headings[1:] {
		_, text, _ = strings.Cut(text, "# "+heading+"\n")
	}
	text, _, _ = strings.Cut(text, "\n##")
	commands := codeBlocks(text)
	NewWithT(t).Expect(commands).NotTo(BeEmpty(), "commands under %q", headings)
	return commands
}

func (r *sweepRun) awaitsReasonOf(t *testing.T, condition, reason string) {
	t.Helper()
	must(t, r.await(t, condition+" to be "+reason, sweepWithin, func(c *api.Cluster) bool {
		found := meta.FindStatusCondition(c.Status.Conditions, condition)
		return found != nil && found.Reason == reason
	}))
}

// keepsAllPods checks that no Pod is deleted during do, or shortly after.
func (r *sweepRun) keepsAllPods(t *testing.T, do func()) {
	t.Helper()
	running := func() (uids []string, err error) {
		pods, err := r.e.Pods(t.Context(), r.cluster)
		for _, p := range pods {
			if p.DeletionTimestamp == nil {
				uids = append(uids, string(p.UID))
			}
		}
		return uids, err
	}
	before, err := running()
	must(t, err)
	do()
	NewWithT(t).Consistently(running, "3s", "500ms").Should(ContainElements(before), "the operator deleted a Pod")
}

var deleteAllPVCs = mistake{
	name: "delete all PVCs, restart and hibernate", runbook: deletedPVCRunbook,
	commit: func(t *testing.T, r *sweepRun) {
		r.keepsAllPods(t, func() {
			r.types(t, "kubectl delete --wait=false pvc"+ofDemo)
			r.reports(t, "PVC demo-1, demo-2, demo-3")
			r.types(t, "kubectl annotate mysql demo "+api.AnnotationRestart+"=now "+api.AnnotationHibernation+"=on")
			r.awaitsReasonOf(t, api.ConditionRestartFollowed, api.ReasonRestartWaits)
			r.awaitsReasonOf(t, api.ConditionHibernated, api.ReasonHibernationWaits)
		})
		r.types(t, "kubectl annotate mysql demo "+api.AnnotationHibernation+"-")
	},
	correct: func(t *testing.T, r *sweepRun) { r.types(t, deletionRemedy(t, deletedPVCRunbook, "With replicas")...) },
}

func deletePVCThenRollOut(t *testing.T, r *sweepRun) {
	r.keepsAllPods(t, func() {
		r.types(t, "kubectl delete pvc demo-1 --wait=false")
		r.reports(t, "PVC demo-1", "Retain")
		r.types(t, rollOutTeam)
		must(t, r.await(t, "the rollout to be blocked", reportedWithin, func(c *api.Cluster) bool {
			return c.Status.Rollout != nil && c.Status.Rollout.State == api.RolloutBlocked
		}))
	})
	NewWithT(t).Expect(conditionMessage(status(t, r.e, r.cluster), api.ConditionVolumesReady)).To(ContainSubstring("PVC demo-1"))
	r.typesAndReads(t, `kubectl get pdb -o jsonpath='{.items[0].spec.minAvailable} stays, {.items[0].status.disruptionsAllowed} may go'`, "1 stays, 0 may go")
	// The runbook retains the volume.
	volume := storageClaim(t, r.e, r.cluster, "demo-1").Spec.VolumeName
	r.KubectlAtEnd(t, "patch", "pv", volume, "-p", `{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`)
}

func deleteAllSecrets(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl get secret demo-app -o jsonpath='{.data.password}' | base64 -d > app-password", "kubectl delete --wait=false secret"+ofDemo)
	r.awaitsReasonOf(t, api.ConditionCredentialsReady, api.ReasonSecretMissing)
}

// recreatePasswordSecrets gives the application its former password, and root a new one.
func recreatePasswordSecrets(t *testing.T, r *sweepRun) {
	commands := deletionRemedy(t, deletedSecretRunbook)
	n := slices.IndexFunc(commands, func(c string) bool { return strings.HasPrefix(c, "mysql> ") })
	commands[n-1] += ` <<< "` + strings.NewReplacer("mysql> ", "", "…", "$ROOT_PASSWORD").Replace(commands[n]) + `"`
	const passwords = "APP_PASSWORD=$(cat app-password) ROOT_PASSWORD=another"
	r.types(t, slices.Concat([]string{passwords}, commands[:n-1])...)
	advised(t, "A Secret was deleted", "Repeat it then")
	NewWithT(t).Eventually(func() error { return r.run(t, passwords+"\n"+commands[n-1]) }, "3m", "3s").Should(Succeed())
	r.types(t, "kubectl wait mysql demo --timeout=3m --for=condition=CredentialsReady", "kubectl wait mysql demo --timeout=3m --for=condition=CertificatesReady",
		"kubectl cnmsql restart demo --yes --wait", "kubectl cnmsql mysql demo -- -e 'SELECT 1'")
}

func deleteJobOfBackup(t *testing.T, r *sweepRun) {
	b := &api.Backup{}
	b.Namespace, b.Name, b.Spec.Cluster.Name = r.cluster.Namespace, "interrupted", r.cluster.Name
	must(t, r.e.Client.Create(t.Context(), b))
	read := func() (api.BackupStatus, error) {
		err := r.e.Client.Get(t.Context(), r.key(b.Name), b)
		return b.Status, err
	}
	g := NewWithT(t)
	g.Eventually(read, sweepWithin, "100ms").Should(HaveField("JobName", Not(BeEmpty())))
	r.types(t, "kubectl wait --for=create job/"+b.Status.JobName, "kubectl delete --wait=false job "+b.Status.JobName)
	g.Eventually(read, sweepWithin, "1s").Should(HaveField("Phase", BeElementOf(api.BackupFailed, api.BackupCompleted)))
}

// deleteAndReapplyCluster leaves the deletion pending first.
func deleteAndReapplyCluster(cascade string) mistake {
	return mistake{
		name: "delete the Cluster with --cascade=" + cascade,
		commit: func(t *testing.T, r *sweepRun) {
			r.awaitFirstBackup(t)
			r.types(t, "echo mysql/demo"+holdDeletion, "kubectl delete mysql demo --wait=false --cascade="+cascade)
			r.reports(t, "example.com/hold")
			must(t, r.await(t, "the garbage collector", sweepWithin, func(c *api.Cluster) bool { return len(c.Finalizers) == 1 }))
		},
		correct: func(t *testing.T, r *sweepRun) {
			again := &api.Cluster{Spec: status(t, r.e, r.cluster).Spec}
			again.Namespace, again.Name = r.cluster.Namespace, r.cluster.Name
			r.types(t, "echo mysql/demo"+releaseDeletion, "kubectl wait --for=delete mysql/demo")
			must(t, r.e.Client.Create(t.Context(), again))
		},
	}
}
