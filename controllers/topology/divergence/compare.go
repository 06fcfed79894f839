package divergence

import (
	"maps"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// markDisowned marks every instance that holds a disowned transaction as diverged, with or without a live primary.
func markDisowned(p *plan.Plan) {
	disowned := Disowned(p.View)
	if disowned.IsEmpty() {
		return
	}
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		if !i.Running() || !i.Joined() || i.Name == p.Status.CurrentPrimary || p.Discarded(i) {
			continue
		}
		if held := i.Report.MySQL.Held().Intersect(disowned).Minus(i.Report.MySQL.WithoutData); !held.IsEmpty() {
			p.MarkDiverged(i.Name, p.Status.CurrentPrimary, held.Union(p.Errant(i.Name)))
		}
	}
	p.SetDivergence(p.Status.Divergence)
}

// Record marks instances that hold errant transactions. Without a live primary there is nothing to compare
// with, so nothing is marked by comparison or cleared. An instance that holds more than the primary's known
// transactions still must not be promoted until the primary has responded or failed.
func Record(p *plan.Plan) {
	primary := p.Primary()
	live := primary.Leads(p.Status) && p.Pending() == nil
	var kept []api.Divergence
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		mark := p.Divergence(i.Name)
		if i.Name == p.Status.CurrentPrimary {
			// The primary is marked only when it is replaced while holding transactions that no other instance has.
			if t := p.Pending(); mark != nil && t != nil && t.To != i.Name {
				kept = append(kept, *mark)
			}
			continue
		}
		if p.Discarded(i) {
			// The marked data is gone.
			continue
		}
		if live && i.Running() {
			mark = compare(p, i, primary, mark)
		}
		if mark != nil {
			kept = append(kept, *mark)
		}
	}
	p.SetDivergence(kept)
	markDisowned(p)
	if live {
		return
	}
	if known, problem := durability.PrimaryHistory(p.View); problem == "" {
		p.Suspects = slices.AppendSeq(p.Suspects, maps.Keys(UnknownToPrimary(p.View, known)))
	}
}

// compare checks a reachable instance against the live primary. A marked transaction stays marked until the primary has
// it.
func compare(p *plan.Plan, i, primary *snapshot.Instance, mark *api.Divergence) *api.Divergence {
	if reused := reusedGTIDs(i, primary); !reused.IsEmpty() {
		return p.NewDivergence(i.Name, primary.Name, reused, mark)
	}
	executed := primary.Report.MySQL.Executed
	errant := i.Report.MySQL.Errant(p.Snapshot.Timeline, executed, primary.Report.MySQL.ServerUUID)
	ahead := false
	if p.Status.FollowsSource() && !errant.IsEmpty() {
		errant, ahead = sourceLacks(p.View, i, errant), true
	}
	errant = errant.Union(p.Errant(i.Name).Union(rolledBack(p.View)).Intersect(i.Report.MySQL.Held()).Minus(executed).Minus(i.Report.MySQL.WithoutData))
	switch {
	case errant.IsEmpty() && ahead:
		p.Ahead = append(p.Ahead, i.Name)
		return nil
	case errant.IsEmpty():
		return compareByTimeline(p, i, primary, mark)
	}
	if mark == nil && (mayBeTruncated(p, i) || !hadBefore(p, i, primary, errant)) {
		p.Suspects = append(p.Suspects, i.Name)
		return nil
	}
	return p.NewDivergence(i.Name, primary.Name, errant, mark)
}

// mayBeTruncated reports whether a replaced MariaDB primary still has commits that wait for an acknowledgement. Its
// position includes them until its manager kills it and crash recovery removes them.
func mayBeTruncated(p *plan.Plan, i *snapshot.Instance) bool {
	m := i.Report.MySQL
	return p.Cluster.Spec.Flavor == api.FlavorMariaDB && m.Replication == nil && m.SemiSync.Waiting > 0
}

// rolledBack returns what the recorded rewinds removed. A replica that has reconnected to a rewound server still has these
// transactions in its received set, although that server lacks them.
func rolledBack(view *plan.View) gtid.Set {
	var removed gtid.Set
	for _, r := range view.Cluster.Status.Rewinds {
		removed = removed.Union(view.ParseOrEmpty(r.GTIDSet))
	}
	return removed
}

// reusedGTIDs returns everything that an instance holds if a reset of the binary log separates it from the primary.
func reusedGTIDs(i, primary *snapshot.Instance) gtid.Set {
	own, current := i.Report.MySQL, primary.Report.MySQL
	// The primary's report may predate a reset that the instance already knows.
	if own.SameHistory(current) || own.History > current.History && primary.Age > i.Age {
		return gtid.Set{}
	}
	return own.Held()
}

// compareByTimeline judges an instance that holds only GTIDs which the primary has. On MariaDB it may still be
// diverged.
func compareByTimeline(p *plan.Plan, i, primary *snapshot.Instance, mark *api.Divergence) *api.Divergence {
	if mark != nil && keepsMark(p.View, i) {
		return mark
	}
	if refused := refused(p.View, i); !refused.IsEmpty() {
		return p.NewDivergence(i.Name, primary.Name, refused, mark)
	}
	return nil
}

// hadBefore reports whether an instance had some of these transactions before the primary was last read, which proves
// that the primary lacks them. An instance that lost its received set no longer knows what the primary sent. If the
// instance was read later than the primary, its recorded set decides. If that is too old, it is recorded now and the
// primary's next report decides.
func hadBefore(p *plan.Plan, i, primary *snapshot.Instance, errant gtid.Set) bool {
	if primary.Age <= i.Age {
		return true
	}
	p.Recheck(time.Second)
	if p.LastRecorded(i.Name).Intersect(errant).IsEmpty() {
		// Transactions that are only in the relay log are never recorded.
		p.RecordNow = p.RecordNow || !i.Report.MySQL.Executed.Intersect(errant).IsEmpty()
		return false
	}
	// The status stores whole seconds.
	at := p.Status.GTIDExecutedUpdatedAt
	return at != nil && p.Snapshot.Now.Add(-primary.Age).Sub(at.Time) >= time.Second
}
