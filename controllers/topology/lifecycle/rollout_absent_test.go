package lifecycle_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func longDown(w *World, n int) *World {
	w.UnreachableFor(n, time.Hour).Inst(n).Pod.Ready = false
	return w
}

func delayedAndUnready(w *World, n int) *World {
	i := w.MaxReadyLag(time.Minute).Lag(n, time.Hour).Inst(n)
	i.Pod.Ready, i.Report.MySQL.Replication.DelaySeconds = false, 3600
	return w
}

func TestARestartDoesNotWaitForAReplicaThatIsNotComing(t *testing.T) {
	casualty := longDown(Healthy().Annotate(api.AnnotationRestart, "1"), 2)
	casualty.Inst(2).Pod.RestartOrder = "1"
	for name, tc := range map[string]struct {
		w        *World
		restarts bool
	}{
		"delayed":                     {delayedAndUnready(Updating(3, ""), 2), true},
		"long down":                   {longDown(Updating(3, ""), 2), true},
		"just lost":                   {Updating(3, "").Unreachable(2), false},
		"commits need the other":      {longDown(Updating(3, "").SemiSync(1, api.DurabilityRequired).Ackers("c1-3"), 2), false},
		"down before a request":       {longDown(Healthy().Annotate(api.AnnotationRestart, "1"), 2), true},
		"down since the same request": {casualty, false},
	} {
		d := tc.w.Decide()
		if slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeletePod && a.Instance == "c1-3" }) != tc.restarts {
			t.Errorf("%s: %v; %s", name, Actions(d), d.Status.PhaseReason)
		}
	}
}

func TestScalingPassesOverAReplicaThatIsNotComing(t *testing.T) {
	for name, w := range map[string]*World{"down": longDown(Scaling(4), 3), "delayed": delayedAndUnready(Scaling(4), 3)} {
		if names := w.Decide().Status.InstanceNames; len(names) != 4 {
			t.Errorf("%s: scaled up to %v", name, names)
		}
	}
	if leaving := longDown(Scaling(2), 2).Decide().Status.LeavingInstance; leaving != "c1-2" {
		t.Errorf("%q leaves", leaving)
	}
}
