package core

import (
	"fmt"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Reports and the status are incomplete while a Cluster starts or after its status was lost. Every combination of gaps
// must still give a decision.
func TestEveryCombinationOfMissingFactsIsDecided(t *testing.T) {
	gaps := []func(w *world, i *Instance){
		func(_ *world, i *Instance) { i.Report.MySQL.Replication = nil },
		func(_ *world, i *Instance) { i.Pod.Ready = false },
		func(_ *world, i *Instance) { i.Pod.Role = "" },
		func(w *world, _ *Instance) {
			w.Cluster.Status.CurrentPrimary, w.Cluster.Status.CurrentPrimaryGeneration = "", 0
		},
		func(w *world, _ *Instance) { w.Cluster.Status.EstablishedAt = nil },
		func(w *world, _ *Instance) { w.Cluster.Status = api.ClusterStatus{} },
		func(w *world, _ *Instance) { w.free() },
		func(_ *world, i *Instance) { i.Report.MySQL = nil },
		func(_ *world, i *Instance) { i.Report = nil },
		func(_ *world, i *Instance) { i.Pod = nil },
	}
	for instance := 1; instance <= 2; instance++ {
		for chosen := range 1 << len(gaps) {
			t.Run(fmt.Sprintf("instance %d, gaps %b", instance, chosen), func(t *testing.T) {
				w := sound()
				for n, leaveOut := range gaps {
					if chosen>>n&1 == 1 {
						leaveOut(w, w.i(instance))
					}
				}
				if d := Decide(w.Snapshot); d.Status.Phase == "" {
					t.Errorf("no phase in %+v", d.Status)
				}
			})
		}
	}
}
