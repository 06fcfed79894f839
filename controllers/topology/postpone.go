package topology

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/core"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

// postponedPromotion is a promotion as it was first seen, so that the wait does not count as failover time.
type postponedPromotion struct {
	plan.Promotion
	attempt string
}

// postpone ends a pass before its commit if that would only delay the failovers of other Clusters. This is as safe as
// a commit that meets a conflict. Every change still causes a pass, so a new fault is handled at once.
func (r *Reconciler) postpone(read *api.Cluster, d *core.Decision) {
	if !read.UsesLease() {
		return // a group elects by itself, and its members act on the status
	}
	key := client.ObjectKeyFromObject(read)
	if awaitsPrimary(read, d) {
		r.failovers.Set(key, true)
	}
	postponed := canWait(read, d) && r.failovers.Postpone(key)
	d.FirstOnly = d.FirstOnly || postponed
	if !completesFailover(read, d) {
		return
	}
	attempt := read.Status.PrimaryTransition.Attempt
	if first, ok := r.promotions.Get(key); ok && first.attempt == attempt {
		d.Promoted = &first.Promotion
	} else if postponed {
		r.promotions.Put(key, postponedPromotion{*d.Promoted, attempt})
	}
}

// awaitsPrimary reports whether a failover is still in progress once a decision has been carried out.
func awaitsPrimary(read *api.Cluster, d *core.Decision) bool {
	t := d.Status.PendingTransition()
	return t != nil && t.Kind == api.TransitionFailover || completesFailover(read, d) && d.Code == primary.CodeOpening
}

func completesFailover(read *api.Cluster, d *core.Decision) bool {
	t := read.Status.PrimaryTransition
	return d.Promoted != nil && t != nil && t.Kind == api.TransitionFailover && read.Status.PendingTransition() == nil
}

// routesAfterFailover reports whether a decision points the Services to a primary that a failover has promoted.
func routesAfterFailover(read *api.Cluster, d *core.Decision) bool {
	return completesFailover(read, d) && len(d.First) > 0
}

// stillPromoting reports whether a decision keeps waiting for the elected instance, and has found no obstacle.
func stillPromoting(read *api.Cluster, d *core.Decision) bool {
	t, ready := read.Status.PendingTransition(), meta.FindStatusCondition(d.Status.Conditions, api.ConditionReady)
	return t != nil && t.Kind == api.TransitionFailover && t.To != "" && equality.Semantic.DeepEqual(t, d.Status.PrimaryTransition) &&
		ready != nil && ready.Reason == api.ReasonFailingOver
}

// canWait reports whether a commit only describes a failover: no action needs it, and it changes no replica's duties.
func canWait(read *api.Cluster, d *core.Decision) bool {
	finished := completesFailover(read, d) && d.Code == primary.CodeHealthy && d.Status.PrimaryTransition == nil
	return (finished || stillPromoting(read, d)) &&
		!slices.ContainsFunc(d.Actions, func(a core.Action) bool { return a.Kind != core.RecordFailover }) &&
		slices.Equal(read.Status.DivergedInstances, d.Status.DivergedInstances) && d.Status.PrimaryShutdown == nil &&
		equality.Semantic.DeepEqual(read.Status.NeverPromote, d.Status.NeverPromote)
}
