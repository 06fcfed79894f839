package group

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover"
)

// onceRouted delays a rule while a new primary awaits its label, so that clients are served between two switchovers.
func onceRouted(rule func(*plan.Plan) bool) func(*plan.Plan) bool {
	return func(p *plan.Plan) bool { return !p.PrimaryUnlabeled() && rule(p) }
}

// primaryCordoned switches over from a healthy primary whose node is about to be drained.
func primaryCordoned(p *plan.Plan) bool {
	if !p.Primary().Pod.Cordoned || !p.SwitchoverOnDrain() {
		return false
	}
	to, why := plannedTarget(p, func(i *snapshot.Instance) bool { return !i.Pod.Cordoned && i.Pod.Ready })
	if to == "" || !switchover.MayStart(p, api.CauseCordoned, to) {
		p.Note = plan.Join(switchover.CordonCause(p), why)
		return false
	}
	startSwitchover(p, api.CauseCordoned, to, switchover.CordonCause(p))
	return true
}

// primaryRestarts switches over when the primary is the last instance left to restart, or to move to other volumes.
func primaryRestarts(p *plan.Plan) bool {
	cause := lifecycle.HandoverCause(p)
	if cause == "" {
		return false
	}
	to, _ := plannedTarget(p, switchover.MayTakeOver(p))
	if to == "" || !switchover.MayStart(p, api.CauseRestart, to) {
		return false
	}
	startSwitchover(p, api.CauseRestart, to, cause)
	return true
}

// failBack switches over from a healthy primary to a more preferred instance.
func failBack(p *plan.Plan) bool {
	to := preferredEligible(p)
	if to == "" {
		return false
	}
	if why, left := switchover.FailbackWaits(p, to); why != "" {
		p.Note = fmt.Sprintf("failback to the preferred instance %s is pending; waiting for %s", to, why)
		if left > 0 {
			p.Recheck(left)
		}
		return false
	}
	startSwitchover(p, api.CausePreferred, to, "it is preferred")
	return true
}

// preferredEligible returns the most preferred instance that could take over now; empty if that is the primary, or
// there is none.
func preferredEligible(p *plan.Plan) string {
	for _, name := range election.Preferred(p.View) {
		if name == p.Status.CurrentPrimary {
			return ""
		}
		if switchoverBlocker(p.View, name) == "" && switchover.MayStay(p, p.Instance(name)) {
			return name
		}
	}
	return ""
}
