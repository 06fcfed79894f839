package core

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
)

// disowned is the archive's dead branch: transactions that a failover left behind. The status may be stale, so it
// excludes what the current primary is known to have, and what an instance promoted with an accepted loss holds.
func (p *pass) disowned() gtid.Set {
	a := p.st.ContinuousArchiving
	if a == nil || a.DisownedGTIDs == "" {
		return gtid.Set{}
	}
	set, err := gtid.Parse(a.DisownedGTIDs)
	if err != nil {
		return gtid.Set{} // The comparison with the primary's history still applies.
	}
	known, _ := p.primaryHistory()
	set = set.Minus(known).Minus(p.lastSeen()).Minus(p.sent())
	if t := p.pending(); t != nil && t.Cause == api.CauseAcceptedLoss {
		if i := p.s.instance(t.To); i.running() {
			set = set.Minus(i.Report.MySQL.Held())
		}
	}
	return set
}

// markDisowned marks every instance that holds a disowned transaction as diverged, with or without a live primary.
func (p *pass) markDisowned() {
	disowned := p.disowned()
	if disowned.IsEmpty() {
		return
	}
	for n := range p.s.Instances {
		i := &p.s.Instances[n]
		if !i.running() || !i.joined() || i.Name == p.st.CurrentPrimary || p.discarded(i) {
			continue
		}
		if held := i.Report.MySQL.Held().Intersect(disowned); !held.IsEmpty() {
			p.remark(i.Name, p.st.CurrentPrimary, held.Union(p.errant(i.Name)))
		}
	}
	p.keepMarks(p.st.Divergence)
}

// purgedUnarchived reports whether an instance's binary log lacks transactions that are not archived either. As the
// primary it would have to fetch them from a peer, or leave a gap. Heartbeat writes are never archived.
func (p *pass) purgedUnarchived(i *Instance) bool {
	a := p.st.ContinuousArchiving
	if a == nil || !a.Enabled || a.LastArchivedGTID == "" {
		return false
	}
	covered, err := gtid.Parse(a.LastArchivedGTID)
	return err == nil && !covered.Contains(i.Report.MySQL.Purged.WithoutSource(flavor.HeartbeatSource))
}
