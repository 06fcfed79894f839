package lifecycle_test

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestDuePodIsRecreatedWithoutDegradingTheCluster(t *testing.T) {
	w := Updating(2, "")
	d := w.Decide()
	WantActions(t, d, "delete Pod c1-2")
	Want(t, d, HasEvent(api.EventRestarting, "c1-2", "the spec has changed"))
	if Condition(d, api.ConditionReady).Status != metav1.ConditionTrue || Condition(d, api.ConditionRestartFollowed).Type != "" {
		t.Errorf("conditions %+v", d.Status.Conditions)
	}
	d = w.Apply(d).Decide()
	if d.Status.Phase != api.PhaseUpgrading || Condition(d, api.ConditionDegraded).Status != metav1.ConditionFalse ||
		Condition(d, api.ConditionReady).Status != metav1.ConditionFalse || Condition(d, api.ConditionUpToDate).Reason != api.ReasonRollingOut {
		t.Errorf("phase %s, conditions %+v", d.Status.Phase, d.Status.Conditions)
	}
	if w.Inst(3).Pod.Ready = false; w.Decide().Status.Phase != api.PhaseDegraded {
		t.Error("the fault of another instance is hidden")
	}
}

func TestDuePodWaitsForTheGuardsOfARestart(t *testing.T) {
	w := Updating(2, "")
	w.Inst(3).Pod.Ready = false
	d := w.Decide()
	if HasAction(d, plan.DeletePod) {
		t.Errorf("actions %q", Actions(d))
	}
	Want(t, d, HasMessage("the restart of c1-2 is waiting: c1-3 is not back yet"))
}

// The primary does not switch over to a replica that needs the same restart.
func TestRolloutSwitchesOverOnlyToAnUpdatedReplica(t *testing.T) {
	w := Updating(1, api.UpdateBySwitchover)
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	w.Inst(2).Pod.Behind = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.Inst(3).Pod.Behind = true
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasMessage("no replica can take over"))
}

func TestFailingPodIsRecreatedEvenIfItIsThePrimarys(t *testing.T) {
	w := Updating(1, api.UpdateByRestart).Crash(1).ExpireLease()
	w.Inst(1).Report.Server.FailedStarts = 1
	if all := Actions(w.Decide()); !slices.Contains(all, "delete Pod c1-1") {
		t.Errorf("actions %s", all)
	}
}
