package election

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// otherSeries reports whether an instance is known to run a different server series than the primary. Promoting it
// would either make an upgrade irreversible too early, or revert an upgrade that is already irreversible.
func otherSeries(view *plan.View, i *snapshot.Instance) bool {
	if i.Report.Server.Version == view.Status.ServerVersion {
		return false
	}
	_, own, unknown := flavor.Parse(i.Report.Server.Version)
	_, primary, unread := flavor.Parse(view.Status.ServerVersion)
	return unknown == nil && unread == nil && !own.ClonesFrom(primary)
}
