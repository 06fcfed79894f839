package decide_test

import (
	"fmt"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Reports and the status are incomplete while a Cluster starts or after its status was lost. Every combination of gaps
// must still give a decision.
func TestEveryCombinationOfMissingFactsIsDecided(t *testing.T) {
	gaps := []func(w *World, i *snapshot.Instance){
		func(_ *World, i *snapshot.Instance) { i.Report.MySQL.Replication = nil },
		func(_ *World, i *snapshot.Instance) { i.Pod.Ready = false },
		func(_ *World, i *snapshot.Instance) { i.Pod.Role = "" },
		func(w *World, _ *snapshot.Instance) {
			w.Cluster.Status.CurrentPrimary, w.Cluster.Status.CurrentPrimaryGeneration = "", 0
		},
		func(w *World, _ *snapshot.Instance) { w.Cluster.Status.EstablishedAt = nil },
		func(w *World, _ *snapshot.Instance) { w.Cluster.Status = api.ClusterStatus{} },
		func(w *World, _ *snapshot.Instance) { w.ExpireLease() },
		func(_ *World, i *snapshot.Instance) { i.Report.MySQL = nil },
		func(_ *World, i *snapshot.Instance) { i.Report = nil },
		func(_ *World, i *snapshot.Instance) { i.Pod = nil },
	}
	for instance := 1; instance <= 2; instance++ {
		for chosen := range 1 << len(gaps) {
			t.Run(fmt.Sprintf("instance %d, gaps %b", instance, chosen), func(t *testing.T) {
				w := Healthy()
				for n, leaveOut := range gaps {
					if chosen>>n&1 == 1 {
						leaveOut(w, w.Inst(instance))
					}
				}
				if d := w.Decide(); d.Status.Phase == "" {
					t.Errorf("no phase in %+v", d.Status)
				}
			})
		}
	}
}
