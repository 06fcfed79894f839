package group

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// disruptionBlocker returns why an instance must not leave the group now; empty if it may. size is the number of
// instances that the Cluster will have afterwards.
//
// A member that leaves shrinks the view, so the group would survive with fewer. But with three or more instances, the
// user expects every commit to be on a majority of them.
func disruptionBlocker(view *plan.View, name string, size int) string {
	if outside(view, name) {
		return ""
	}
	g := Agreed(view)
	if g == nil {
		return "no majority of members reports the same view"
	}
	rest := others(g, name)
	for _, m := range rest {
		if why := departure(view, m.Instance); why != "" {
			return m.Instance + " " + why + ", and has not left the group yet"
		}
		if m.State != api.MemberOnline {
			return fmt.Sprintf("%s is %s", m.Instance, m.State)
		}
		if outside(view, m.Instance) {
			return m.Instance + " is down, and the group has not noticed yet"
		}
	}
	if own := g.Member(name); own != nil && own.State == api.MemberOnline && size >= 3 && 2*len(rest) <= size {
		return fmt.Sprintf("only %d of %d instances would be ONLINE without it, which is no majority: repair, unfence or re-clone the others first", len(rest), size)
	}
	return ""
}

// removal returns the next step of a scale-down to size instances. told is set once the instance was asked to leave.
func removal(p *plan.Plan, name string, size int, told bool) plan.Removal {
	i, inView := p.Instance(name), Agreed(p.View).Member(name) != nil
	// An admitted instance may be joining right now. A running one is removed from the list once it has seen the
	// instruction to leave.
	mayJoin := p.Status.GroupReplication.Admits(name) && (!told || i.Running() && i.Joined() && !p.Diverged(name))
	if !inView && !mayJoin {
		return plan.Remove
	}
	p.Recheck(time.Second)
	if why := disruptionBlocker(p.View, name, size); why != "" && !told {
		p.AddWait(name + " is not removed yet: " + why)
		return plan.Keep
	}
	if need := membership(p.Primary()).MinMembers; inView && !told && len(others(Agreed(p.View), name)) < need {
		p.AddWait(fmt.Sprintf("%s is not removed yet: the primary still needs %d members, until it has read the new spec", name, need))
		return plan.Keep
	}
	return plan.Leave
}
