package routing_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestNoTwoPodsEverHaveThePrimaryLabel(t *testing.T) {
	w := Healthy()
	w.Inst(1).Report = nil // always unreachable; it loses its label only because c1-2 is the primary
	w.StartTransition(api.TransitionFailover, "c1-2")
	w.Inst(1).Pod.Role, w.Inst(1).Pod.Routable = api.RolePrimary, true
	w.RecordPromotion().MakeWritable()
	d := w.Decide()
	WantActions(t, d, `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "record failover c1")
	for _, a := range d.First {
		if a.Generation != 4 || a.Seen != 0 {
			t.Errorf("%s is in generation %d, read in %d", a, a.Generation, a.Seen)
		}
	}
	if again := w.Apply(d).Decide(); len(again.First) > 0 {
		t.Errorf("once that is done: %q", Actions(again))
	}
}

// A request from an earlier generation can no longer label a Pod that has the current one.
func TestPodIsNotRelabeledInTheSameGeneration(t *testing.T) {
	w := Healthy()
	w.Inst(1).Report = nil
	w.StartTransition(api.TransitionFailover, "c1-2")
	w.RecordPromotion().MakeWritable()
	w.Inst(3).Pod.RoleGeneration = 4
	WantActions(t, w.Decide(), `label Pod c1-1 "" false`, `label Pod c1-2 "primary" true`, "record failover c1")
	w.Inst(3).Pod.RoleGeneration = -1 // of an earlier version
	WantActions(t, w.Decide(), `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`, "record failover c1")
}

func TestNoLabelIsAddedBeforeTheEndOfATransitionIsStored(t *testing.T) {
	for _, tc := range []struct {
		name          string
		world         func() *World
		first, second []string
	}{
		{"cancelled, and the source was last seen writable", func() *World {
			w := SwitchingOver()
			w.Cluster.Status.TargetPrimary = "c1-1"
			return w
		}, nil, []string{`label Pod c1-2 "replica" true`, `label Pod c1-3 "replica" true`, `label Pod c1-1 "primary" true`}},
		{"the target is promoted and writable", func() *World { return SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable() },
			[]string{`label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, `label Pod c1-2 "primary" true`}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world().Decide()
			WantActions(t, plan.Decision{Actions: d.First}, tc.first...)
			WantActions(t, plan.Decision{Actions: d.Actions}, tc.second...)
		})
	}
}
