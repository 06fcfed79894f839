package health

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
)

// NeedsPurged reports whether a replica needs transactions which are in no binary log of the live primary any more: it can only be made anew.
// missing are those that are known; the stamps of the heartbeat are in no set.
//
// The primary says so itself to a replica that asks. One that is not connected is judged by what it holds: nothing comes
// to it meanwhile, whereas of one that is connected the primary keeps the log that it reads.
func NeedsPurged(view *plan.View, i *snapshot.Instance) (missing gtid.Set, is bool) {
	elsewhere := i.Source() != "" && i.Source() != view.Status.CurrentPrimary
	if i.Name == view.Status.CurrentPrimary || elsewhere || !i.Running() || !i.Joined() || !view.IsMember(i.Name) || view.Diverged(i.Name) {
		return missing, false
	}
	r := i.Report.MySQL.Replication
	if view.Pending() != nil || !view.PrimaryWritable() || r != nil && r.Connected {
		return missing, false
	}
	missing = view.Primary().Report.MySQL.Purged.Minus(i.Report.MySQL.Held())
	return missing, r.SourcePurged() || !missing.IsEmpty()
}

// ReplicationProblem is what is wrong with a replica that is broken, with what to do about it.
func ReplicationProblem(view *plan.View, i *snapshot.Instance) string {
	reinit := fmt.Sprintf("kubectl cnmsql reinit %s %s makes it anew%s", view.Cluster.Name, i.Name, AckNote(view, i.Name))
	if missing, is := NeedsPurged(view, i); is {
		what := "transactions that it needs"
		if n := missing.Count(); n > 0 {
			what = fmt.Sprintf("%d transactions that it needs", n)
		}
		return fmt.Sprintf("is too far behind: the binary logs of %s no longer have %s; %s", view.Status.CurrentPrimary, what, reinit)
	}
	if i.Report == nil {
		return "did not replicate when it last said; it is asked again"
	}
	r := i.Report.MySQL.Replication
	fault := r.Fault()
	switch {
	case fault == nil && r.Refused():
		return fmt.Sprintf("is not let in by the primary %s: %s; if that does not pass, %s", view.Status.CurrentPrimary, r.Unconnected(), reinit)
	case fault == nil:
		return fmt.Sprintf("has no connection to the primary %s: %s; mend the way to its port %d", view.Status.CurrentPrimary, r.Unconnected(), api.PortMySQL)
	}
	return fmt.Sprintf("does not replicate: %s; if that does not pass, %s", fault.Brief(), reinit)
}
