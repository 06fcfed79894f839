package divergence

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// sourceLacks returns the part of an instance's extra transactions, which the live primary of a replica cluster lacks,
// that the source is known to lack too. The instance is only ahead by the rest: the primary will get it from the source.
// A read-only source may itself be a replica that lags, and a writable one sends its own transactions before it has
// executed them.
func sourceLacks(view *plan.View, i *snapshot.Instance, extra gtid.Set) gtid.Set {
	t := view.Snapshot.Timeline
	reused := i.Report.MySQL.ReusedIn(t)
	f := view.Primary().Report.Following
	if f == nil || f.Source == nil || f.Source.ReadOnly && !f.Source.HandsOver {
		return reused
	}
	lacks := extra.Minus(t.Resolve(f.Source.Executed))
	if !f.Source.ReadOnly && !f.Source.Archive {
		// A resolved MariaDB set does not tell the source's servers apart, but its position does.
		lacks = lacks.Minus(t.Resolve(t.BySource(i.Report.MySQL.Held().Position(), f.Source.ServerUUID)))
	}
	return lacks.Union(reused)
}

// writtenLocally returns the part of an instance's extra transactions that is errant although the source cannot be read,
// because the primary has failed. Nothing is written in a replica cluster, so the instance's own transactions are errant
// unless the source was seen with them. All others came from the source.
func writtenLocally(view *plan.View, i *snapshot.Instance, extra gtid.Set) gtid.Set {
	t, m := view.Snapshot.Timeline, i.Report.MySQL
	own := t.BySource(m.Held(), m.ServerUUID).Intersect(extra)
	return own.Minus(view.ParseOrEmpty(view.Status.Replica.SourceGTIDSet)).Union(m.ReusedIn(t))
}
