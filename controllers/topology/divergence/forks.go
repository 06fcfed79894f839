package divergence

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// refused returns the last transactions of a running replica if the current primary has refused its position as not in
// its binary log (error 1236). That finds the forks that the timeline cannot see. The earlier transactions of the fork
// are unknown.
func refused(view *plan.View, i *snapshot.Instance) gtid.Set {
	m := i.Report.MySQL
	current := i.Source() == view.Status.CurrentPrimary && i.Report.Role.Generation == view.Status.CurrentPrimaryGeneration
	if !current || !m.Replication.Forked() || view.Snapshot.Timeline.Inherited(m.Held()) {
		return gtid.Set{}
	}
	return m.Held().Tips()
}

// keepsMark reports whether a running instance stays diverged although the primary has every GTID that it holds. Equal
// numbers are no proof on MariaDB. An instance whose data was replaced needs a position that the timeline covers. One
// that still ends in a marked transaction needs a primary that was promoted with that transaction, because the primary
// may have reused the GTID.
func keepsMark(view *plan.View, i *snapshot.Instance) bool {
	t, held := view.Snapshot.Timeline, i.Report.MySQL.Held()
	switch {
	case t.IsZero():
		return false
	case held.Tips().Intersect(view.Errant(i.Name)).IsEmpty():
		return !t.Proves(held)
	}
	return !t.Inherited(held)
}
