package lifecycle

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// addFirstReplicas names all replicas of a Cluster that starts empty while its first instance initializes, so that
// their volumes, Pods and empty servers are prepared meanwhile. Their managers wait for a primary, and clone it in turn.
//
// The first instance's report shows that such a Pod can run, and has the CPU architecture that a clone needs. Everything
// else is left to scaleUp: other origins may take hours, and a group admits one member at a time.
func addFirstReplicas(p *plan.Plan) {
	c, first := p.Cluster, p.Instance(firstPrimary(p))
	if p.Judge.Traits().Quorum || c.MayRecover() || c.Spec.Import() != nil || c.Spec.WantsReplica() {
		return
	}
	if first == nil || first.Report == nil || p.Snapshot.SpecProblem != "" || p.Snapshot.NotReadyYet != "" {
		return
	}
	if pr := first.Report.Provision; pr != nil && (pr.Step != protocol.StepInitialising || pr.Attempts > 0) {
		return
	}
	for len(p.Status.InstanceNames) < int(c.Spec.Instances) {
		addInstance(p)
	}
}

// firstPrimary names the instance that is creating a new Cluster's data; empty for none.
func firstPrimary(p *plan.Plan) string {
	if t := p.Pending(); t != nil && t.Kind == api.TransitionBootstrap && !p.Cluster.Established() {
		return t.To
	}
	return ""
}

// awaitsFirstPrimary reports whether an instance has no data, and nothing to clone yet.
func awaitsFirstPrimary(p *plan.Plan, i *snapshot.Instance) bool {
	first := firstPrimary(p)
	return first != "" && first != i.Name && i.Report != nil && i.Report.Provision != nil && i.Report.Provision.Step == protocol.StepWaiting
}
