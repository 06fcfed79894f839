package core

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

func TestPrimarySwitchesOverFromACordonedNode(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		to     string
		check  Check
	}{
		{"a replica on another node", func(*world) {}, "c1-2", HasCode("PrimaryCordoned")},
		{"only one is on another node", func(w *world) { w.i(2).Pod.Cordoned = true }, "c1-3", nil},
		{"the preferred instance breaks a tie", func(w *world) { w.prefer("c1-3") }, "c1-3", nil},
		{"the primary is the preferred one", func(w *world) { w.prefer("c1-1") }, "c1-2", nil},
		{"all nodes are cordoned", func(w *world) { w.i(2).Pod.Cordoned, w.i(3).Pod.Cordoned = true, true }, "", HasMessage("no replica on another node can take over")},
		{"it is switched off", func(w *world) { w.Cluster.Spec.EnableSwitchoverOnDrain = new(false) }, "", nil},
		{"no replica is eligible", func(w *world) { w.lose(2).lose(3) }, "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sound()
			w.i(1).Pod.Cordoned = true
			tc.change(w)
			d := Decide(w.Snapshot)
			tr := d.Status.PrimaryTransition
			if (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Cause != api.CauseCordoned || tr.Kind != api.TransitionSwitchover) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestNoFailbackToACordonedNode(t *testing.T) {
	w := sound().prefer("c1-2")
	w.i(2).Pod.Cordoned = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr != nil {
		t.Errorf("transition %+v", tr)
	}
}

func TestAbortedSwitchoverFromACordonedNodeIsRetriedAfterAPause(t *testing.T) {
	w := sound()
	w.i(1).Pod.Cordoned, w.i(3).Pod.Cordoned = true, true
	w.then(Decide(w.Snapshot))
	w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "it cannot", w.Cluster.Status.PrimaryTransition.Attempt
	w.then(Decide(w.Snapshot))
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseReady {
		t.Errorf("transition %+v, phase %s", d.Status.PrimaryTransition, d.Status.Phase)
	}
	Want(t, d, HasMessage("aborted: it cannot"))
	w.Now = now.Add(primary.FirstFailbackPause)
	if Decide(w.Snapshot).Status.PrimaryTransition == nil {
		t.Error("it is never retried")
	}
}

func TestStoppingPrimaryKeepsTheRoleIfSoConfigured(t *testing.T) {
	w := sound()
	w.i(1).Pod.Terminating = true
	w.Cluster.Spec.EnableSwitchoverOnDrain = new(false)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr != nil {
		t.Errorf("transition %+v", tr)
	}
}

func TestStoppingPrimaryPrefersAReplicaOnAnUncordonedNode(t *testing.T) {
	w := sound().held(3, "1:1-99", "")
	w.i(1).Pod.Terminating, w.i(2).Pod.Cordoned = true, true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.lose(3)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

// A maintenance window stays visible while it is open, in case the user forgets it. It does not degrade the Cluster.
func TestNodeMaintenanceIsReported(t *testing.T) {
	w := sound()
	w.Cluster.Spec.NodeMaintenanceWindow = &api.NodeMaintenanceWindow{InProgress: true}
	reported := Decide(w.Snapshot).Status
	w.Cluster.Spec.NodeMaintenanceWindow.InProgress = false
	not := Decide(w.Snapshot).Status
	if reported.Phase != api.PhaseReady || !strings.Contains(reported.PhaseReason, "node maintenance is in progress") || not.PhaseReason != "" {
		t.Errorf("in the window: %s (%s); after it: %s", reported.Phase, reported.PhaseReason, not.PhaseReason)
	}
}
