package group_test

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestGroupScalesOneMemberAtATime(t *testing.T) {
	w := Group(3)
	for _, step := range []struct {
		instances int32
		want      string
	}{
		{5, "join c1-4, join c1-5"},
		{1, "leave c1-5, leave c1-4, leave c1-3, leave c1-2"},
		{3, "join c1-6, join c1-7"},
	} {
		w.Cluster.Spec.Instances = step.instances
		w.RunsThrough(t, step.want, api.PhaseReady)
		if admitted := w.Cluster.Status.GroupReplication.Admitted; len(admitted) != int(step.instances) {
			t.Errorf("with %d instances, %v are admitted", step.instances, admitted)
		}
	}
}

func TestScaleDownSurvivesTheViewChangeThatItCauses(t *testing.T) {
	w := Group(3)
	w.Cluster.Spec.Instances = 2
	w.Step()
	old := w.Inst(2).Report.Group()
	w.Offline(3).View(1, 1, 2).Inst(2).Report.MySQL.Group = old
	if d := w.Step(); d.Code != "NoAgreedView" || d.Status.LeavingInstance != "c1-3" || len(d.Status.InstanceNames) != 3 {
		t.Errorf("%s: %q is leaving of %v", d.Code, d.Status.LeavingInstance, d.Status.InstanceNames)
	}
	w.Crash(1)
	if d := w.Step(); d.Status.LeavingInstance != "" {
		t.Errorf("%s is leaving a group without a primary", d.Status.LeavingInstance)
	}
}

func TestScaleDownPrefersAnInstanceOutsideTheGroup(t *testing.T) {
	for fenced, want := range map[bool]string{false: "c1-2", true: "c1-5"} {
		w := Group(5).Offline(2).View(1, 1, 3, 4, 5)
		if w.Cluster.Spec.Instances = 4; fenced {
			w.Fence(2)
		}
		if got := w.Step().Status.LeavingInstance; got != want {
			t.Errorf("c1-2 is fenced: %t; %q leaves, want %s", fenced, got, want)
		}
	}
}

func TestGroupRestartsOneMemberAtATime(t *testing.T) {
	const secondaries = "leave c1-2, join c1-2, leave c1-3, join c1-3, "
	Group(3).Restart().RunsThrough(t, secondaries+"switchover c1-2, leave c1-1, join c1-1", api.PhaseReady)

	// No switchover is possible from the last member of the old version.
	Group(3).Versions("8.0.40", "8.4.2", "8.4.2").Restart("c1-1").RunsThrough(t, "leave c1-1, join c1-1", api.PhaseReady)
	Group(3).Versions("8.0.40", "8.4.2", "8.0.40").Restart("c1-1").RunsThrough(t, "switchover c1-3, leave c1-1, join c1-1", api.PhaseReady)
}

func TestMemberLeavesItsGroupBeforeItsDataIsDiscarded(t *testing.T) {
	w := Group(2)
	w.Reinit("c1-2")
	d := w.Step()
	WantActions(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2")
	if grace := d.Actions[1].Grace; grace != 0 {
		t.Errorf("it has only %s to leave", grace)
	}
	WantActions(t, w.Step())
	w.RunsThrough(t, "leave c1-2, join c1-2", api.PhaseReady)
	if uid := w.Inst(2).Volumes[0].UID; uid == "claim-c1-2" {
		t.Error("the volume was kept")
	}
}

func TestMemberIsDisruptedOnlyIfTheGroupKeepsAMajority(t *testing.T) {
	fenced := func(w *GroupWorld) *GroupWorld { w.Fence(3); return w.Offline(3).View(1, 1, 2).After(time.Second) }
	recovering := func(w *GroupWorld) *GroupWorld { return w.Seen(3, api.MemberRecovering, 1, 2, 3).After(time.Second) }
	waits := func(why string, given func(*GroupWorld)) groupCase {
		return groupCase{given: given, code: "PrimaryHealthy", phase: api.PhaseDegraded, check: HasMessage(why)}
	}
	decideGroupCases(t, map[string]groupCase{
		"a restart without a majority":   waits("only 1 of 3 instances would be ONLINE", func(w *GroupWorld) { fenced(w).Restart("c1-2") }),
		"a re-clone without a majority":  waits("only 1 of 3 instances would be ONLINE", func(w *GroupWorld) { fenced(w).Reinit("c1-2") }),
		"a restart while one recovers":   waits("c1-3 is not back yet", func(w *GroupWorld) { recovering(w).Restart("c1-2") }),
		"a restart while one is leaving": waits("c1-3 is fenced, and has not left the group yet", func(w *GroupWorld) { w.Fence(3); w.After(0).Restart("c1-2") }),
		"a scale-down while one recovers": waits("c1-3 is not removed yet: c1-2 is RECOVERING", func(w *GroupWorld) {
			w.Seen(2, api.MemberRecovering, 1, 2, 3).After(0).Cluster.Spec.Instances = 2
		}),
		"a scale-up while one recovers": waits("once all members of the group are ONLINE", func(w *GroupWorld) {
			w.Seen(2, api.MemberRecovering, 1, 2, 3).After(0).Cluster.Spec.Instances = 4
		}),
		"an instance outside the group restarts first": {
			given: func(w *GroupWorld) { w.Offline(3).View(1, 1, 2).After(0).Restart() },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{"delete Pod c1-3"},
		},
		"restarting an instance outside the group needs no primary": {
			given: func(w *GroupWorld) { w.Offline(3).View(1, 1, 2).Crash(1); w.After(0).Restart("c1-3") },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{"delete Pod c1-3"},
		},
		"re-cloning an instance outside the group needs no majority": {
			given: func(w *GroupWorld) { w.Offline(2).Offline(3).View(1, 1).After(0).Reinit("c1-3") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{"delete Pod c1-3", "delete volume claim c1-3"},
		},
	})
}

func TestGroupHibernates(t *testing.T) {
	w := Group(3)
	w.Annotate(api.AnnotationHibernation, "on")
	w.RunsThrough(t, "leave c1-1, leave c1-2, leave c1-3", api.PhaseHibernated)
	if st := w.Cluster.Status; st.CurrentPrimary != "c1-1" || st.CurrentPrimaryGeneration != 3 {
		t.Errorf("the primary is %s in generation %d", st.CurrentPrimary, st.CurrentPrimaryGeneration)
	}
	w.RemoveAnnotation(api.AnnotationHibernation)
	d := w.Step()
	WantActions(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	if d.Status.Phase != api.PhaseProvisioning || Condition(d, api.ConditionReady).Reason != api.ReasonWaking || !strings.Contains(d.Status.PhaseReason, "the group restarts") {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
	if d = w.Start(1).Start(2).Start(3).Step(); d.Code != "GroupDown" || d.Status.Phase != api.PhaseProvisioning {
		t.Errorf("%s, %s: %s", d.Code, d.Status.Phase, d.Status.PhaseReason)
	}
}

func TestRolloutShowsAsUpgradingWhileItsMemberRejoins(t *testing.T) {
	w := Group(3).Offline(2).View(1, 1, 3)
	w.Cluster.Status.Rollout = &api.RolloutStatus{State: api.RolloutProgressing, Step: &api.RolloutStep{Instance: "c1-2"}}
	if d := w.Step(); d.Status.Phase != api.PhaseUpgrading {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
}

func TestGroupWaitsForTheBufferPoolBeforeItRestartsItsPrimary(t *testing.T) {
	w := Group(3).Restart("c1-1")
	w.Inst(2).Report.BufferPoolLoad, w.Inst(3).Report.BufferPoolLoad = &protocol.BufferPoolLoad{}, &protocol.BufferPoolLoad{}
	WantRestart(t, w.Decide(), "", api.ReasonRestartWaits, "c1-2 or c1-3 has loaded its buffer pool")
}
