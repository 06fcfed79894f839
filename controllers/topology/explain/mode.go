package explain

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/group"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// mode is the part of an explanation that depends on how the instances replicate.
type mode struct {
	// describe adds the primary's authorization to write: the lease or the agreed view.
	describe func(*plan.Plan, *Explanation)
	evidence func(*plan.Plan) health.Verdict
	// failover predicts what follows without the primary. It returns at least one step.
	failover      func(*plan.Plan, health.Verdict) []Step
	targetBlocker func(*plan.View, string) string
	primaryHad    func(*plan.Plan) gtid.Set
	// waits returns how long the operator waits before an election. It is nil if the operator holds none.
	waits func(*plan.Plan, health.Verdict) (crash, nodeLoss *metav1.Duration)
}

func modeOf(c *api.Cluster) mode {
	if c.UsesGroup() {
		return mode{
			describe: describeGroup,
			evidence: func(p *plan.Plan) health.Verdict { return group.Evidence(p.View) },
			failover: groupFailover, targetBlocker: group.TargetBlocker, primaryHad: groupHad,
		}
	}
	return mode{
		describe:      describeLease,
		evidence:      func(p *plan.Plan) health.Verdict { return failover.Evidence(p, p.Primary()) },
		failover:      func(p *plan.Plan, v health.Verdict) []Step { return follow(withoutPrimary(p, v)) },
		targetBlocker: election.TargetBlocker, primaryHad: primaryHad, waits: waits,
	}
}
