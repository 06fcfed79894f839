package catchup

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol/pace"
)

// stepDownMargin is how long before a stopping primary steps down by itself the switchover starts in any case. Otherwise a
// failover would follow, and that can be blocked.
const stepDownMargin = 5 * time.Second

// DelaysEviction reports whether a stopping primary keeps serving while its successor catches up. A Service routes to a
// terminating Pod that is Ready if it has no other endpoint.
func DelaysEviction(p *plan.Plan, to *snapshot.Instance) bool {
	i := p.Primary()
	if untilStepDown(p.View) <= stepDownMargin || !i.Pod.Ready || !Checkable(p.View) || i.StorageProblem() != "" || i.Report.CommitsWait() {
		return false
	}
	if Requested(p.View) {
		Abort(p, "the primary's Pod is being stopped")
	}
	start, aborted := MayStart(p, api.CauseStopping, to)
	if start || aborted != "" {
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonInstancesNotReady,
		"%s is being stopped; writes continue until %s has caught up, for at most smartShutdownTimeout", i.Name, to.Name)
	return true
}

// untilStepDown is how much longer the manager of a deleted primary waits for a switchover. It is 0 in a node shutdown.
func untilStepDown(view *plan.View) time.Duration {
	pod := view.Primary().Pod
	if pod.GraceEnds.IsZero() {
		return 0
	}
	grace := time.Duration(pod.GraceSeconds) * time.Second
	wait := pace.StopLimitsFor(view.Cluster, &grace).Switchover
	// A deletion that seems to lie in the future shows that the clocks differ.
	return wait - view.Snapshot.Now.Sub(pod.GraceEnds.Add(-grace)).Abs()
}
