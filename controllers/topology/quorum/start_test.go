package quorum_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// starting is a new Cluster whose first instance is being initialized.
func starting(t *testing.T) *world {
	t.Helper()
	w := empty(t)
	w.step()
	return w.add(1).provisioning(1, protocol.StepInitialising)
}

func TestFirstStart(t *testing.T) {
	w := starting(t)
	w.step()
	equal(t, "target", w.pending().To, "c1-1")
	equal(t, "group", w.group(), &api.GroupReplicationStatus{GroupName: groupName, Admitted: names(1)})
	w.wantPhase(api.PhaseProvisioning, api.ReasonProvisioning, "c1-1")

	d := w.view("1:1", 1, 1).step()
	equal(t, "primary", []any{w.status().CurrentPrimary, w.status().CurrentPrimaryGeneration, w.group().Bootstrapped}, []any{"c1-1", int64(1), true})
	equal(t, "cause", d.Promoted.Cause, api.CauseBootstrap)
	w.i(1).Report.Role.Generation = 1
	w.step()
	equal(t, "instances", w.status().InstanceNames, names(1, 2))
}

func TestFailedFirstStartIsRetriedOnTheSameInstance(t *testing.T) {
	w := starting(t)
	first := w.pending().Attempt
	w.offline(1).answerWith(1, protocol.BootstrapSpent).after(quorum.RetryPause).step()
	if next := w.pending(); next.Attempt == first || next.To != "c1-1" {
		t.Errorf("transition %+v", next)
	}
}

func TestInvalidSpecRecordsNoGroupName(t *testing.T) {
	w := empty(t)
	w.SpecProblem = "groupName is no UUID"
	w.step()
	w.wantPhase(api.PhaseBlocked, api.ReasonInvalid)
	equal(t, "group", w.group(), &api.GroupReplicationStatus{})
}

func TestRecoveryFromABackupThatCannotProceedIsBlocked(t *testing.T) {
	w := starting(t)
	meta.SetStatusCondition(&w.status().Conditions, metav1.Condition{Type: api.ConditionRecovered, Status: metav1.ConditionFalse, Reason: "NoSuchBackup", Message: "b1"})
	w.step()
	w.wantPhase(api.PhaseBlocked, "NoSuchBackup", "recovery cannot proceed: b1")
}

func TestLostStatusIsRestoredFromARunningGroup(t *testing.T) {
	w := healthy(t).disconnect(1).view("1:4", 2, 2, 3)
	w.Cluster.Status = api.ClusterStatus{}
	d := w.step()
	equal(t, "primary", w.status().CurrentPrimary, "c1-2")
	equal(t, "cause", d.Promoted.Cause, api.CauseStatusLost)
	equal(t, "instances", w.status().InstanceNames, names(1, 2, 3))
	equal(t, "admitted", w.group().Admitted, names(1, 2, 3))
}

func TestLostStatusAwaitsEveryVolume(t *testing.T) {
	w := healthy(t).offline(1, 2).removePod(3)
	w.Cluster.Status = api.ClusterStatus{}
	equal(t, "Pod created", acts(w.step(), plan.CreatePod, 3), true)
	equal(t, "bootstrapped", w.group().Bootstrapped, true)
	w.answer(1, 2).step()
	equal(t, "awaited", w.group().Restart.Awaited, names(3))
	w.add(3).holds(3, "g:1-101").answer(3).step()
	w.view("2:1", 3, 3).step()
	equal(t, "primary", w.status().CurrentPrimary, "c1-3")
}

func TestLostAdmittedListIsRebuilt(t *testing.T) {
	w := healthy(t).disconnect(1, 2).offline(3)
	w.status().GroupReplication = nil
	w.step()
	w.answer(3).step()
	equal(t, "awaited", w.group().Restart.Awaited, names(1, 2))
}

func TestNoEmptyPrimaryIsCreated(t *testing.T) {
	for title, change := range map[string]func(*world){
		"the volumes are another Cluster's": func(w *world) { w.add(1).removePod(1).i(1).Volumes[0].Ours = false },
		"the volumes cannot be adopted":     func(w *world) { w.Adoption = &snapshot.Adoption{Problem: "they are mixed"} },
		"a group was bootstrapped":          func(w *world) { w.status().GroupReplication = &api.GroupReplicationStatus{Bootstrapped: true} },
		"there was a generation":            func(w *world) { w.status().CurrentPrimaryGeneration = 2 },
		"the annotations record a failover": func(w *world) { w.annotate(api.AnnotationLastFailoverTarget, "c1-2") },
	} {
		t.Run(title, func(t *testing.T) {
			w := empty(t)
			change(w)
			w.step()
			w.wantPhase(api.PhaseBlocked, api.ReasonBootstrapRefused)
			equal(t, "transition", w.status().PrimaryTransition, nil)
		})
	}
}

func TestAdoptionAwaitsTheRecordedPrimaryEvenWithoutItsVolume(t *testing.T) {
	w := empty(t).add(2).add(3)
	w.i(2).Volumes[0].Ours, w.i(3).Volumes[0].Ours = false, false
	w.Adoption = &snapshot.Adoption{From: "earlier", Instances: names(2, 3), Latest: 3, Primary: "c1-1"}
	w.step()
	equal(t, "adopted from", w.status().AdoptedFrom, "earlier")

	w.Adoption = nil
	w.step()
	equal(t, "transition before the PVCs are marked", w.status().PrimaryTransition, nil)

	w.i(2).Volumes[0].Ours, w.i(3).Volumes[0].Ours = true, true
	w.step()
	w.answer(2, 3).step()
	w.wantPhase(api.PhaseBlocked, api.ReasonQuorumLost, "c1-1 (its data is gone)", "group recover")

	w.recoverWithout(1).step()
	w.view("7:1", 2, 2).step()
	equal(t, "primary", w.status().CurrentPrimary, "c1-2")
	equal(t, "admitted", w.group().Admitted, names(2, 3))
	equal(t, "excluded", w.excluded(), nil)
}
