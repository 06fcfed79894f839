package decide

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// explainAlone reports that no replica could replace a working primary. The Cluster is not Ready meanwhile, so a user who
// has waited for Ready can rely on a failover.
func explainAlone(p *plan.Plan) {
	blocksFailover := durability.Alone(p.View) && durability.Required(p.View)
	if !blocksFailover || !p.PrimaryWritable() || len(p.Status.InstanceNames) < 2 {
		return
	}
	text := "no replica is known to have every commit of " + p.Status.CurrentPrimary + ", so a failover would be blocked"
	switch {
	case p.Outcome.Phase == api.PhaseDegraded:
		p.AddNote(text)
	case p.Outcome.Phase != api.PhaseReady:
	case p.Status.EstablishedAt == nil || p.Cluster.Status.Phase == api.PhaseProvisioning:
		p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "%s", text)
	default:
		p.SetOutcome(api.PhaseDegraded, api.ReasonSemiSyncOff, "%s", text)
	}
}
