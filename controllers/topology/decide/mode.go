package decide

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/group"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/quorum"
)

// mode holds everything that depends on the replication mode.
type mode struct {
	// judge records the state of replication in the status, and returns the judgment that the shared steps read.
	judge func(*plan.Plan) plan.Judge
	// rules decide which instance is the primary.
	rules []primary.Rule
	// finish adds the mode's own actions, after the Pods and labels are decided.
	finish func(*plan.Plan)
	// lossOf is what accept-loss for an instance would lose, or why it would be refused.
	lossOf func(p *plan.Plan, to string) (durability.Loss, string)
}

func modeOf(c *api.Cluster) mode {
	if c.UsesGroup() {
		return mode{judge: group.Judge, rules: group.Rules, finish: func(*plan.Plan) {}, lossOf: quorum.LossOf}
	}
	return mode{judge: asyncJudge, rules: primary.Rules, finish: finishAsync, lossOf: primary.LossOf}
}

// Rules are the rules that decide about a Cluster's primary, in order.
func Rules(c *api.Cluster) []primary.Rule { return modeOf(c).rules }
