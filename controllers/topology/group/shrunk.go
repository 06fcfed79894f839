package group

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/instance/role/member"
)

// shrunk explains a primary that refuses clients because too many members have left; empty for any other. That primary
// counts as healthy, because the repair of the others needs it.
func shrunk(view *plan.View) string {
	i := view.Primary()
	if !seenBy(i).Serves() || !i.Report.MySQL.Offline {
		return ""
	}
	have, need := len(seenBy(i).Members), minMembers(view)
	if have >= need {
		return ""
	}
	return fmt.Sprintf("%s refuses clients until the group has %d members again, a majority of its instances; "+
		"bring back or unfence an instance, or lower spec.instances", i.Name, need)
}

// minMembers is the smallest view in which the primary admits clients. It may go by an earlier spec.
func minMembers(view *plan.View) int {
	return max(member.IntentOf(view.Cluster, view.Status.CurrentPrimary).MinMembers, membership(view.Primary()).MinMembers)
}
