package switchover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/switchover"
)

func TestPrimarySwitchesOverFromACordonedNode(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		to     string
		check  Check
	}{
		{"a replica on another node", func(*World) {}, "c1-2", HasCode("PrimaryCordoned")},
		{"its deletion is requested", func(w *World) { w.Inst(1).Pod.DeletionRequested = true }, "c1-2", HasMessage("the primary's Pod is about to be deleted")},
		{"only one is on another node", func(w *World) { w.Inst(2).Pod.Cordoned = true }, "c1-3", nil},
		{"the preferred instance breaks a tie", func(w *World) { w.Prefer("c1-3") }, "c1-3", nil},
		{"the primary is the preferred one", func(w *World) { w.Prefer("c1-1") }, "c1-2", nil},
		{"all nodes are cordoned", func(w *World) { w.Inst(2).Pod.Cordoned, w.Inst(3).Pod.Cordoned = true, true }, "", HasMessage("no replica on another node can take over")},
		{"it is switched off", func(w *World) { w.Cluster.Spec.EnableSwitchoverOnDrain = new(false) }, "", nil},
		{"no replica is eligible", func(w *World) { w.LosePod(2).LosePod(3) }, "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy()
			w.Inst(1).Pod.Cordoned = true
			tc.change(w)
			d := w.Decide()
			tr := d.Status.PrimaryTransition
			if (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Cause != api.CauseCordoned || tr.Kind != api.TransitionSwitchover) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestNoFailbackToACordonedNode(t *testing.T) {
	w := Healthy().Prefer("c1-2")
	w.Inst(2).Pod.Cordoned = true
	if tr := w.Decide().Status.PrimaryTransition; tr != nil {
		t.Errorf("transition %+v", tr)
	}
}

func TestAbortedSwitchoverFromACordonedNodeIsRetriedAfterAPause(t *testing.T) {
	w := Healthy()
	w.Inst(1).Pod.Cordoned, w.Inst(3).Pod.Cordoned = true, true
	w.Apply(w.Decide())
	w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "it cannot", w.Cluster.Status.PrimaryTransition.Attempt
	w.Apply(w.Decide())
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseReady {
		t.Errorf("transition %+v, phase %s", d.Status.PrimaryTransition, d.Status.Phase)
	}
	Want(t, d, HasMessage("aborted: it cannot"))
	w.Now = Now.Add(switchover.FirstFailbackPause)
	if w.Decide().Status.PrimaryTransition == nil {
		t.Error("it is never retried")
	}
}

func TestReplicasTakeTurnsAfterAnAbortedSwitchover(t *testing.T) {
	w := Healthy()
	w.Inst(1).Pod.Cordoned = true
	for _, pause := range []time.Duration{switchover.FirstFailbackPause, 2 * switchover.FirstFailbackPause} {
		for n := 2; n <= 3; n++ {
			w.Apply(w.Decide())
			tr, role := w.Cluster.Status.PrimaryTransition, &w.Inst(n).Report.Role
			if tr == nil || tr.To != w.Inst(n).Name {
				t.Fatalf("the transition is %+v, want one to %s: %s", tr, w.Inst(n).Name, w.Cluster.Status.PhaseReason)
			}
			role.PromotionRefused, role.PromotionRefusedAttempt = "it cannot", tr.Attempt
			w.Apply(w.Decide())
			role.PromotionRefused, role.PromotionRefusedAttempt = "", ""
		}
		w.Now = w.Now.Add(pause - time.Second)
		if tr := w.Decide().Status.PrimaryTransition; tr != nil {
			t.Fatalf("both replicas refused, and %+v starts before the pause of %s is over", tr, pause)
		}
		w.Now = w.Now.Add(time.Second)
	}
}

func TestStoppingPrimaryKeepsTheRoleIfSoConfigured(t *testing.T) {
	w := Healthy()
	w.Inst(1).Pod.Terminating = true
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	if tr := w.Decide().Status.PrimaryTransition; tr != nil {
		t.Errorf("transition %+v", tr)
	}
}

func TestStoppingPrimaryPrefersAReplicaOnAnUncordonedNode(t *testing.T) {
	w := Healthy().Holds(3, "1:1-99", "")
	w.Inst(1).Pod.Terminating, w.Inst(2).Pod.Cordoned = true, true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.LosePod(3)
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestDrainedPrimaryBreaksATieByPreference(t *testing.T) {
	w := Healthy().Prefer("c1-3")
	w.Inst(1).Pod.Terminating = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseStopping {
		t.Errorf("transition %+v", tr)
	}
	w.Holds(3, "1:1-99", "")
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestEvictedPrimaryHandsOverWithinItsSeries(t *testing.T) {
	w := Healthy().Runs("8.0.33", "8.4.2", "8.0.33")
	w.Inst(1).Pod.Terminating = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}
