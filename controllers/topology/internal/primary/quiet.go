package primary

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// A pass waits for the target to record its promotion until claimPeriod after the transition began, and then for openPeriod
// until it is writable.
const (
	claimPeriod = 5 * time.Second
	openPeriod  = 2 * time.Second
)

// YieldToPromotion ends a pass before its commit while a promotion is about to finish. On a slow API server, each status
// write would make the target's own write conflict, or delay the pass that routes clients to it.
func YieldToPromotion(p *plan.Plan) {
	stored := &p.Cluster.Status
	t := stored.PrimaryTransition
	if t == nil || t.From == "" || !aboutToServe(p, t) || !slices.Equal(stored.DivergedInstances, p.Status.DivergedInstances) {
		return
	}
	var left time.Duration
	switch next := p.Status.PrimaryTransition; {
	case stored.PendingTransition() != nil && next != nil && next.Attempt == t.Attempt:
		left = claimPeriod - p.Snapshot.Now.Sub(t.StartedAt.Time).Abs()
	case stored.PendingTransition() == nil && next == nil && stored.CurrentPrimaryTimestamp != nil:
		left = openPeriod - p.Snapshot.Now.Sub(stored.CurrentPrimaryTimestamp.Time).Abs()
	}
	if left > 0 {
		p.Decision.FirstOnly = true
		p.Recheck(left)
	}
}

// aboutToServe reports whether the target needs nothing more from the operator, and has nothing left to apply.
func aboutToServe(p *plan.Plan, t *api.PrimaryTransition) bool {
	from, to := p.InstanceOrEmpty(t.From), p.Instance(t.To)
	return to.Running() && !to.Report.Leads() && !to.RefusesPromotion(t) && !p.Fenced(t.To) && to.Report.MySQL.Unapplied().IsEmpty() &&
		p.Snapshot.Lease.HeldBy(t.To) && (from.Pod == nil || from.Pod.Role != api.RolePrimary)
}
