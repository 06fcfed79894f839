package group

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// makeWayForMajority recreates the Pod of a member that keeps a shrunk group from growing. An instance joins only if it
// reaches every member, so one partitioned member can keep out a majority whose instances reach each other.
//
// The primary refuses clients meanwhile, so no write is interrupted. The member leaves the group as in any restart. If it
// was the last one, the group is restarted as after an outage.
func makeWayForMajority(p *plan.Plan) {
	g := Agreed(p.View)
	if g == nil || shrunk(p.View) == "" || p.Pending() != nil || unsettled(g) != "" {
		return
	}
	if slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool {
		return departure(p.View, m.Instance) != "" || outside(p.View, m.Instance)
	}) {
		return
	}
	name, waiting := obstruction(p.View, g)
	if name == "" || !lifecycle.CanRecreate(p, name) {
		return
	}
	why := "it keeps " + strings.Join(waiting, ", ") + " from joining the group, which has too few members to accept writes"
	p.Act(plan.Action{Kind: plan.DeletePod, Instance: name, PodUID: p.Instance(name).Pod.UID, Why: why,
		Done: plan.OnDone(api.EventInstanceReplaced, "recreating Pod %s: %s; check the network between them", name, why)})
}

// stopLastMember recreates the Pod of a primary that cannot write, is alone in a shrunk group, and lacks transactions of an
// instance that has left. That instance could never join it. The group is then restarted as after an outage.
func stopLastMember(p *plan.Plan) {
	primary := p.Primary()
	if shrunk(p.View) == "" || len(seenBy(primary).Members) > 1 {
		return
	}
	held := primary.Report.MySQL.Held()
	ahead := p.Names(func(i *snapshot.Instance) bool {
		return mayJoin(p.View, i) && i.Report.MySQL.Held().Contains(held) && !held.Contains(i.Report.MySQL.Held())
	})
	if len(ahead) == 0 || !lifecycle.CanRecreate(p, primary.Name) {
		return
	}
	why := "it cannot write the transactions that it needs before " + strings.Join(ahead, ", ") + " can join the group"
	p.Act(plan.Action{Kind: plan.DeletePod, Instance: primary.Name, PodUID: primary.Pod.UID, Why: why,
		Done: plan.OnDone(api.EventInstanceReplaced, "recreating Pod %s: %s", primary.Name, why)})
}

// obstruction returns a member that must leave before enough instances can join, and those instances. It is empty if no
// member need leave, or if that would not help. As few members as possible leave, and the primary last.
func obstruction(view *plan.View, g *protocol.Group) (member string, waiting []string) {
	var leaving []string
	need, primary := minMembers(view), view.Primary()
	holdsAll := func(i *snapshot.Instance) bool { return i.Report.MySQL.Held().Contains(primary.Report.MySQL.Held()) }
	for _, set := range connectedSets(joiners(view, g.View)) {
		var unreached []string
		for _, m := range g.Members {
			if !allReach(set, m.Instance) {
				unreached = append(unreached, m.Instance)
			}
		}
		staying := len(g.Members) - len(unreached)
		switch {
		case len(set)+staying < need, staying == 0 && !slices.ContainsFunc(set, holdsAll):
		case len(unreached) == 0:
			return "", nil
		case leaving == nil || len(unreached) < len(leaving) || len(unreached) == len(leaving) && slices.Contains(leaving, primary.Name):
			leaving, waiting = unreached, nil
			for _, i := range set {
				waiting = append(waiting, i.Name)
			}
		}
	}
	if leaving == nil {
		return "", nil
	}
	return leaving[max(slices.IndexFunc(leaving, func(name string) bool { return name != primary.Name }), 0)], waiting
}

// joiners returns the instances that have stayed outside a view for a while, and that only the network may keep out.
func joiners(view *plan.View, id protocol.ViewID) []*snapshot.Instance {
	var all []*snapshot.Instance
	for _, name := range view.Status.InstanceNames {
		i := view.Instance(name)
		if r := membership(i).Reach; r != nil && r.View == id && mayJoin(view, i) {
			all = append(all, i)
		}
	}
	return all
}

// mayJoin reports whether an instance runs outside the group, is admitted, and has no fault of its own.
func mayJoin(view *plan.View, i *snapshot.Instance) bool {
	if !i.Running() || seenBy(i).Joined() {
		return false
	}
	allowed := view.Status.GroupReplication.Admits(i.Name) && !excluded(view, i.Name) && departure(view, i.Name) == ""
	return allowed && fault(i) == "" && i.StorageProblem() == ""
}

// connectedSets returns every set of joiners that all reach each other. A group has at most nine instances.
func connectedSets(joiners []*snapshot.Instance) [][]*snapshot.Instance {
	sets := [][]*snapshot.Instance{nil}
	for _, i := range joiners {
		for _, set := range sets {
			misses := func(other *snapshot.Instance) bool { return !reaches(i, other.Name) }
			if allReach(set, i.Name) && !slices.ContainsFunc(set, misses) {
				sets = append(sets, append(slices.Clone(set), i))
			}
		}
	}
	return sets[1:]
}

func reaches(joiner *snapshot.Instance, name string) bool {
	return slices.Contains(membership(joiner).Reach.Peers, name)
}

func allReach(joiners []*snapshot.Instance, name string) bool {
	return !slices.ContainsFunc(joiners, func(i *snapshot.Instance) bool { return !reaches(i, name) })
}
