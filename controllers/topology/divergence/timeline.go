package divergence

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// RecordTimeline appends the current primary's entry and drops those that are no longer needed. It must run before a completed
// transition is removed. Every later transition is written together with this entry, so no primary goes unrecorded.
// A replica cluster keeps the entries from before its demotion, and adds none.
func RecordTimeline(p *plan.Plan) {
	recordPromotions(p)
	if p.Snapshot.Timeline.IsZero() || p.Status.FollowsSource() {
		return
	}
	entries := protocol.TimelineEntries(p.Status)
	if p.Status.MariaDBTimeline = entries; len(entries) < 2 {
		return
	}
	pruned, truncated := p.Snapshot.Timeline.Prune(needed(p.View)...)
	if kept := pruned.Entries(); len(kept) > 0 {
		entries = slices.DeleteFunc(slices.Clone(entries), func(e api.TimelineEntry) bool { return e.Generation < kept[0].Generation })
	}
	p.Status.MariaDBTimeline = entries
	if truncated {
		p.Warn(api.EventMariaDBTimelineTruncated, "status.mariadbTimeline is limited to %d entries and dropped one that is still needed, "+
			"so forks before its oldest entry may go undetected; re-clone diverged and long-absent instances with kubectl cnmsql reinit", gtid.MaxTimelineEntries)
	}
}

// needed returns the positions that must stay comparable: the recorded and the reported one of every instance, and the
// oldest of the archive or the backups. One that cannot be read is empty, which keeps every entry.
func needed(view *plan.View) []gtid.Set {
	var all []gtid.Set
	for name := range view.Status.GTIDExecutedByInstance {
		all = append(all, view.LastRecorded(name))
	}
	for n := range view.Snapshot.Instances {
		if i := &view.Snapshot.Instances[n]; i.Running() && i.Joined() {
			all = append(all, i.Report.MySQL.Executed, i.Report.MySQL.Held())
		}
	}
	if a := view.Status.ContinuousArchiving; a != nil && (a.Enabled || a.OldestGTIDPosition != "") {
		oldest, _ := view.Snapshot.Timeline.Parse(a.OldestGTIDPosition)
		all = append(all, oldest)
	}
	// Archiving may be enabled later. Its binary logs extend a backup only if the timeline relates the two.
	if b := view.Status.Backup; b != nil && !view.Cluster.Archiving().Enabled {
		oldest, _ := view.Snapshot.Timeline.Parse(b.OldestGTIDPosition)
		all = append(all, oldest)
	}
	if len(all) == 0 {
		return []gtid.Set{{}}
	}
	return all
}
