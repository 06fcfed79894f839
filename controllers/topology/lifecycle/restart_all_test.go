package lifecycle_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestARolloutStopsAllInstancesWithoutAFailover(t *testing.T) {
	// An invalid annotation must not keep the Cluster hibernated.
	for _, annotation := range []string{"off", "yes"} {
		w := Updating(2, api.UpdateByRecreate).Annotate(api.AnnotationHibernation, annotation)
		step := func(reason string, want ...string) {
			t.Helper()
			d := w.Decide()
			Want(t, d, HasCode("Hibernated"), HasPhase(api.PhaseUpgrading, reason))
			if d.Status.PrimaryTransition != nil {
				t.Errorf("transition %+v", d.Status.PrimaryTransition)
			}
			WantActions(t, d, want...)
			w.Apply(d)
		}
		step(api.ReasonRollingOut, "delete Pod c1-1")
		step(api.ReasonRollingOut)
		w.LosePod(1).ExpireLease()
		step(api.ReasonRollingOut, "delete Pod c1-2")
		step(api.ReasonRollingOut, `label Pod c1-2 "replica" false`, "delete Pod c1-3")
		w.LosePod(2).LosePod(3)
		step(api.ReasonRollingOut)
		w.Cluster.Status.Rollout.Step.Recreate = false
		step(api.ReasonWaking, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	}
}

func TestWhatARestartOfAllInstancesWaitsFor(t *testing.T) {
	for name, change := range map[string]func(*World){
		"a refused Pod":          func(w *World) { w.Inst(3).ReplacementRefused = "quota" },
		"a missing certificate":  func(w *World) { w.Inst(3).CertificateReady = false },
		"an invalid spec":        func(w *World) { w.SpecProblem = "wrong" },
		"a fence":                func(w *World) { w.Fence(3) },
		"a requested fence":      func(w *World) { w.Annotate(api.AnnotationFencing, "c1-3") },
		"an outdated order":      func(w *World) { w.Inst(1).Pod.Due, w.Inst(2).Pod.Due = "", "" },
		"an unreachable primary": func(w *World) { w.Unreachable(1) },
	} {
		for _, first := range []int{1, 2} {
			w := Updating(first, api.UpdateByRecreate)
			change(w)
			if d := w.Decide(); d.Code == "Hibernated" || HasAction(d, plan.DeletePod) || d.Status.PrimaryTransition != nil || d.Status.CatchUp != nil {
				t.Errorf("%s, with the step of c1-%d: rule %s, actions %q", name, first, d.Code, Actions(d))
			}
		}
	}
}

func TestAHaltedRolloutStopsAllInstancesAlthoughNoneRuns(t *testing.T) {
	w := Updating(1, api.UpdateByRecreate).FailsToStart(1).FailsToStart(2).FailsToStart(3).ExpireLease()
	w.Cluster.Status.Rollout.State = api.RolloutHalted
	if d := w.Decide(); d.Code != "Hibernated" || !slices.Contains(Actions(d), "delete Pod c1-1") || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %s, actions %q", d.Code, Actions(d))
	}
}
