package quorum

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

func recordedHistory(p *plan.Plan) protocol.GroupHistory {
	return protocol.GroupHistory{Recoveries: p.Status.GroupReplication.Recoveries}
}

// latestHistory returns the history with the user's latest recovery, from the status or from a volume.
func latestHistory(p *plan.Plan) protocol.GroupHistory {
	latest := recordedHistory(p)
	for _, i := range p.Snapshot.Instances {
		if h := i.Report.GroupHistory(); h != nil && !excluded(p.View, i.Name) && h.Supersedes(latest) {
			latest = *h
		}
	}
	return latest
}

// adoptHistory adds the recoveries that the status has lost. It is only for the history of a running group, or of one
// that is about to start: its members take over what the status lists.
func adoptHistory(p *plan.Plan, h protocol.GroupHistory) {
	if all := recordedHistory(p).Merge(h); !all.Equal(recordedHistory(p)) {
		p.Status.GroupReplication.Recoveries = all.Recoveries
	}
}

// restoreHistory takes the recoveries from the volumes of the agreed view.
func restoreHistory(p *plan.Plan, v View) {
	for _, m := range v.Members {
		if r := p.InstanceOrEmpty(m.Instance).Report; r.GroupHistory() != nil && r.Group().Joined() && sameGroup(r.Group().View, v.ID) {
			adoptHistory(p, *r.GroupHistory())
		}
	}
}

// restoreExclusions excludes the instances whose volumes show that they hold what a recovery gave up. An instance that
// does not report is not excluded: it may be the one with the latest data, so a bootstrap must wait for it.
func restoreExclusions(p *plan.Plan, group protocol.GroupHistory) {
	if t := pendingBootstrap(p.View); t != nil && t.To != "" {
		return // The target may not have recorded this recovery yet.
	}
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		g, own := groupOf(p.View, i), i.Report.GroupHistory()
		if g == nil || g.Joined() || own == nil || !p.IsMember(i.Name) || excluded(p.View, i.Name) {
			continue
		}
		held := i.Report.MySQL.Held()
		if shared := own.Shared(group, held); !shared.Equal(held) {
			p.Status.GroupReplication.Excluded = append(p.Status.GroupReplication.Excluded, api.ExcludedMember{Instance: i.Name, GTIDSet: shared.String()})
		}
	}
}
