package routing_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestTheLabelsMoveAfterThePin(t *testing.T) {
	promoted := func(w *World) { w.RecordPromotion().MakeWritable() }
	pinned := func(ago time.Duration) func(*World) {
		return func(w *World) { promoted(w); w.Pin = &snapshot.Pin{Generation: 4, At: Now.Add(-ago)} }
	}
	for name, tc := range map[string]struct {
		change       func(*World)
		pins, labels bool
	}{
		"the handoff":                 {change: func(*World) {}},
		"a slow handoff":              {change: func(w *World) { w.Now = Now.Add(3 * time.Second) }, labels: true},
		"the old Pod is not Ready":    {change: func(w *World) { w.Inst(1).Pod.Ready = false }, labels: true},
		"a replica is fenced":         {change: func(w *World) { w.Cluster.Status.FencedInstances = []string{"c1-3"} }, labels: true},
		"there is no rw Service":      {change: func(w *World) { w.Pin = nil }, labels: true},
		"the target is writable":      {change: promoted, pins: true},
		"the target is not Ready":     {change: func(w *World) { promoted(w); w.Inst(2).Pod.Ready = false }, labels: true},
		"the old primary is pinned":   {change: func(w *World) { promoted(w); w.Inst(2).Pod.Ready, w.Pin.Instance = false, "c1-1" }, pins: true},
		"the pin is on its way":       {change: pinned(time.Millisecond)},
		"the pin has had time enough": {change: pinned(time.Second), labels: true},
	} {
		w := Healthy()
		w.StartTransition(api.TransitionSwitchover, "c1-2")
		w.StepDown("1:1-100")
		w.Pin, w.Inst(1).Pod.Role, w.Inst(1).Pod.Routable = &snapshot.Pin{}, api.RolePrimary, true
		tc.change(w)
		d := w.Decide()
		if HasAction(d, plan.PinServices) != tc.pins || HasAction(d, plan.LabelPod) != tc.labels {
			t.Errorf("%s: %q", name, Actions(d))
		}
		if ends := !d.FirstOnly && d.Status.PrimaryTransition == nil; !tc.labels && (ends || d.Recheck > 3*time.Second) {
			t.Errorf("%s: the labels wait, but the transition ends (%t) or the next pass is in %s", name, ends, d.Recheck)
		}
	}
}

func TestOnlyTheEndOfATransitionWaitsForTheLabels(t *testing.T) {
	promoted := func(w *World) { w.StepDown("1:1-100").RecordPromotion().MakeWritable() }
	for name, tc := range map[string]struct {
		change func(*World)
		waits  bool
	}{
		"the promotion is recorded": {change: promoted, waits: true},
		"the transition has ended":  {change: func(w *World) { promoted(w); w.Cluster.Status.PrimaryTransition = nil }},
		"a replica has diverged": {change: func(w *World) {
			promoted(w)
			w.Inst(3).Pod.Routable, w.Inst(3).Report.MySQL.Executed = false, GTIDs("1:1-100,3:1")
		}},
		// The pin then follows the status write, so it would never be made.
		"the switchover is cancelled": {change: func(w *World) { w.Cluster.Status.TargetPrimary = "c1-1" }},
	} {
		w := Healthy()
		w.StartTransition(api.TransitionSwitchover, "c1-2")
		w.Pin, w.Inst(1).Pod.Routable = &snapshot.Pin{}, true
		tc.change(w)
		d := w.Decide()
		if !HasAction(d, plan.PinServices) || d.FirstOnly != tc.waits {
			t.Errorf("%s: the actions are %q and the status write waits: %t, want a pin and %t", name, Actions(d), d.FirstOnly, tc.waits)
		}
	}
}

func TestTheFormerPrimaryLosesItsLabelBeforeTheTransitionEnds(t *testing.T) {
	for _, opening := range []time.Duration{2500 * time.Millisecond, 4 * time.Second} {
		w := Healthy()
		w.StartTransition(api.TransitionSwitchover, "c1-2")
		w.StepDown("1:1-100").RecordPromotion()
		w.Pin, w.Inst(1).Pod.Role, w.Inst(1).Pod.Routable = &snapshot.Pin{}, api.RolePrimary, true
		w.Cluster.Status.CurrentPrimaryTimestamp = &metav1.MicroTime{Time: Now}
		w.Now = Now.Add(opening)
		d := w.Decide()
		unlabels := slices.ContainsFunc(d.First, func(a plan.Action) bool { return a.Instance == "c1-1" && a.Role != api.RolePrimary })
		if ends := !d.FirstOnly && d.Status.PrimaryTransition == nil; ends != unlabels {
			t.Errorf("%s after the promotion, the transition ends: %t, and c1-1 first loses its label: %t; want both or neither", opening, ends, unlabels)
		}
	}
}
