package lifecycle

import (
	"cmp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/volumes/claims"
)

// stopsForRollout reports whether the Cluster hibernates for a rollout that restarts all instances together. It wakes
// when the rollout withdraws that order.
func stopsForRollout(p *plan.Plan) bool {
	return p.Cluster.RestartsAll() && (p.Hibernated() || restartAllBlocker(p) == "")
}

// restartAllBlocker returns what blocks a rollout's order to restart all instances; empty when nothing does.
func restartAllBlocker(p *plan.Plan) string {
	names, r := p.Status.InstanceNames, p.Status.Rollout
	requested := api.ParseFencing(p.Cluster.Annotations[api.AnnotationFencing])
	if at := slices.IndexFunc(names, func(name string) bool { return p.Fenced(name) || slices.Contains(requested, name) }); at >= 0 {
		return names[at] + " is fenced, which keeps its Pod"
	}
	why := cmp.Or(claims.Deleted(p.AllKeptClaims()), primaryChanges(p, ""), RefusedSpec(p))
	if why != "" || r.State == api.RolloutHalted {
		// The return to the last good revision cannot wait for a healthy primary.
		return why
	}
	if i := p.InstanceOrEmpty(r.Step.Instance); i.Pod == nil || i.Pod.Due == "" {
		return "the rollout has not seen the last change yet"
	}
	why = sourceProblem(p)
	for _, name := range names {
		why = cmp.Or(why, cannotRecreate(p, name), validatingConfig(p, name))
	}
	return why
}
