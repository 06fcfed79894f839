package decide

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// recordWindow sets status.nextMaintenanceWindow, which changes only when a window closes.
func recordWindow(p *plan.Plan) {
	m := schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Snapshot.Now)
	if p.Status.NextMaintenanceWindow = nil; m.Start.IsZero() {
		return
	}
	p.Status.NextMaintenanceWindow = &api.MaintenancePeriod{Start: metav1.NewTime(m.Start.UTC()), End: metav1.NewTime(m.End.UTC())}
	if p.Recheck(m.End.Sub(p.Snapshot.Now)); !m.Open {
		p.Recheck(m.Start.Sub(p.Snapshot.Now))
	}
}

func explainHeldExpansion(p *plan.Plan) {
	held := func(v snapshot.Volume) bool { return v.AwaitsWindow }
	if slices.ContainsFunc(p.Snapshot.Instances, func(i snapshot.Instance) bool { return slices.ContainsFunc(i.Volumes, held) }) {
		p.AddNote(fmt.Sprintf("the offline expansion of volumes is waiting for %s; kubectl cnmsql restart %s skips the wait",
			schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Snapshot.Now).Awaited(), p.Cluster.Name))
	}
}
