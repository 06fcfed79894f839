package group_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestTheTargetReplacesAPrimaryThatCannotBeToldTo(t *testing.T) {
	elected := func(w *GroupWorld) { w.Elect(2).Unreachable(2) }
	for name, tc := range map[string]struct {
		given func(*GroupWorld)
		to    string
	}{
		"an elected one is unreachable": {elected, "c1-3"},
		"the former one is gone, too":   {func(w *GroupWorld) { w.View(2, 2, 3, 4, 5).Unreachable(2).LosePod(1) }, "c1-3"},
		"not during the cooldown":       {func(w *GroupWorld) { w.Cooldown(time.Hour, 0).LastFailover(time.Minute, 3); elected(w) }, ""},
		"not for a minority":            {func(w *GroupWorld) { elected(w); w.Unreachable(4).Unreachable(5) }, ""},
		"not while -rw routes to it":    {func(w *GroupWorld) { w.Unreachable(1) }, ""},
		"its Pod is deleted but runs on, with switchovers off": {func(w *GroupWorld) {
			w.Inst(1).Pod.Terminating, w.Inst(1).Pod.Ready, w.Cluster.Spec.EnableSwitchoverOnDrain = true, false, new(false)
		}, "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := Group(5)
			tc.given(w)
			d, to := w.After(15*time.Second).After(time.Second).Decide(), ""
			if pending := d.Status.PendingTransition(); pending != nil && pending.Cause == api.CauseUnreachable {
				to = pending.To
			}
			if to != tc.to {
				t.Errorf("switches over to %q, want %q: %s", to, tc.to, d.Status.PhaseReason)
			}
		})
	}
}
