package sweeps

import (
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

// A backup's target names a role, not an instance. The judge's backup shows that it still finds one.
func TestSweepNamesThatDrift(t *testing.T) {
	extended(featureCluster).Parallel(t)
	sweep{
		name: "never-promote", flavor: api.FlavorMariaDB, instances: 3,
		initial: func(s *api.ClusterSpec) {
			s.FailoverPolicy = &api.FailoverPolicy{NeverPromote: []string{"demo-3"}}
			s.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
				Additional: []api.ManagedService{{Name: "reports", SelectorType: api.ServiceNeverPromote}},
			}}
		},
		mistakes: []mistake{
			{name: "re-clone the listed instances", commit: recloneListedInstances},
			{name: "scale down and up", commit: scalePastListedInstance, correct: setNamesInPolicy(`{"neverPromote":["demo-4"]}`)},
			{name: "name a removed instance", commit: nameRemovedInstance, correct: func(t *testing.T, r *sweepRun) {
				setNamesInPolicy(`{"preferredPrimary":["demo-1"]}`)(t, r)
				r.types(t, "kubectl cnmsql fence off demo demo-3")
				r.awaitsReasonOf(t, api.ConditionFencingReady, api.ReasonNoneFenced)
				r.failsBackTo(t, "demo-1")
			}},
		},
	}.run(t)
}

func setNamesInPolicy(policy string) func(*testing.T, *sweepRun) {
	return func(t *testing.T, r *sweepRun) {
		r.types(t, `kubectl patch mysql demo --type=merge -p '{"spec":{"failoverPolicy":`+policy+`}}'`)
	}
}

func (r *sweepRun) failsBackTo(t *testing.T, name string) {
	t.Helper()
	must(t, r.await(t, name+" to be the primary", sweepWithin, func(c *api.Cluster) bool { return c.Status.CurrentPrimary == name }))
}

func recloneListedInstances(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql reinit demo 3 --yes --wait", "kubectl cnmsql reinit demo 2 --yes")
	setNamesInPolicy(`{"preferredPrimary":["demo-2"]}`)(t, r)
	r.failsBackTo(t, "demo-2")
}

func scalePastListedInstance(t *testing.T, r *sweepRun) {
	r.types(t, "kubectl cnmsql restart demo --yes demo-3 --wait", "kubectl cnmsql fence on demo demo-3 --yes --wait", "kubectl scale mysql demo --replicas=2")
	r.reports(t, "fence off demo demo-3")
	r.types(t, "kubectl cnmsql fence off demo demo-3")
	r.settles(t)
	r.types(t, "kubectl scale mysql demo --replicas=3")
	r.settles(t)
	r.reports(t, "neverPromote", "demo-3", "demo-reports")
	NewWithT(t).Expect(status(t, r.e, r.cluster).Status.Conditions).To(ContainElement(And(
		HaveField("Type", api.ConditionRestartFollowed), HaveField("Reason", api.ReasonRestarted))), "the finished restart needs no correction")
}

func nameRemovedInstance(t *testing.T, r *sweepRun) {
	r.keepsAllPods(t, func() {
		setNamesInPolicy(`{"preferredPrimary":["demo-3"]}`)(t, r)
		r.types(t, "kubectl annotate --overwrite mysql demo "+api.AnnotationFencing+"=demo-3 "+api.AnnotationReinit+"=demo-3")
		r.reports(t, "preferredPrimary", "demo-3")
		r.awaitsReasonOf(t, api.ConditionFencingReady, api.ReasonUnknownInstance)
		r.awaitsReasonOf(t, api.ConditionReinitFollowed, api.ReasonReinitRefused)
	})
	NewWithT(t).Expect(storageClaim(t, r.e, r.cluster, "demo-3").DeletionTimestamp).To(BeNil(), "a scale-down keeps the PVC")
}
