package plan

import (
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Comparable is what a running instance holds, apart from the transactions without data that no other reachable instance
// has. Those make it neither ahead nor diverged.
func (view *View) Comparable(i *snapshot.Instance) gtid.Set {
	alone := i.Report.MySQL.WithoutData
	if alone.IsEmpty() {
		return i.Report.MySQL.Held()
	}
	for n := range view.Snapshot.Instances {
		if other := &view.Snapshot.Instances[n]; other.Name != i.Name && other.Running() {
			alone = alone.Minus(other.Report.MySQL.Held())
		}
	}
	return i.Report.MySQL.Held().Minus(alone)
}
