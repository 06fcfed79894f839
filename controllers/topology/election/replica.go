package election

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// belowFloor rejects a candidate that lacks transactions from before the Cluster's last demotion or promotion. Clients
// saw them succeed, and semi-sync does not protect them.
func belowFloor(view *plan.View, i *snapshot.Instance, c *candidate) string {
	floor, _ := view.Floor() // Elect has checked it, as part of the primary's history.
	missing := floor.Minus(c.held).Minus(c.withoutData)
	if missing.IsEmpty() {
		return ""
	}
	return fmt.Sprintf("is missing %d transactions from before the Cluster was demoted or promoted (bring back an instance that has them, or run %s)",
		missing.Count(), view.AcceptLossCommand(i.Name))
}
