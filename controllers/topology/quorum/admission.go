package quorum

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// updateAdmitted maintains the admitted list. It needs an agreed view: without one, any admitted instance may hold the
// only copy of a commit.
func updateAdmitted(p *plan.Plan, v View) {
	g := p.Status.GroupReplication
	g.Admitted = slices.DeleteFunc(g.Admitted, func(name string) bool { return v.Member(name) == nil && departed(p, v, name) })
	for _, m := range v.Members {
		// A manager with an old copy of the Cluster may have joined.
		if p.Instance(m.Instance) != nil {
			admit(p, m.Instance)
		}
	}
	if slices.ContainsFunc(g.Admitted, func(name string) bool { return joining(p, v, name) }) {
		return
	}
	for _, name := range p.Status.InstanceNames {
		if !slices.Contains(g.Admitted, name) && mayJoin(p, name) {
			admit(p, name)
			return
		}
	}
}

func admit(p *plan.Plan, names ...string) {
	g := p.Status.GroupReplication
	g.Admitted = slices.Compact(slices.Sorted(slices.Values(slices.Concat(g.Admitted, names))))
}

// departed reports whether an instance outside the view will not come back with its present data.
func departed(p *plan.Plan, v View, name string) bool {
	i := p.InstanceOrEmpty(name)
	switch {
	case emptied(p, i):
		return true
	case p.Discarding(name):
		return i.Pod == nil || i.Stopping() && i.Report != nil
	case !p.Status.Leaves(name):
		return false
	case i.Pod == nil:
		return true
	case i.Report == nil || i.Report.Role.Name != protocol.RoleLeaving:
		// It may not know yet, and rejoin.
		return false
	case excluded(p.View, name):
		return true
	}
	// The others may have its last commits only in memory.
	if p.Instance(v.Primary).Report.MySQL.Executed.Contains(i.Report.MySQL.Held().BySource(v.Name)) {
		return true
	}
	p.Recheck(time.Second)
	return false
}

// emptied reports whether an instance's data is known to be gone. A clone that is restarting is no proof: it may have
// been copied before the group was recovered.
func emptied(p *plan.Plan, i *snapshot.Instance) bool {
	if i.Report != nil && i.Report.Provision != nil {
		if step := i.Report.Provision.Step; step == protocol.StepWaiting || step == protocol.StepCloning || step == protocol.StepAwaitingAdoption {
			return true
		}
	}
	return p.Discarded(i) || i.Pod == nil && !hasDataVolume(i)
}

func hasDataVolume(i *snapshot.Instance) bool {
	return slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return v.Name == i.Name })
}

// mayJoin reports whether an instance has its data and nothing keeps it out of the group.
func mayJoin(p *plan.Plan, name string) bool {
	i := p.Instance(name)
	return groupOf(p.View, i) != nil && !i.Stopping() && !p.Status.Leaves(name) &&
		!p.Discarding(name) && !p.Fenced(name) && !p.Diverged(name) && !excluded(p.View, name)
}

// joining reports whether an admitted instance is joining the group. One that fails to join does not block others.
func joining(p *plan.Plan, v View, name string) bool {
	if m := v.Member(name); m != nil {
		return m.State == api.MemberRecovering
	}
	if !mayJoin(p, name) {
		return false
	}
	m := p.Instance(name).Report.Membership
	return m == nil || m.JoinProblem == ""
}

// keepMembers undoes the removal of instances that are still needed, so that they have a Pod. The scale-down resumes
// later.
func keepMembers(p *plan.Plan, names ...string) {
	for _, name := range names {
		if !p.IsMember(name) && hasDataVolume(p.InstanceOrEmpty(name)) {
			p.Status.InstanceNames = p.Names(func(i *snapshot.Instance) bool { return i.Name == name || p.IsMember(i.Name) })
		}
	}
}
