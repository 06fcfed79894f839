package transition

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// status.targetPrimary has two writers. The user sets it to request a switchover, and the operator sets it to the target
// of each transition. While it differs from status.currentPrimary, it is a request.

// DropRequest resets status.targetPrimary to the current primary.
func DropRequest(p *plan.Plan) { p.Status.TargetPrimary = p.Status.CurrentPrimary }

// DropRequestFor is DropRequest if status.targetPrimary names this instance. A request for another one stays.
func DropRequestFor(p *plan.Plan, name string) {
	if p.Status.TargetPrimary == name {
		DropRequest(p)
	}
}

// KeepTarget drops a request for the old primary of the pending transition.
func KeepTarget(p *plan.Plan) {
	t := p.Pending()
	p.Status.TargetPrimary, t.Recalled = t.To, p.Cluster.Status.PrimaryTransition.Recalled
}

// DropLateCancel drops a request for the former primary of a completed transition, and reports whether there was one.
// It was meant to cancel the transition, and must not start a switchover back.
func DropLateCancel(p *plan.Plan, completed *api.PrimaryTransition) bool {
	if p.Status.TargetPrimary != completed.From || completed.From == completed.To {
		return false
	}
	p.Status.TargetPrimary = completed.To
	return true
}

// TargetElected sets status.targetPrimary to the primary that a group has elected, unless it requests a third instance.
// intended is the target of the transition that ends. Call it before status.currentPrimary changes.
func TargetElected(p *plan.Plan, elected, intended string) {
	if to := p.Status.TargetPrimary; to == "" || to == p.Status.CurrentPrimary || to == intended {
		p.Status.TargetPrimary = elected
	}
}
