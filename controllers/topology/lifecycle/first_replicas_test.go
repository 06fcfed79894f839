package lifecycle_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// firstReport is a new Cluster of three whose first instance has just reported.
func firstReport() *World {
	w := Initializing()
	w.Cluster.Spec.Instances = 3
	return w
}

func TestReplicasAreCreatedWhileTheFirstInstanceInitializes(t *testing.T) {
	w := firstReport()
	d := w.Decide()
	WantActions(t, d, "create volumes c1-2", "create volumes c1-3")
	d = w.Apply(d).Decide()
	WantActions(t, d, "create Pod c1-2", "create Pod c1-3")
	WantTarget(t, d, "c1-1")
	Want(t, d, HasPhase(api.PhaseProvisioning, api.ReasonProvisioning))
}

func TestReplicasWaitForThePrimary(t *testing.T) {
	for name, change := range map[string]func(*World){
		"no report":        func(w *World) { w.Inst(1).Report = nil },
		"a failed attempt": func(w *World) { w.Inst(1).Report.Provision.Attempts = 1 },
		"an unread volume": func(w *World) { w.Inst(1).Report.Provision.Step = protocol.StepLocking },
		"an invalid spec":  func(w *World) { w.SpecProblem = "spec.imageName: bad" },
		"a missing Secret": func(w *World) { w.NotReadyYet = "credentials" },
		"a source":         func(w *World) { w.Cluster.Spec.Replica = Standby().Cluster.Spec.Replica },
		"a group":          func(w *World) { w.Cluster.Spec.Replication = Group(3).Cluster.Spec.Replication },
	} {
		w := firstReport()
		change(w)
		if got := w.Decide().Status.InstanceNames; len(got) != 1 {
			t.Errorf("%s: instances %v", name, got)
		}
	}
}

func TestACorrectedSpecReachesAReplicaThatAwaitsTheFirstPrimary(t *testing.T) {
	for _, tc := range []struct {
		w        *World
		replaced bool
	}{{firstReport(), true}, {Pair(), false}} {
		w := tc.w
		if w.Settle(); w.Inst(2) == nil {
			w.Add(2)
		}
		w.Inst(2).Report = &protocol.Report{Instance: "c1-2", Provision: &protocol.Provision{Step: protocol.StepWaiting}}
		w.Inst(2).Pod.Outdated = true
		if d := w.Decide(); HasAction(d, plan.DeletePod) != tc.replaced {
			t.Errorf("with primary %q: %v", d.Status.CurrentPrimary, Actions(d))
		}
	}
}

func TestFirstInstancesMayBecomeReadyInAnyOrder(t *testing.T) {
	for _, late := range []int{1, 2, 3} {
		w := Healthy()
		w.Cluster.Status.EstablishedAt, w.Cluster.Status.Phase = nil, api.PhaseProvisioning
		w.Inst(late).Pod.Ready = false
		Want(t, w.Decide(), HasPhase(api.PhaseProvisioning, api.ReasonProvisioning))
	}
}
