package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepDeletedByHand(t *testing.T) {
	extended(featureOperations).parallel(t)
	sweep{
		name: "only-pvc", flavor: api.FlavorMySQL, instances: 1,
		final:    func(s *api.ClusterSpec) { s.Env = []corev1.EnvVar{{Name: "TEAM", Value: "shop"}} },
		mistakes: []mistake{{name: "delete the PVC and roll out", commit: deletePVCThenRollOut, runbook: "A PVC was deleted"}},
	}.run(t)
}

func TestSweepNamesThatDrift(t *testing.T) {
	extended(featureCluster).parallel(t)
	sweep{
		name: "never-promote", flavor: api.FlavorMariaDB, instances: 3,
		initial: func(s *api.ClusterSpec) {
			s.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{"demo-3"}}
			s.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
				Additional: []api.ManagedService{{Name: "reports", SelectorType: api.ServiceNeverPromote}},
			}}
		},
		mistakes: []mistake{{
			name:   "switch over",
			commit: func(t *testing.T, r *sweepRun) { r.types(t, "kubectl cnmsql promote demo demo-2 --wait") },
		}, {
			name: "scale down and up",
			commit: func(t *testing.T, r *sweepRun) {
				for _, replicas := range []string{"2", "3"} {
					r.types(t, "kubectl scale mysql demo --replicas="+replicas)
					r.settles(t)
				}
				t.Logf("demo-reports routes to %v", endpoints(t, r.e, r.key("demo-reports")))
				r.reports(t, "neverPromote", "demo-3", "demo-reports")
			},
			correct: func(t *testing.T, r *sweepRun) {
				r.types(t, `kubectl patch mysql demo --type=merge -p '{"spec":{"failoverPolicy":{"neverPromote":["demo-4"]}}}'`)
			},
		}},
	}.run(t)
}

func deletePVCThenRollOut(t *testing.T, r *sweepRun) {
	before := pod(t, r.e, r.cluster, "demo-1").UID
	kept := func() bool {
		p := pod(t, r.e, r.cluster, "demo-1")
		return p.UID == before && p.DeletionTimestamp == nil
	}
	r.types(t, "kubectl delete pvc demo-1 --wait=false")
	r.reports(t, "PVC demo-1", "Retain")
	r.types(t, `kubectl patch mysql demo --type=merge -p '{"spec":{"env":[{"name":"TEAM","value":"shop"}]}}'`)
	must(t, r.await(t, "the rollout to be blocked", reportedWithin, func(c *api.Cluster) bool {
		return !kept() || c.Status.Rollout != nil && c.Status.Rollout.State == api.RolloutBlocked
	}))
	g := NewWithT(t)
	g.Consistently(kept, "3s", "200ms").Should(BeTrue(), "the rollout deleted the Pod, and with it the only copy of the data")
	g.Expect(conditionMessage(status(t, r.e, r.cluster), api.ConditionVolumesReady)).To(ContainSubstring("PVC demo-1"))
	// The runbook retains the volume.
	volume := storageClaim(t, r.e, r.cluster, "demo-1").Spec.VolumeName
	r.kubectlAtEnd(t, "patch", "pv", volume, "-p", `{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`)
}
