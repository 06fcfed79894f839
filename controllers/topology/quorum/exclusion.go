package quorum

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// exclude keeps instances out of a group that restarts from base without some of their transactions.
func exclude(p *plan.Plan, names []string, base gtid.Set) {
	g := p.Status.GroupReplication
	for _, name := range names {
		if !excluded(p.View, name) {
			g.Excluded = append(g.Excluded, api.ExcludedMember{Instance: name, GTIDSet: base.String()})
		}
	}
	narrowExclusions(p, base)
	g.RecordRecovery(metav1.NewTime(p.Snapshot.Now), base.String())
}

// narrowExclusions limits what excluded instances may hold to what the group restarts from.
func narrowExclusions(p *plan.Plan, base gtid.Set) {
	for n := range p.Status.GroupReplication.Excluded {
		e := &p.Status.GroupReplication.Excluded[n]
		e.GTIDSet = common(e).Intersect(base).String()
	}
}

// common is the history that an excluded instance shares with the group; empty if the record cannot be parsed.
func common(e *api.ExcludedMember) gtid.Set {
	set, err := gtid.Parse(e.GTIDSet)
	if err != nil {
		return gtid.Set{}
	}
	return set
}

// endExclusion drops an instance's exclusion and its divergence mark.
func endExclusion(p *plan.Plan, name string) {
	g := p.Status.GroupReplication
	if g.Excluded = slices.DeleteFunc(g.Excluded, func(e api.ExcludedMember) bool { return e.Instance == name }); len(g.Excluded) == 0 {
		g.Excluded = nil
	}
	unmark(p, name)
}

func unmark(p *plan.Plan, name string) {
	p.SetDivergence(slices.DeleteFunc(p.Status.Divergence, func(d api.Divergence) bool { return d.Instance == name }))
}

// checkExcluded readmits the excluded instances that hold nothing beyond their record, and marks the others as
// diverged. Those stay excluded until their data is gone.
func checkExcluded(p *plan.Plan) {
	if t := pendingBootstrap(p.View); t != nil && t.To != "" {
		return // The target was chosen without them.
	}
	for _, e := range slices.Clone(p.Status.GroupReplication.Excluded) {
		i := p.Instance(e.Instance)
		g := groupOf(p.View, i)
		if g == nil || p.Discarding(e.Instance) {
			continue
		}
		switch more := i.Report.MySQL.Held().Minus(common(&e)).Minus(i.Report.MySQL.WithoutData); {
		case !more.IsEmpty():
			p.MarkDiverged(i.Name, p.Status.CurrentPrimary, more)
			p.SetDivergence(p.Status.Divergence)
		case g.Joined():
			// It can still receive transactions of the old group.
		default:
			endExclusion(p, i.Name)
			p.Event(api.EventMemberReadmitted, "%s has no transactions that the recovered group lacks, and may rejoin", i.Name)
		}
	}
}

// recordErrant marks the instances that report errant transactions, and drops the marks and exclusions of data that is
// gone. A mark also ends once the primary has the transactions, unless their GTIDs were reused.
func recordErrant(p *plan.Plan, v View) {
	for _, e := range slices.Clone(p.Status.GroupReplication.Excluded) {
		if i := p.InstanceOrEmpty(e.Instance); v.Member(i.Name) == nil && (emptied(p, i) || !p.IsMember(i.Name) && i.Pod == nil) {
			endExclusion(p, i.Name)
		}
	}
	executed := p.Instance(v.Primary).Report.MySQL.Executed
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		switch {
		case excluded(p.View, i.Name):
		case emptied(p, i) || !p.IsMember(i.Name):
			unmark(p, i.Name)
		case i.Running() && i.Joined():
			errant := i.Report.Role.Errant.Union(p.Errant(i.Name)).Intersect(i.Report.MySQL.Held()).Minus(executed).Minus(i.Report.MySQL.WithoutData)
			if errant.IsEmpty() {
				unmark(p, i.Name)
			} else {
				p.MarkDiverged(i.Name, v.Primary, errant)
			}
		}
	}
	p.SetDivergence(p.Status.Divergence)
}
