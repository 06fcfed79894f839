package replicacluster

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// mayDemote reports whether a requested demotion may stop writes now. If the Cluster that takes over replicates from this
// one, it catches up first, for up to maxSwitchoverDelay. wait is the stored status.demotionWait.
func mayDemote(p *plan.Plan, wait *api.DemotionWait) bool {
	switch {
	case wait != nil && p.Snapshot.Now.Sub(wait.Since.Time).Abs() >= p.MaxSwitchoverDelay():
		return true
	case p.Pending() != nil || !catchup.Checkable(p.View):
		// A wait outlasts a restart of the operator and a change of primary.
		if wait == nil && !health.Busy(p.View) {
			return true
		}
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
	default:
		if wait = checkStandby(p, wait); wait == nil {
			return true
		}
	}
	p.Status.DemotionWait = wait
	p.Recheck(catchup.Poll)
	return false
}

// checkStandby returns the wait to store, or nil if writes may stop.
func checkStandby(p *plan.Plan, wait *api.DemotionWait) *api.DemotionWait {
	preflight, source := p.Primary().Report.Preflight, p.Cluster.Spec.Replica.Source
	if wait == nil {
		wait = &api.DemotionWait{Since: p.Now()}
	}
	if preflight == nil || preflight.Standby == nil {
		if preflight != nil && wait.Checkpoint == nil {
			return nil
		}
		p.AddWait("the progress of " + source + " is unknown; check that it still replicates")
		return wait
	}
	why, next := catchup.Check(p, wait.Checkpoint, wait.Since.Time, func(set gtid.Set) string {
		if preflight.Standby.Contains(set.Position()) {
			return ""
		}
		return source + " has not applied the primary's recent transactions"
	})
	if why == "" {
		return nil
	}
	p.AddWait(why)
	return &api.DemotionWait{Since: wait.Since, Checkpoint: next}
}
