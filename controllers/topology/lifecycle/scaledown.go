package lifecycle

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/volumes/claims"
)

// scaleDown removes replicas one at a time, in the order of removalRank. Each may be the only one with the latest
// acknowledged commits, so it leaves only while others can replace it. It first stops receiving, which makes its GTID
// set final, and is removed once enough others have that set. Until then it is a member, also in a failover.
//
// Scaling to one instance leaves no failover target, so no replica needs those commits. All are removed together, so
// that an incomplete one is never left to be promoted. Members of a group still leave in turn.
func scaleDown(p *plan.Plan) {
	told := p.Status.LeavingInstance
	p.Status.LeavingInstance = ""
	if len(p.Status.InstanceNames) <= Wanted(p) && retiring(p) == "" || p.Snapshot.SpecProblem != "" {
		return
	}
	if len(p.Status.InstanceNames) <= Wanted(p) && told != retiring(p) {
		told = "" // its scale-down was reverted
	}
	quorum := p.Judge.Traits().Quorum
	if sourceProblem(p) != "" {
		if quorum && p.Pending() == nil && told != p.Status.CurrentPrimary && p.Judge.Primary().Unreachable {
			// Its departure changes the view, and for a moment the members' reports disagree.
			p.Status.LeavingInstance = told
		}
		return
	}
	if why := claims.Deleted(p.AllKeptClaims()); why != "" {
		// The instance that would leave may have the only volume that lasts.
		p.AddWait("no instance is removed while " + why)
		return
	}
	others := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return name == p.Status.CurrentPrimary })
	slices.SortStableFunc(others, func(a, b string) int { return removalRank(p, a, told) - removalRank(p, b, told) })
	from := len(others) - 1
	if Wanted(p) == 1 && !quorum {
		from = 0
	}
	leave, stay := others[from:], others[:from]
	if n := slices.IndexFunc(leave, p.Fenced); n >= 0 {
		p.AddWait(fmt.Sprintf("%s is not removed while it is fenced: unfence it first (kubectl cnmsql fence off %s %s)", leave[n], p.Cluster.Name, leave[n]))
		return
	}
	switch name := leave[0]; p.Standing(name).Removal(stay, told == name) {
	case plan.Remove:
		p.Status.InstanceNames = slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(n string) bool { return slices.Contains(leave, n) })
	case plan.Leave:
		p.Status.LeavingInstance = name
	case plan.Keep:
	}
}

// removalRank is highest for the replica to remove first; among equals the newest goes. The one that is already leaving
// stays first: it has stopped replicating, which can hide the fault that it was chosen for.
func removalRank(p *plan.Plan, name, leaving string) int {
	i := p.Instance(name)
	_, problem := health.Problem(i)
	switch r := p.Standing(name).Replica(); {
	case name == leaving:
		return 5
	case name == retiring(p):
		return 4
	case p.Diverged(name):
		return 3
	case slices.Contains(p.Status.ReplicationBrokenInstances, name):
		return 2
	case problem == api.ReasonServerDoesNotStart || r.NeedsRestart || (r.Outside || p.Status.Down(name)) && !p.Fenced(name):
		return 1
	}
	return 0
}
