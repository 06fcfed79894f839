package lifecycle

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// rolloutReasons are the reasons of UpToDate by the state of the rollout. The other states are ReasonRollingOut.
var rolloutReasons = map[api.RolloutState]string{
	api.RolloutBlocked: api.ReasonRolloutBlocked, api.RolloutPaused: api.ReasonRolloutPaused,
	api.RolloutWaitingForUser: api.ReasonWaitingForUser, api.RolloutHalted: api.ReasonRolloutHalted,
}

// reportRollout sets the condition UpToDate while a rollout is open or about to open, and reports whether it did.
func reportRollout(p *plan.Plan) bool {
	r := p.Status.Rollout
	behind := p.Names(func(i *snapshot.Instance) bool { return p.IsMember(i.Name) && i.Pod != nil && i.Pod.Behind })
	switch u := api.CatalogUpdateOf(p.Cluster); {
	case r.Open() && r.ObservedGeneration == p.Cluster.Generation:
		reason, found := rolloutReasons[r.State]
		if r.State == api.RolloutWaiting {
			reason = r.Reason
		} else if !found {
			reason = api.ReasonRollingOut
		}
		p.SetCondition(api.ConditionUpToDate, false, reason, r.Message)
	case len(behind) > 0:
		p.SetCondition(api.ConditionUpToDate, false, api.ReasonRollingOut, "the spec has changed; to be updated: "+strings.Join(behind, ", "))
	case u != nil && u.Message != "":
		old := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionUpToDate)
		if u.State == api.CatalogStopped && (old == nil || old.Reason != u.Reason()) {
			p.Warn(u.Reason(), "%s", u.Message)
		}
		p.SetCondition(api.ConditionUpToDate, false, u.Reason(), u.Message)
	default:
		return false
	}
	return true
}

// UpdatesPrimary reports whether a rollout is about to recreate the primary's Pod.
func UpdatesPrimary(p *plan.Plan) bool {
	i := p.Primary()
	return i != nil && i.Pod != nil && i.Pod.Due != "" && p.Cluster.RecreateStep(i.Name) != nil
}
