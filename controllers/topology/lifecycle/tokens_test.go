package lifecycle_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAPodWithoutATokenIsReplacedUnlessThatStopsWrites(t *testing.T) {
	slow := Healthy()
	slow.Inst(1).Report.MySQL, slow.Inst(1).Report.Server.Busy = nil, true
	for name, tc := range map[string]struct {
		w       *World
		invalid []int
		deleted string
	}{
		"a replica":                {Healthy(), []int{3}, "c1-3"},
		"a fenced replica":         {Healthy().Fence(3), []int{3}, ""},
		"all, while writes work":   {Healthy(), []int{1, 2, 3}, ""},
		"all, without a primary":   {FailedPrimary(), []int{1, 2, 3}, "c1-1"},
		"the primary, on request":  {Healthy().Annotate(api.AnnotationRestart, "c1-1@now"), []int{1}, "c1-1"},
		"all, with a slow primary": {slow, []int{1, 2, 3}, ""},
		"the successors":           {FailedPrimary(), []int{2, 3}, "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, n := range tc.invalid {
				tc.w.Inst(n).Pod.TokenInvalid = true
			}
			d, deleted := tc.w.Decide(), ""
			Want(t, d, HasMessage("ServiceAccount"))
			for _, a := range d.Actions {
				if a.Kind == plan.DeletePod {
					deleted += a.Instance
				}
			}
			if deleted != tc.deleted {
				t.Errorf("actions %q, want the deletion of %q", Actions(d), tc.deleted)
			}
		})
	}
}

func TestNoSwitchoverStartsToAPodWithoutAToken(t *testing.T) {
	for _, invalid := range []bool{false, true} {
		w := Healthy()
		w.Cluster.Status.TargetPrimary, w.Inst(2).Pod.TokenInvalid = "c1-2", invalid
		if d := w.Decide(); (d.Status.PendingTransition() == nil) != invalid {
			t.Errorf("invalid %t: %s", invalid, d.Status.PhaseReason)
		}
	}
}

func TestAGroupGetsNewTokensByARollingRestart(t *testing.T) {
	w := Group(3)
	for n := 1; n <= 3; n++ {
		w.Inst(n).Pod.TokenInvalid = true
	}
	WantActions(t, w.Decide(), string(plan.DeletePod)+" c1-2")
}
