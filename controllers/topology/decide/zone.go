package decide

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// explainSharedZone warns that commits can complete without leaving the primary's zone. It changes no phase or reason,
// and leaves the message of any other phase to what is more urgent. In a Ready Cluster every replica acknowledges,
// except those in neverPromote.
func explainSharedZone(p *plan.Plan) {
	zone, needed := p.Snapshot.SharedZone, p.Status.Acknowledgements()
	if zone == nil || needed == 0 || p.Outcome.Phase != api.PhaseReady || p.Status.ReadOnly() {
		return
	}
	ackers := slices.DeleteFunc(slices.Clone(zone.Replicas), p.Cluster.Spec.NeverPromotes)
	if len(ackers) >= needed {
		p.AddNote(fmt.Sprintf("zone %s holds the primary and enough replicas to acknowledge its commits (%s), so losing it can lose "+
			"committed transactions: spread the instances over more zones, or raise minSyncReplicas", zone.Name, strings.Join(ackers, ", ")))
	}
}
