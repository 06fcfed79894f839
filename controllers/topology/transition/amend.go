package transition

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// SetTarget names the target of a group's pending bootstrap. The attempt stays, and with it the members' answers.
func SetTarget(p *plan.Plan, to, why string) {
	t := p.Pending()
	t.To, t.Reason = to, why
	p.Status.TargetPrimary, p.Status.TargetPrimaryTimestamp = to, new(p.Now())
}

// AcceptLoss marks a group's pending bootstrap as one that gives up commits.
func AcceptLoss(p *plan.Plan) { p.Pending().Cause = api.CauseAcceptedLoss }

// GrantLease lets the target take over the lease of a revoked primary, if it is still as the election saw it.
func GrantLease(p *plan.Plan) { p.Pending().Revocation.LeaseVersion = p.Snapshot.Lease.Version }

// Recall makes the old primary start, and rank first in an election. That lasts until the next attempt.
func Recall(p *plan.Plan) { p.Pending().Recalled = true }

// Classify records on a transition that this decision starts whether it is lossless.
func Classify(p *plan.Plan) {
	if t := p.Pending(); t != nil && t.Attempt == p.Snapshot.NewAttempt && !p.Status.FollowsSource() {
		t.Lossless = durability.Lossless(p.View, t, p.Decision.Risk)
	}
}

// CorrectTimes resets a start and a deadline that an operator with a clock that was ahead has written.
func CorrectTimes(p *plan.Plan) {
	now, t := p.Now(), p.Status.PrimaryTransition
	if t == nil {
		return
	}
	if t.StartedAt.After(p.Snapshot.Now) {
		t.StartedAt = now
	}
	if latest := metav1.NewMicroTime(p.Snapshot.Now.Add(p.MaxSwitchoverDelay())); t.Deadline != nil && t.Deadline.After(latest.Time) {
		t.Deadline = &latest
	}
}
