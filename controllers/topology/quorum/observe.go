package quorum

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Observe records the group in the status: its view and primary, and which instances are admitted, excluded or
// diverged. It runs before the rules.
func Observe(p *plan.Plan) {
	if p.Status.GroupReplication == nil {
		p.Status.GroupReplication = &api.GroupReplicationStatus{}
	}
	g := p.Status.GroupReplication
	if g.GroupName == "" && p.Snapshot.SpecProblem == "" {
		g.GroupName = p.Cluster.GroupSettings().GroupName
	}
	failover.LoadHistory(p)
	dropTransition(p)
	known := restoreMembers(p)
	if v, ok := Agreed(p.View); ok && known && !p.Hibernated() {
		recordView(p, v)
		mirror(p, v)
		restoreHistory(p, v)
		restoreExclusions(p, recordedHistory(p))
		recordErrant(p, v)
		checkExcluded(p)
		updateAdmitted(p, v)
	} else {
		if known {
			restorePrimary(p)
		}
		recordNoView(p)
		restoreExclusions(p, latestHistory(p))
		checkExcluded(p)
	}
	if pendingBootstrap(p.View) == nil {
		g.Restart = nil
	}
}

// dropTransition removes a transition that is over, or a bootstrap that hibernation has interrupted. Once all Pods are
// gone, no target can run it any more.
func dropTransition(p *plan.Plan) {
	stopped := p.Hibernated() && len(p.Names(func(i *snapshot.Instance) bool { return i.Pod != nil })) == 0
	if stopped && p.Pending() != nil {
		transition.Abort(p)
	}
	transition.Complete(p)
}

// recordView records an agreed view, except for its ID, which mirror must compare first.
func recordView(p *plan.Plan, v View) {
	g := p.Status.GroupReplication
	g.HasQuorum, g.Bootstrapped, g.PrimaryMember, g.Members = true, true, v.Primary, nil
	var size, online int32
	for _, m := range v.Members {
		if m.Instance == "" || slices.ContainsFunc(g.Members, func(o api.GroupMember) bool { return o.Instance == m.Instance }) {
			continue // The API server rejects duplicate keys, and with them the whole write.
		}
		role := api.MemberSecondary
		if m.Primary {
			role = api.MemberPrimary
		}
		g.Members = append(g.Members, api.GroupMember{Instance: m.Instance, State: m.State, Role: role, Reachable: m.State != api.MemberUnreachable})
		if size++; m.State == api.MemberOnline {
			online++
		}
	}
	g.ObservedViewMax, g.ObservedOnlineMax = max(g.ObservedViewMax, size), max(g.ObservedOnlineMax, online)
	if v.Protocol != "" {
		g.CommunicationProtocol = v.Protocol
	}
	if version := commonVersion(p, v); version != "" {
		g.CommunicationProtocolTarget = version
	}
}

// commonVersion is the server version once all instances are ONLINE with it and no rollout could still be reverted;
// otherwise empty. An older server could not join after the protocol was raised.
func commonVersion(p *plan.Plan, v View) string {
	if p.Status.Rollout.Open() {
		return ""
	}
	version := v.Member(v.Primary).Version
	for _, name := range slices.Concat(p.Status.InstanceNames, p.Status.GroupReplication.Admitted) {
		if m := v.Member(name); m == nil || m.State != api.MemberOnline || m.Version != version {
			return ""
		}
	}
	return version
}

// recordNoView starts the failure timer and, on evidence, clears hasQuorum. The reports disagree for a moment at every
// change of view or primary, which is no loss of quorum.
func recordNoView(p *plan.Plan) {
	if unasked(p.View) {
		return
	}
	majority := majorityAt(p.View) != ""
	switch t := p.Pending(); {
	case p.Status.CurrentPrimary == "" || p.Hibernated() || p.Waking() != nil:
		p.Status.PrimaryFailingSince = nil
	case t != nil && t.Kind == api.TransitionSwitchover && majority:
	case t != nil && t.Cause == api.CauseBootstrap:
	case p.Status.PrimaryFailingSince == nil:
		p.Status.PrimaryFailingSince = new(p.Now())
	}
	g := p.Status.GroupReplication
	if g.HasQuorum && (majority || onlyUnreachable(p.View)) {
		return
	}
	g.HasQuorum = false
	for n := range g.Members {
		name := g.Members[n].Instance
		g.Members[n] = api.GroupMember{Instance: name, State: ownState(p.View, p.InstanceOrEmpty(name))}
	}
}

// ownState is a member's state by its own report.
func ownState(view *plan.View, i *snapshot.Instance) api.GroupMemberState {
	switch g := groupOf(view, i); {
	case g != nil && g.State != "":
		return g.State
	case i.Pod != nil && i.Report == nil:
		return api.MemberUnreachable
	}
	return api.MemberOffline
}

// onlyUnreachable reports whether the fault may be the operator's: no server reports, but a Pod is Ready, which takes a
// majority.
func onlyUnreachable(view *plan.View) bool {
	all := view.Snapshot.Instances
	return !slices.ContainsFunc(all, func(i snapshot.Instance) bool { return groupOf(view, &i) != nil }) &&
		slices.ContainsFunc(all, func(i snapshot.Instance) bool { return i.Report == nil && i.Ready() })
}
