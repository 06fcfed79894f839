package transition

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// StartBootstrap orders an instance to initialize the Cluster or start its group. Without a target, the members of a
// group stop and report their transactions, and SetTarget follows.
func StartBootstrap(p *plan.Plan, cause api.TransitionCause, to, why string) {
	start(p, api.TransitionBootstrap, cause, to, why)
}

// StartSwitchover orders the primary to hand over to a replica, and sets the outcome.
func StartSwitchover(p *plan.Plan, cause api.TransitionCause, to, why string) {
	start(p, api.TransitionSwitchover, cause, to, why)
	ReportSwitchover(p, p.Pending())
}

// ReportSwitchover sets the outcome of a switchover in progress.
func ReportSwitchover(p *plan.Plan, t *api.PrimaryTransition) {
	p.SetOutcome(api.PhaseSwitchover, api.ReasonSwitchover, "switching over from %s to %s (%s)", t.From, t.To, t.Reason)
}

// StopPrimary starts a failover without a target: the primary steps down, and no peer confirms its lease.
func StopPrimary(p *plan.Plan, cause api.TransitionCause, why string) {
	start(p, api.TransitionFailover, cause, "", why)
}

// Revoke is StopPrimary for a primary that cannot be reached: its replicas stop acknowledging.
func Revoke(p *plan.Plan, cause api.TransitionCause, why string) {
	StopPrimary(p, cause, why)
	t := p.Pending()
	t.Revocation = &api.Revocation{ID: api.RevocationID(t.Attempt)}
}

// StartFailover orders an instance to become the primary without a handoff. The old primary must be unable to commit.
func StartFailover(p *plan.Plan, cause api.TransitionCause, to, why string) {
	start(p, api.TransitionFailover, cause, to, why)
}

// start replaces any pending transition with a new attempt.
func start(p *plan.Plan, kind api.TransitionKind, cause api.TransitionCause, to, why string) {
	t := &api.PrimaryTransition{
		Attempt: p.Snapshot.NewAttempt, Kind: kind, From: p.Status.CurrentPrimary, To: to,
		Generation: p.Status.CurrentPrimaryGeneration + 1, StartedAt: p.Now(), Cause: cause, Reason: why,
	}
	if kind == api.TransitionSwitchover {
		deadline := metav1.NewMicroTime(p.Snapshot.Now.Add(p.MaxSwitchoverDelay()))
		t.Deadline = &deadline
		if c := p.CaughtUp; c != nil && p.Cluster.UsesLease() {
			t.WaitingSince, t.Interruptions = new(c.Since), c.Interruptions
		}
	}
	if i := p.Instance(to); kind == api.TransitionFailover && i.Running() {
		t.ElectedGTIDSet = i.Report.MySQL.Held().Position().String()
	}
	if r := p.Status.PendingRevocation(); r != nil {
		// The old primary may have lost its lease while it is writable, so its replicas must stay stopped.
		t.Revocation = &api.Revocation{ID: r.ID}
	}
	// The timer for an unroutable primary restarts after the transition.
	p.Status.PrimaryTransition, p.Status.PrimaryUnroutedSince = t, nil
	if to != "" {
		now := p.Now()
		p.Status.TargetPrimary, p.Status.TargetPrimaryTimestamp = to, &now
	}
}
