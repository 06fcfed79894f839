package decide

import (
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// reportHeldEvents sets the condition EventsResumed. It is unchanged until the primary has checked its events.
func reportHeldEvents(p *plan.Plan) {
	i := p.Primary()
	if !p.PrimaryLeads() || i.Report.HeldEvents == nil {
		return
	}
	if *i.Report.HeldEvents == "" {
		p.RemoveCondition(api.ConditionEventsResumed)
		return
	}
	message := "scheduled events stay disabled until you decide: " + *i.Report.HeldEvents + "; to resume one, run its statement from " +
		"SELECT resume FROM " + flavor.HeldEvents + "; to leave it disabled, delete its row"
	if old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionEventsResumed); old == nil || old.Message != message {
		p.Warn(api.ReasonEventsHeld, "%s", message)
	}
	p.SetCondition(api.ConditionEventsResumed, false, api.ReasonEventsHeld, message)
}
