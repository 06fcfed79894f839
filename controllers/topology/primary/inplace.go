package primary

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// newPodTimeout is how long the manager of the primary's new Pod may be unreachable. Its node may have been lost.
const newPodTimeout = 90 * time.Second

// primaryUpdating waits for a primary whose Pod a rollout recreates without a switchover. Anything known to keep the
// primary from returning ends the wait, and a failover follows.
func primaryUpdating(p *plan.Plan) bool {
	name := p.Status.CurrentPrimary
	if !p.Cluster.RestartsInPlace(name) || p.Pending() != nil || p.RequestedPrimary() != "" || p.Fenced(name) {
		return false
	}
	step := p.Cluster.RecreateStep(name)
	waited := p.Snapshot.Now.Sub(step.StartedAt.Time).Abs()
	left := lifecycle.WakeTimeout - waited
	if left <= 0 || !returning(p, p.Primary(), step.PodUID, waited) {
		return false
	}
	p.SetOutcome(api.PhaseUpgrading, api.ReasonRollingOut, "%s resumes as the primary once its new Pod is up", name)
	p.Recheck(min(left, plan.PollInterval))
	return true
}

// returning reports whether the primary is between the deletion of its old Pod and accepting writes in the new one.
func returning(p *plan.Plan, i *snapshot.Instance, oldPod string, waited time.Duration) bool {
	if problem, _ := health.Problem(i); i.DataGone() || problem != "" || i.StorageProblem() != "" {
		return false
	}
	switch {
	case i.Pod == nil:
		return true
	case i.Pod.UID == oldPod && i.Report == nil:
		// A Pod on a lost node stays Terminating.
		return i.Stopping() && i.Unread < snapshot.ReturnTimeout
	case i.Pod.UID == oldPod:
		// So does one whose kubelet cannot reach the API server. Its manager is never told to stop.
		return i.Stopping() && (i.Report.Stopping || waited < snapshot.ReturnTimeout)
	}
	if i.Report == nil {
		return i.Unread < newPodTimeout
	}
	return !i.Leads(p.Status) && i.Report.Role.ResumeRefused == ""
}
