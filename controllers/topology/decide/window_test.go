package decide_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestAWaitingClusterIsReadyAndNamesItsWindow(t *testing.T) {
	for reason, change := range map[string]func(*api.Cluster){
		api.ReasonWaitingForWindow: func(c *api.Cluster) {
			c.Status.Rollout = &api.RolloutStatus{State: api.RolloutWaiting, Reason: api.ReasonWaitingForWindow, ObservedGeneration: c.Generation}
		},
		api.ReasonCatalogUpdateStopped: func(c *api.Cluster) {
			c.Spec.ImageCatalogRef = &api.ImageCatalogRef{}
			c.Status.Catalog = &api.CatalogStatus{Update: &api.CatalogUpdate{State: api.CatalogStopped, Message: "stopped"}}
		},
	} {
		w := Healthy().WindowIn(time.Hour)
		change(w.Cluster)
		s := w.Decide().Status
		if got := meta.FindStatusCondition(s.Conditions, api.ConditionUpToDate); s.Phase != api.PhaseReady || got.Reason != reason {
			t.Errorf("%s: phase %s, %+v", reason, s.Phase, got)
		}
		if next := s.NextMaintenanceWindow; next == nil || !next.Start.Time.Equal(w.Now.Add(time.Hour).Truncate(time.Minute)) {
			t.Errorf("the next window at %s: %+v", w.Now, next)
		}
	}
}
