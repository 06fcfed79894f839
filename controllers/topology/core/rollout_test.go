package core

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// updating is a Cluster whose rollout recreates the Pod of one instance.
func updating(n int, method api.PrimaryUpdateMethod) *world {
	w := sound()
	i := w.i(n)
	i.Pod.Due, i.Pod.Behind = "the spec has changed", true
	w.Cluster.Status.Rollout = &api.RolloutStatus{
		State: api.RolloutProgressing, ObservedGeneration: w.Cluster.Generation, Message: "updating " + i.Name, Instances: []string{i.Name},
		Step: &api.RolloutStep{Instance: i.Name, PodUID: i.Pod.UID, Recreate: true, Method: method, StartedAt: metav1.NewTime(now)},
	}
	return w
}

func primaryBeingUpdated() *world { return updating(1, api.UpdateByRestart).lose(1).free() }

func TestDuePodIsRecreatedWithoutDegradingTheCluster(t *testing.T) {
	w := updating(2, "")
	d := Decide(w.Snapshot)
	does(t, d, "delete Pod c1-2")
	Want(t, d, HasEvent(api.EventRestarting, "c1-2", "the spec has changed"))
	if condition(d, api.ConditionReady).Status != metav1.ConditionTrue || condition(d, api.ConditionRestartFollowed).Type != "" {
		t.Errorf("conditions %+v", d.Status.Conditions)
	}
	d = Decide(w.then(d).Snapshot)
	if d.Status.Phase != api.PhaseUpgrading || condition(d, api.ConditionDegraded).Status != metav1.ConditionFalse ||
		condition(d, api.ConditionReady).Status != metav1.ConditionFalse || condition(d, api.ConditionUpToDate).Reason != api.ReasonRollingOut {
		t.Errorf("phase %s, conditions %+v", d.Status.Phase, d.Status.Conditions)
	}
	if w.i(3).Pod.Ready = false; Decide(w.Snapshot).Status.Phase != api.PhaseDegraded {
		t.Error("the fault of another instance is hidden")
	}
}

func TestDuePodWaitsForTheGuardsOfARestart(t *testing.T) {
	w := updating(2, "")
	w.i(3).Pod.Ready = false
	d := Decide(w.Snapshot)
	if hasAction(d, DeletePod) {
		t.Errorf("actions %q", actions(d))
	}
	Want(t, d, HasMessage("the restart of c1-2 is waiting: c1-3 is not back yet"))
}

// The primary does not switch over to a replica that needs the same restart.
func TestRolloutSwitchesOverOnlyToAnUpdatedReplica(t *testing.T) {
	w := updating(1, api.UpdateBySwitchover)
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	w.i(2).Pod.Behind = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.i(3).Pod.Behind = true
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasMessage("no replica can take over"))
}

func TestPrimaryThatIsRestartedInPlaceIsAwaitedUnlessItFails(t *testing.T) {
	does(t, Decide(updating(1, api.UpdateByRestart).Snapshot), "delete Pod c1-1")
	for name, tc := range map[string]struct {
		change func(*world)
		waits  bool
	}{
		"its Pod is stopping":        {func(w *world) { w.i(1).Pod.Terminating = true }, true},
		"its Pod is gone":            {func(w *world) { w.lose(1) }, true},
		"its server is starting":     {func(w *world) { w.crash(1).i(1).Pod.UID = "new" }, true},
		"it crashed in the old Pod":  {func(w *world) { w.crash(1) }, false},
		"its node is lost":           {func(w *world) { w.silence(1).i(1).Pod.Terminating, w.i(1).Unread = true, time.Minute }, false},
		"its server does not start":  {func(w *world) { w.crash(1).i(1).Pod.UID, w.i(1).Report.Server.FailedStarts = "new", 1 }, false},
		"it took too long":           {func(w *world) { w.lose(1).Now = now.Add(11 * time.Minute) }, false},
		"the user wants another one": {func(w *world) { w.lose(1).Cluster.Status.TargetPrimary = "c1-2" }, false},
		"it is back":                 {func(w *world) { w.i(1).Pod.UID, w.i(1).Pod.Due = "new", "" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := updating(1, api.UpdateByRestart)
			tc.change(w)
			if d := Decide(w.Snapshot); (d.Code == "PrimaryUpdating") != tc.waits || tc.waits && d.Status.PrimaryTransition != nil {
				t.Errorf("rule %s, transition %+v", d.Code, d.Status.PrimaryTransition)
			}
		})
	}
}

func TestFailingPodIsRecreatedEvenIfItIsThePrimarys(t *testing.T) {
	w := updating(1, api.UpdateByRestart).crash(1).free()
	w.i(1).Report.Server.FailedStarts = 1
	if all := actions(Decide(w.Snapshot)); !slices.Contains(all, "delete Pod c1-1") {
		t.Errorf("actions %s", all)
	}
}

func TestFailbackWaitsForTheEndOfARollout(t *testing.T) {
	w := updating(2, "")
	w.i(2).Pod.Due, w.Cluster.Spec.FailoverPolicy.PreferredPrimary = "", []string{"c1-3"}
	Want(t, Decide(w.Snapshot), HasMessage("waiting for the end of the rollout"))
	if w.Cluster.Status.Rollout = nil; Decide(w.Snapshot).Code != "Failback" {
		t.Error("no failback after the rollout")
	}
}

func TestStateOfARolloutShowsInThePhaseAndInUpToDate(t *testing.T) {
	for state, want := range map[api.RolloutState]string{
		api.RolloutChecking: "Ready RollingOut", api.RolloutBlocked: "Ready RolloutBlocked", api.RolloutPaused: "Ready RolloutPaused",
		api.RolloutProgressing: "Upgrading RollingOut", api.RolloutWaitingForUser: "WaitingForUser WaitingForUser",
		api.RolloutHalted: "Ready RolloutHalted", api.RolloutComplete: "Ready RollingOut", // the rollout has not seen the change yet
	} {
		w := updating(2, "")
		w.i(2).Pod.Due, w.Cluster.Status.Rollout.State = "", state
		d := Decide(w.Snapshot)
		upToDate := condition(d, api.ConditionUpToDate)
		if got := string(d.Status.Phase) + " " + upToDate.Reason; got != want || upToDate.Status != metav1.ConditionFalse || condition(d, api.ConditionReady).Status != metav1.ConditionTrue {
			t.Errorf("%s: %s, want %s; conditions %+v", state, got, want, d.Status.Conditions)
		}
	}
}
