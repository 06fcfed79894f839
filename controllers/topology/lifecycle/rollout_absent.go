package lifecycle

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// onLostNode reports whether a replica is down and its Pod cannot be restarted, so that it must come last.
func onLostNode(p *plan.Plan, name string) bool {
	return p.Status.Down(name) && p.Instance(name).KubeletSilent()
}

// waitsForUpdateOf reports whether an instance can be scheduled only after the rollout's next restart.
func waitsForUpdateOf(i, restarted *snapshot.Instance) bool {
	return i != nil && i.Pod != nil && i.Pod.Repelled && restarted.Pod.Due != ""
}

// notAwaited reports whether the restart of an instance goes ahead although another replica is down, or lags by design.
// Commits must not depend on the restarted one.
func notAwaited(p *plan.Plan, other, restarted string) bool {
	i, r := p.Instance(other), p.Standing(other).Replica()
	delayed := i.Delayed()
	switch {
	case waitsForUpdateOf(i, p.Instance(restarted)):
		return true
	case p.Cluster.Spec.NeverPromotes(other) && (delayed || r.Following && r.Lagging):
		return true
	case delayed && r.Following && r.Acknowledging:
		return true
	case delayed:
	case !p.Status.Down(other):
		return false
	case restartRequested(p, p.Instance(restarted)) && restartOrder(p).Means(other) && !restartRequested(p, i):
		// The same request has restarted it, which may be why it is down. A rollout checks that itself.
		return false
	}
	return p.Cluster.Spec.NeverPromotes(other) || p.Standing(restarted).OutageWarning() == ""
}

// CanRecreate reports whether an instance's Pod would be created again if it were deleted now.
func CanRecreate(p *plan.Plan, name string) bool { return cannotRecreate(p, name) == "" }
