package primary

import (
	"time"

	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// RecordFailover records the current primary as the result of a failover that has just completed.
func RecordFailover(p *plan.Plan) {
	p.HistoryProblem, p.LastFailover = "", &plan.FailoverRecord{
		At: p.Snapshot.Now.UTC().Truncate(time.Second), Target: p.Status.CurrentPrimary, Generation: p.Status.CurrentPrimaryGeneration,
	}
	storeHistory(p)
}
