package divergence

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// recordPromotions maintains status.promotions. The list starts again when rewind or semi-sync is enabled, so a former
// primary from before that is not rewound.
func recordPromotions(p *plan.Plan) {
	truncatesItself := p.Cluster.Spec.Flavor == api.FlavorMariaDB // it has the timeline instead
	if truncatesItself || !p.Cluster.Spec.RewindEnabled() || !p.SemiSync() {
		p.Status.Promotions = nil
		return
	}
	p.Status.Promotions = p.Status.RecentPromotions()
}

// TimelineRecorded reports whether the status keeps a list of primaries for the Cluster's flavor.
func TimelineRecorded(view *plan.View) bool {
	return len(view.Status.Promotions) > 0 || !view.Snapshot.Timeline.IsZero() && len(view.Status.MariaDBTimeline) > 0
}
