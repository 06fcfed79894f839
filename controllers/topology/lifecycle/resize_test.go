package lifecycle_test

import (
	"slices"
	"strings"
	"testing"

	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestFullInstanceIsStoppedForAnOfflineExpansion(t *testing.T) {
	alone := func(w *World) *World {
		w.Cluster.Spec.Instances, w.Cluster.Status.InstanceNames, w.Instances = 1, []string{"c1-1"}, w.Instances[:1]
		return w
	}
	for _, tc := range []struct {
		name    string
		change  func(*World)
		stopped string
	}{
		{"the only instance", func(w *World) { alone(w).DiskSpace(0, 1) }, "c1-1"},
		{"the only instance, whose server does not start", func(w *World) { alone(w).FailsToStart(1) }, "c1-1"},
		{"a replica, although the primary is full too", func(w *World) { w.DiskSpace(0, 1, 2, 3) }, "c1-2"},
		{"the full replica first", func(w *World) { w.DiskSpace(0, 1, 3) }, "c1-3"},
		{"one at a time", func(w *World) { w.DiskSpace(0, 1, 2, 3).LosePod(2) }, ""},
		{"not a primary that can fail over", func(w *World) { w.DiskSpace(0, 1) }, ""},
		{"not for another kind of restart", func(w *World) { alone(w).DiskSpace(0, 1).Inst(1).Volumes[0].StopsPod = false }, ""},
	} {
		w := Healthy()
		for n := range w.Instances {
			i := &w.Instances[n]
			i.Pod.Due, i.Volumes[0].StopsPod, i.Volumes[0].Expanding = "its PVC must be expanded offline", true, true
		}
		tc.change(w)
		got := slices.DeleteFunc(Actions(w.Decide()), func(a string) bool { return !strings.HasPrefix(a, "delete Pod ") })
		if strings.TrimPrefix(strings.Join(got, ", "), "delete Pod ") != tc.stopped {
			t.Errorf("%s: %v", tc.name, got)
		}
	}
}
