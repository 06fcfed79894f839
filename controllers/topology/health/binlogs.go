package health

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// NeedsPurged reports whether a replica needs transactions that the live primary has purged from its binary logs, so
// that it must be re-cloned. missing holds the known ones; heartbeat writes are in no set.
//
// The primary reports this itself to a replica that connects. A disconnected replica is judged by its GTID set, which
// cannot grow meanwhile. For a connected replica, the primary keeps the log that it is reading.
func NeedsPurged(view *plan.View, i *snapshot.Instance) (missing gtid.Set, is bool) {
	elsewhere := i.Source() != "" && i.Source() != view.Status.CurrentPrimary
	if i.Name == view.Status.CurrentPrimary || elsewhere || !i.Running() || !i.Joined() || !view.IsMember(i.Name) || view.Diverged(i.Name) {
		return missing, false
	}
	r := i.Report.MySQL.Replication
	if view.Pending() != nil || !view.PrimaryLeads() || r != nil && r.Connected {
		return missing, false
	}
	missing = view.Primary().Report.MySQL.Purged.Minus(i.Report.MySQL.Held())
	return missing, r.SourcePurged() || !missing.IsEmpty()
}

// ReplicationProblem describes the fault of a broken replica, with the remedy.
func ReplicationProblem(view *plan.View, i *snapshot.Instance) string {
	reinit := fmt.Sprintf("kubectl cnmsql reinit %s %s re-clones it%s", view.Cluster.Name, i.Name, AckNote(view, i.Name))
	if missing, is := NeedsPurged(view, i); is {
		what := "transactions that it needs"
		if n := missing.Count(); n > 0 {
			what = fmt.Sprintf("%d transactions that it needs", n)
		}
		return fmt.Sprintf("is too far behind: the binary logs of %s no longer have %s; %s", view.Status.CurrentPrimary, what, reinit)
	}
	if i.Report == nil {
		return "was not replicating at its last report; waiting for a new report"
	}
	r := i.Report.MySQL.Replication
	fault := r.Fault()
	switch {
	case fault == nil && r.Refused():
		return fmt.Sprintf("is denied access by the primary %s: %s; if this persists, %s", view.Status.CurrentPrimary, r.Unconnected(), reinit)
	case fault == nil:
		return fmt.Sprintf("has no connection to the primary %s: %s; check the network path to port %d", view.Status.CurrentPrimary, r.Unconnected(), api.PortMySQL)
	}
	return fmt.Sprintf("does not replicate: %s; if this persists, %s", fault.Brief(), reinit)
}

// PurgedUnarchived reports whether an instance's binary log lacks transactions that are not archived either. As the
// primary it would have to fetch them from a peer, or leave a gap. Heartbeat writes are never archived.
func PurgedUnarchived(view *plan.View, i *snapshot.Instance) bool {
	a := view.Status.ContinuousArchiving
	if a == nil || !a.Enabled || a.LastArchivedGTID == "" {
		return false
	}
	covered, err := view.Snapshot.Timeline.Parse(a.LastArchivedGTID)
	return err == nil && !covered.Contains(i.Report.MySQL.Purged.WithoutSource(flavor.HeartbeatSource))
}
