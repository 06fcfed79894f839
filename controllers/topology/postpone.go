package topology

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// postponedPromotion is a promotion as it was first seen, so that the wait does not count as failover time.
type postponedPromotion struct {
	plan.Promotion
	attempt string
}

// postpone ends a pass before its commit if that would only delay the failovers of other Clusters. This is as safe as
// a commit that meets a conflict. Every change still causes a pass, so a new fault is handled at once.
func (r *Reconciler) postpone(read *api.Cluster, d *plan.Decision) transition.Urgency {
	u := transition.UrgencyOf(read, d)
	if !read.UsesLease() {
		return u // a group elects by itself, and its members act on the status
	}
	key := client.ObjectKeyFromObject(read)
	if u.AwaitsPrimary {
		r.failovers.Set(key, true)
	}
	if u.MayWait && r.failovers.Postpone(key) {
		transition.YieldToOthers(d)
	}
	if !u.Completes {
		return u
	}
	attempt := read.Status.PrimaryTransition.Attempt
	if first, ok := r.promotions.Get(key); ok && first.attempt == attempt {
		d.Promoted = &first.Promotion
	} else if d.FirstOnly {
		r.promotions.Put(key, postponedPromotion{*d.Promoted, attempt})
	}
	return u
}
