package decide_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// deleteClaims schedules every Pod, and deletes each instance's PVC with this suffix.
func deleteClaims(w *World, suffix string) *World {
	for n := range w.Instances {
		i := &w.Instances[n]
		i.Pod.Node, i.Volumes = "node-"+i.Name, nil
		for _, s := range []string{"", "-binlog"} {
			i.Volumes = append(i.Volumes, snapshot.Volume{Name: i.Name + s, UID: "claim-" + i.Name + s, Ours: true, Terminating: s == suffix})
		}
	}
	return w
}

func bothModes() map[string]func() *World {
	return map[string]func() *World{"async": Healthy, "group": func() *World { return Group(3).World }}
}

func TestAPodThatKeepsADeletedPVCIsNotDeleted(t *testing.T) {
	for mode, healthy := range bothModes() {
		for name, cause := range map[string]func(*World){
			"a restart":                 func(w *World) { w.Annotate(api.AnnotationRestart, "noon") },
			"a rollout or an expansion": func(w *World) { w.Inst(2).Pod.Due = "the spec has changed" },
			"a hibernation":             func(w *World) { w.Annotate(api.AnnotationHibernation, "on") },
			"a hibernation under way":   func(w *World) { w.Annotate(api.AnnotationHibernation, "on").Settle() },
			"an evicted Pod":            func(w *World) { w.Unreachable(3).Inst(3).Pod.Ended = "Failed (Evicted)" },
			"a stuck Pod":               func(w *World) { w.Inst(3).Pod.Stuck, w.Inst(3).Pod.Outdated = true, true },
			"a removed instance": func(w *World) {
				w.Cluster.Spec.Instances, w.Cluster.Status.InstanceNames = 2, []string{"c1-1", "c1-2"}
			},
		} {
			t.Run(mode+"/"+name, func(t *testing.T) {
				w := healthy()
				if cause(w); !HasAction(deleteClaims(w, "none").Decide(), plan.DeletePod) {
					t.Fatal("no Pod is deleted even with intact PVCs")
				}
				for _, suffix := range []string{"", "-binlog"} {
					d := deleteClaims(w, suffix).Decide()
					if HasAction(d, plan.DeletePod) {
						t.Errorf("actions %q", Actions(d))
					}
					Want(t, d, HasMessage("PVC c1-1"+suffix, "c1-3"+suffix, "Retain"))
				}
			})
		}
	}
}

func TestRequestsWaitForADeletedPVC(t *testing.T) {
	for mode, healthy := range bothModes() {
		for kind, tc := range map[string]struct{ annotation, reason string }{
			api.ConditionRestartFollowed: {api.AnnotationRestart, api.ReasonRestartWaits},
			api.ConditionHibernated:      {api.AnnotationHibernation, api.ReasonHibernationWaits},
		} {
			c := Condition(deleteClaims(healthy(), "").Annotate(tc.annotation, "on").Decide(), kind)
			if c.Reason != tc.reason || Mentions(c.Message, "PVC") != nil {
				t.Errorf("%s: %+v", mode, c)
			}
		}
		// The replicas hold the only copies that will last.
		w := deleteClaims(healthy(), "none")
		w.Cluster.Spec.Instances, w.Inst(1).Volumes[0].Terminating = 1, true
		if s := w.Decide().Status; len(s.InstanceNames) != 3 || s.LeavingInstance != "" {
			t.Errorf("%s: instances %v, leaving %q", mode, s.InstanceNames, s.LeavingInstance)
		}
	}
}

func TestDeletedPVCsAllowAReclone(t *testing.T) {
	for mode, healthy := range bothModes() {
		if d := deleteClaims(healthy(), "").Reinit("c1-2").Decide(); !slices.Contains(Actions(d), "delete Pod c1-2") {
			t.Errorf("%s: %q: %s", mode, Actions(d), d.Status.PhaseReason)
		}
	}
}

func TestDeletedPVCsAllowAFailover(t *testing.T) {
	w := deleteClaims(Healthy(), "").Unreachable(1).ExpireLease()
	w.Inst(1).Pod.Ready = false
	d := w.Decide()
	WantTarget(t, d, "c1-2")
	WantActions(t, d, `label Pod c1-1 "" false`)
}

func TestAHungLeaseHolderWithADeletedPVCMustBeFenced(t *testing.T) {
	w := deleteClaims(Healthy(), "")
	w.Inst(1).Report.MySQL = nil
	FailingFor(w, api.PrimaryLeaseTTL)
	d := w.Decide()
	WantActions(t, d, `label Pod c1-1 "" false`)
	Want(t, d, HasMessage("kubectl cnmsql fence on c1 c1-1"), HasNoEvent(api.EventInstanceReplaced))
	WantTarget(t, w.Fence(1).StopFenced(1).ExpireLease().Decide(), "c1-2")
}

// The runbook relies on this while the user binds the volume to a new PVC.
func TestTheOnlyInstanceWaitsForItsPVC(t *testing.T) {
	w := deleteClaims(FailedOnlyInstance(), "").LosePod(1)
	WantActions(t, w.Decide())
	w.Inst(1).Volumes, w.Inst(1).MissingVolumes = nil, []string{"c1-1"}
	WantActions(t, w.Decide())
	w.Settle()
	w.OwnPVCs().Inst(1).MissingVolumes = nil
	WantActions(t, w.Decide(), "create Pod c1-1")
}
