package lifecycle_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestANewPodKnowsWhatItReplaces(t *testing.T) {
	withoutClaim := func(reinit ...api.ReinitStatus) *World {
		w := Healthy().LosePod(3)
		w.Inst(3).Volumes, w.Inst(3).MissingVolumes, w.Cluster.Status.Reinit = nil, []string{"c1-3"}, reinit
		return w
	}
	reinit := api.ReinitStatus{Instance: "c1-3", Claims: []api.DiscardedClaim{{Name: "c1-3", UID: "deleted"}}}
	rebound := Healthy().OwnPVCs().LosePod(3)
	rebound.Cluster.Status.Reinit = []api.ReinitStatus{reinit}
	for name, tc := range map[string]struct {
		w        *World
		reclones bool
		replaces string
	}{
		"a re-clone":                       {withoutClaim(reinit), true, ""},
		"the user has deleted the PVC":     {withoutClaim(), false, ""},
		"the user has created another PVC": {rebound, false, ""},
		"a successor":                      {withSuccessor("c1-2").LosePod(4), false, "c1-2"},
		"another instance during a move":   {withSuccessor("c1-2").LosePod(3), false, ""},
	} {
		var got plan.Action
		for _, a := range tc.w.Decide().Actions {
			if a.Kind == plan.CreatePod {
				got = a
			}
		}
		if got.Kind == "" || got.Reclones != tc.reclones || got.Replaces != tc.replaces {
			t.Errorf("%s: got %+v, want Reclones %t and Replaces %q", name, got, tc.reclones, tc.replaces)
		}
	}
}
