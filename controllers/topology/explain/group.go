package explain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/group"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func describeGroup(p *plan.Plan, e *Explanation) {
	g := group.Agreed(p.View)
	if g == nil {
		e.Group = "no majority of members reports the same view and primary"
		return
	}
	online := 0
	for _, m := range g.Members {
		if m.State == api.MemberOnline {
			online++
		}
	}
	e.Group = fmt.Sprintf("a majority agrees on view %s: %d of %d members are ONLINE, and %s is the primary", g.View, online, len(g.Members), g.Primary())
}

// groupHad returns what the group is known to have committed.
func groupHad(p *plan.Plan) gtid.Set {
	had := p.LastSeen()
	for _, i := range p.Snapshot.Instances {
		if i.Report.Group().Joined() {
			had = had.Union(i.Report.MySQL.Executed)
		}
	}
	return had
}

// groupFailover returns the decision once the group has reacted to the loss of its primary.
func groupFailover(p *plan.Plan, v health.Verdict) []Step {
	s := *p.Snapshot
	s.Fresh, s.Cluster, s.Instances = true, s.Cluster.DeepCopy(), slices.Clone(s.Instances)
	p.Status.DeepCopyInto(&s.Cluster.Status)
	lost, winner := p.Status.CurrentPrimary, group.Successor(p.View)
	if p.RequestedPrimary() != "" {
		s.Cluster.Status.TargetPrimary = lost
	}
	for n := range s.Instances {
		if i := &s.Instances[n]; i.Name == lost {
			markDead(i)
		} else if i.Report.Group().Joined() {
			afterElection(i, lost, winner)
		}
	}
	assuming := lost + " fails now"
	if v.State == health.Failed {
		assuming = lost + " does not come back"
	}
	o := outcomeOf(&s, decide.Run(s))
	if winner == "" {
		return []Step{{assuming + ", which leaves no majority", o}}
	}
	o.Winner = winner
	return []Step{{assuming + ", and the group elects the member with the lowest version and server UUID", o}}
}

// markDead modifies an instance so that it appears dead.
func markDead(i *snapshot.Instance) {
	i.Report, i.Age, i.Asked = nil, 0, true
	if i.Pod != nil {
		pod := *i.Pod
		pod.Ready, pod.Running = false, false
		i.Pod = &pod
	}
}

// afterElection gives a member the report that it has once the primary is expelled. Without a winner, it has left.
func afterElection(i *snapshot.Instance, lost, winner string) {
	report, mysql, g := *i.Report, *i.Report.MySQL, *i.Report.MySQL.Group
	g.Members = slices.DeleteFunc(slices.Clone(g.Members), func(m protocol.GroupMember) bool { return m.Instance == lost })
	for n := range g.Members {
		g.Members[n].Primary = g.Members[n].Instance == winner
	}
	g.View = nextView(g.View)
	if winner == "" {
		g.State, g.View, g.Members = api.MemberError, "", nil
	}
	mysql.ReadOnly, mysql.SuperReadOnly = i.Name != winner, i.Name != winner
	mysql.Group, report.MySQL, i.Report = &g, &mysql, &report
}

func nextView(v protocol.ViewID) protocol.ViewID {
	incarnation, text, _ := strings.Cut(string(v), ":")
	n, _ := strconv.ParseUint(text, 10, 64) // an unreadable number counts as 0
	return protocol.ViewID(fmt.Sprintf("%s:%d", incarnation, n+1))
}

// groupRemedies are the remedies for a group without a primary, by the condition's reason.
var groupRemedies = map[string]string{
	api.ReasonQuorumLost:        "bring back (or unfence) the named instances, and the group restarts automatically; or make sure that they are off, and continue without them with kubectl cnmsql group recover",
	api.ReasonNoAgreedView:      "the group elects a primary by itself while a majority is left; if this lasts, bring back the missing instances, and check the network between them and from the operator",
	api.ReasonNoSafeCandidate:   "no instance holds the transactions of all others; choose one with kubectl cnmsql accept-loss",
	api.ReasonBootstrapRefused:  "bring back the named instances or volumes; only if no volume is left, delete the Cluster and recreate it from a backup",
	api.ReasonVolumeNotWritable: remedies[api.ReasonVolumeNotWritable],
}

func groupRemedy(st *api.ClusterStatus, reason string) string {
	if t := st.PendingTransition(); t != nil && t.To != "" && reason != api.ReasonQuorumLost {
		return ""
	}
	return groupRemedies[reason]
}
