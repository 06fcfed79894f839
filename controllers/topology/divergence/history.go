package divergence

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// Disowned is the archive's dead branch: transactions that a failover left behind. The status may be stale, so it
// excludes what the current primary is known to have, and what an instance promoted with an accepted loss holds. A
// replica cluster disowns nothing, because its primary gets the same transactions from the source.
func Disowned(view *plan.View) gtid.Set {
	a := view.Status.ContinuousArchiving
	if a == nil || a.DisownedGTIDs == "" || view.Status.FollowsSource() {
		return gtid.Set{}
	}
	set, err := view.Snapshot.Timeline.Parse(a.DisownedGTIDs)
	if err != nil {
		return gtid.Set{} // The comparison with the primary's history still applies.
	}
	if t := view.Snapshot.Timeline; !t.IsZero() {
		// A MariaDB primary reuses the GTIDs of its own earlier dead branch. Its new transactions are not disowned.
		set = set.Minus(t.BySource(set, view.Status.CurrentPrimaryServerUUID))
	}
	known, _ := durability.PrimaryHistory(view)
	set = set.Minus(known).Minus(view.LastSeen()).Minus(SentByPrimary(view))
	if t := view.Pending(); t != nil && t.Cause == api.CauseAcceptedLoss {
		if i := view.Instance(t.To); i.Running() {
			set = set.Minus(i.Report.MySQL.Held())
		}
	}
	return set
}

// SentByPrimary is what the reachable instances received from the primary. The primary had it, whatever the status
// records.
func SentByPrimary(view *plan.View) gtid.Set {
	all := gtid.Set{}
	for n := range view.Snapshot.Instances {
		if i := &view.Snapshot.Instances[n]; i.Running() && i.Joined() {
			all = all.Union(i.Report.MySQL.ReceivedFrom(view.Status.CurrentPrimaryServerUUID))
		}
	}
	return all
}

// UnknownToPrimary returns, by instance, the transactions that a failed primary is not known to have had, given its history.
func UnknownToPrimary(view *plan.View, known gtid.Set) map[string]gtid.Set {
	removed := rolledBack(view).Minus(known)
	known = known.Union(SentByPrimary(view))
	found := map[string]gtid.Set{}
	for n := range view.Snapshot.Instances {
		i := &view.Snapshot.Instances[n]
		if !i.Running() || !i.Joined() || i.Name == view.Status.CurrentPrimary {
			continue
		}
		errant := i.Report.MySQL.Errant(view.Snapshot.Timeline, known, view.Status.CurrentPrimaryServerUUID)
		if view.Status.FollowsSource() {
			errant = writtenLocally(view, i, errant)
		}
		// The user may have replayed what a rewind removed, so it counts only if the manager saw the primary without it.
		if errant = errant.Union(removed.Intersect(i.Report.Role.Errant)); !errant.IsEmpty() {
			found[i.Name] = errant
		}
	}
	return found
}
