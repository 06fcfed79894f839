package transition

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Complete removes and returns a transition that the status has passed, because a promotion is recorded. It returns nil
// if there is none, or it is still pending.
func Complete(p *plan.Plan) *api.PrimaryTransition {
	t := p.Status.PrimaryTransition
	if p.Pending() != nil {
		return nil
	}
	p.Status.PrimaryTransition = nil
	return t
}

// Withdraw removes the transition, so that the current primary may resume. A request in status.targetPrimary stays.
//
// A target becomes writable only after it has recorded its promotion. That write and this one are both conditional on
// the Cluster's version, so only one of them succeeds.
func Withdraw(p *plan.Plan) { p.Status.PrimaryTransition = nil }

// Abort is Withdraw, and also drops the request.
func Abort(p *plan.Plan) {
	Withdraw(p)
	DropRequest(p)
}
