package core

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (w *groupWorld) restart(instances ...string) *groupWorld {
	w.with(api.AnnotationRestart, api.FormatRestart(instances, "noon"))
	return w
}

func TestGroupScalesOneMemberAtATime(t *testing.T) {
	w := grouped(3)
	for _, step := range []struct {
		instances int32
		want      string
	}{
		{5, "join c1-4, join c1-5"},
		{1, "leave c1-5, leave c1-4, leave c1-3, leave c1-2"},
		{3, "join c1-6, join c1-7"},
	} {
		w.Cluster.Spec.Instances = step.instances
		w.runsThrough(t, step.want, api.PhaseReady)
		if admitted := w.Cluster.Status.GroupReplication.Admitted; len(admitted) != int(step.instances) {
			t.Errorf("with %d instances, %v are admitted", step.instances, admitted)
		}
	}
}

func TestScaleDownSurvivesTheViewChangeThatItCauses(t *testing.T) {
	w := grouped(3)
	w.Cluster.Spec.Instances = 2
	w.step()
	old := w.i(2).Report.Group()
	w.offline(3).view(1, 1, 2).i(2).Report.MySQL.Group = old
	if d := w.step(); d.Code != "NoAgreedView" || d.Status.LeavingInstance != "c1-3" || len(d.Status.InstanceNames) != 3 {
		t.Errorf("%s: %q is leaving of %v", d.Code, d.Status.LeavingInstance, d.Status.InstanceNames)
	}
	w.crash(1)
	if d := w.step(); d.Status.LeavingInstance != "" {
		t.Errorf("%s is leaving a group without a primary", d.Status.LeavingInstance)
	}
}

func TestScaleDownPrefersAnInstanceOutsideTheGroup(t *testing.T) {
	for fenced, want := range map[bool]string{false: "c1-2", true: "c1-5"} {
		w := grouped(5).offline(2).view(1, 1, 3, 4, 5)
		if w.Cluster.Spec.Instances = 4; fenced {
			w.fence(2)
		}
		if got := w.step().Status.LeavingInstance; got != want {
			t.Errorf("c1-2 is fenced: %t; %q leaves, want %s", fenced, got, want)
		}
	}
}

func TestGroupRestartsOneMemberAtATime(t *testing.T) {
	const secondaries = "leave c1-2, join c1-2, leave c1-3, join c1-3, "
	grouped(3).restart().runsThrough(t, secondaries+"switchover c1-2, leave c1-1, join c1-1", api.PhaseReady)

	// No switchover is possible from the last member of the old version.
	grouped(3).versions("8.0.40", "8.4.2", "8.4.2").restart("c1-1").runsThrough(t, "leave c1-1, join c1-1", api.PhaseReady)
	grouped(3).versions("8.0.40", "8.4.2", "8.0.40").restart("c1-1").runsThrough(t, "switchover c1-3, leave c1-1, join c1-1", api.PhaseReady)
}

func TestMemberLeavesItsGroupBeforeItsDataIsDiscarded(t *testing.T) {
	w := grouped(2)
	w.reinit("c1-2")
	d := w.step()
	does(t, d, `label Pod c1-2 "replica" false`, "delete Pod c1-2")
	if grace := d.Actions[1].Grace; grace != 0 {
		t.Errorf("it has only %s to leave", grace)
	}
	does(t, w.step())
	w.runsThrough(t, "leave c1-2, join c1-2", api.PhaseReady)
	if uid := w.i(2).Volumes[0].UID; uid == "claim-c1-2" {
		t.Error("the volume was kept")
	}
}

func TestMemberIsDisruptedOnlyIfTheGroupKeepsAMajority(t *testing.T) {
	fenced := func(w *groupWorld) *groupWorld { w.fence(3); return w.offline(3).view(1, 1, 2).after(time.Second) }
	recovering := func(w *groupWorld) *groupWorld { return w.seen(3, api.MemberRecovering, 1, 2, 3).after(time.Second) }
	waits := func(why string, given func(*groupWorld)) groupCase {
		return groupCase{given: given, code: "PrimaryHealthy", phase: api.PhaseDegraded, check: HasMessage(why)}
	}
	decideGroupCases(t, map[string]groupCase{
		"a restart without a majority":   waits("only 1 of 3 instances would be ONLINE", func(w *groupWorld) { fenced(w).restart("c1-2") }),
		"a re-clone without a majority":  waits("only 1 of 3 instances would be ONLINE", func(w *groupWorld) { fenced(w).reinit("c1-2") }),
		"a restart while one recovers":   waits("c1-3 is not back yet", func(w *groupWorld) { recovering(w).restart("c1-2") }),
		"a restart while one is leaving": waits("c1-3 is fenced, and has not left the group yet", func(w *groupWorld) { w.fence(3); w.after(0).restart("c1-2") }),
		"a scale-down while one recovers": waits("c1-3 is not removed yet: c1-2 is RECOVERING", func(w *groupWorld) {
			w.seen(2, api.MemberRecovering, 1, 2, 3).after(0).Cluster.Spec.Instances = 2
		}),
		"a scale-up while one recovers": waits("once all members of the group are ONLINE", func(w *groupWorld) {
			w.seen(2, api.MemberRecovering, 1, 2, 3).after(0).Cluster.Spec.Instances = 4
		}),
		"an instance outside the group restarts first": {
			given: func(w *groupWorld) { w.offline(3).view(1, 1, 2).after(0).restart() },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{"delete Pod c1-3"},
		},
		"restarting an instance outside the group needs no primary": {
			given: func(w *groupWorld) { w.offline(3).view(1, 1, 2).crash(1); w.after(0).restart("c1-3") },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{"delete Pod c1-3"},
		},
		"re-cloning an instance outside the group needs no majority": {
			given: func(w *groupWorld) { w.offline(2).offline(3).view(1, 1).after(0).reinit("c1-3") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{"delete Pod c1-3", "delete volume claim c1-3"},
		},
	})
}

func TestGroupHibernates(t *testing.T) {
	w := grouped(3)
	w.with(api.AnnotationHibernation, "on")
	w.runsThrough(t, "leave c1-1, leave c1-2, leave c1-3", api.PhaseHibernated)
	if st := w.Cluster.Status; st.CurrentPrimary != "c1-1" || st.CurrentPrimaryGeneration != 3 {
		t.Errorf("the primary is %s in generation %d", st.CurrentPrimary, st.CurrentPrimaryGeneration)
	}
	w.without(api.AnnotationHibernation)
	d := w.step()
	does(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	if d.Status.Phase != api.PhaseProvisioning || condition(d, api.ConditionReady).Reason != api.ReasonWaking || !strings.Contains(d.Status.PhaseReason, "the group restarts") {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
	if d = w.start(1).start(2).start(3).step(); d.Code != "GroupDown" || d.Status.Phase != api.PhaseProvisioning {
		t.Errorf("%s, %s: %s", d.Code, d.Status.Phase, d.Status.PhaseReason)
	}
}

func TestRolloutShowsAsUpgradingWhileItsMemberRejoins(t *testing.T) {
	w := grouped(3).offline(2).view(1, 1, 3)
	w.Cluster.Status.Rollout = &api.RolloutStatus{State: api.RolloutProgressing, Step: &api.RolloutStep{Instance: "c1-2"}}
	if d := w.step(); d.Status.Phase != api.PhaseUpgrading {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
}
