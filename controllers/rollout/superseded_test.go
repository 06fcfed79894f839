package rollout

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func unschedulable(w *world, i *Instance) {
	i.Report, i.Pod.Ready, i.Pod.Trouble, i.Pod.TroubleReason = nil, false, "no node", api.ReasonPodUnschedulable
	i.Pod.Running = false
	w.Cluster.Status.DownInstances = []string{i.Name}
}

func TestAReplicaThatFailsOnAnEarlierChangeProvesTheNextOne(t *testing.T) {
	for name, tc := range map[string]struct {
		// given runs once c1-2 has a Pod with the first change.
		given func(*world)
		// next is the instance of the step after the second change.
		next     string
		unproven []string
	}{
		"it crashes":           {given: func(w *world) { w.crash(w.i(2)) }, next: "c1-2"},
		"it is listed as down": {given: func(w *world) { unschedulable(w, w.i(2)) }, next: "c1-2"},
		"another has no Pod":   {given: func(w *world) { w.crash(w.i(2)); w.i(3).Pod = nil }, next: "c1-2"},
		"it was down before it": {
			given: func(w *world) { unschedulable(w, w.i(2)); w.status().Unproven = []string{"c1-2"} },
			next:  "c1-2", unproven: []string{"c1-2"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(env("a")).until(1)
			tc.given(w)
			r := w.change(env("b")).decide().Status
			if !slices.Equal(r.Instances, []string{tc.next}) || !slices.Equal(r.Unproven, tc.unproven) {
				t.Errorf("listed %v with unproven %v, want %s with %v", r.Instances, r.Unproven, tc.next, tc.unproven)
			}
		})
	}
}

func TestAStepYieldsToAReplicaThatFailsOnAnEarlierChange(t *testing.T) {
	w := newWorld(t, 3).change(env("a")).until(2)
	w.change(env("b")).decide()
	if s := w.status().Step; s == nil || s.Instance != "c1-2" {
		t.Fatalf("the step is %+v, want one of c1-2", s)
	}
	w.crash(w.i(3))
	if r := w.decide().Status; !slices.Equal(r.Instances, []string{"c1-3"}) {
		t.Errorf("listed %v, want only c1-3", r.Instances)
	}
}

func TestAHaltRestoresAReplicaThatFailsOnAnEarlierChange(t *testing.T) {
	w := newWorld(t, 3)
	stable := w.Cluster.Revision()
	w.change(env("a")).until(1)
	w.change(image("busybox")).Trial = &Trial{Failed: true, Reason: api.ReasonTrialFailed, Problem: "no mysqld"}
	w.decide()
	w.crash(w.i(2))
	w.settle().is(api.RolloutHalted, api.ReasonTrialFailed, "no mysqld")
	if !w.i(2).Running() || w.i(2).Revision != stable {
		t.Errorf("c1-2 has %s, want %s running", w.i(2).Revision, stable)
	}
}

func TestARevertRestartsAServerThatStartedWithTheChange(t *testing.T) {
	for name, tc := range map[string]struct {
		// starts is whether the server of c1-2 starts while it is listed, and up whether it answers before the revert.
		starts, up bool
		want       string
	}{
		"it is still starting":    {starts: true, want: "restart c1-2"},
		"it is not annotated yet": {starts: true, up: true, want: "restart c1-2"},
		"it kept running":         {up: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 3).change(parameter(static))
			w.decide()
			i := w.i(2)
			if tc.starts {
				w.running[i.Name] = w.Cluster.ForInstance(i.Name).DeepCopy()
			}
			if !tc.up {
				i.Report.Server.State = protocol.ServerStarting
			}
			w.reload(i)
			w.change(parameter("")).decide()
			i.Report.Server.State = protocol.ServerRunning
			w.reload(i)
			w.settle().did(tc.want)
			w.isComplete()
		})
	}
}
