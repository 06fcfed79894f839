package decide

import (
	"cnmsql.co/operator/controllers/topology/internal/async"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

// mode is all that depends on how the instances replicate.
type mode struct {
	// judge records the state of replication in the status, and returns the judgment that the shared steps read.
	judge func(*plan.Plan) plan.Judge
	// rules decide which instance is the primary.
	rules []primary.Rule
	// finish adds the mode's own actions, after the Pods and labels are decided.
	finish func(*plan.Plan)
}

// asynchronous is the only mode that the API offers.
var asynchronous = mode{judge: async.Judge, rules: primary.Rules, finish: async.Finish}
