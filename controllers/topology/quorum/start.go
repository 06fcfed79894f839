package quorum

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// restoreMembers rebuilds the admitted list if the status has lost it: any instance with a volume may have been a
// member. It reports whether the members are known.
func restoreMembers(p *plan.Plan) bool {
	g := p.Status.GroupReplication
	switch {
	case p.Status.CurrentPrimary != "":
		if g.Bootstrapped = true; len(g.Admitted) == 0 {
			admit(p, p.Names(func(i *snapshot.Instance) bool { return p.IsMember(i.Name) && hasDataVolume(i) })...)
			admit(p, p.Status.CurrentPrimary)
		}
	case p.Pending() != nil:
	case inherit(p):
		// From now on no manager initializes an empty server.
		g.Bootstrapped = true
		admit(p, p.Status.InstanceNames...)
		if a := p.Status.Adoption; a != nil && a.Primary != "" {
			admit(p, a.Primary) // awaited even if its volume is gone
		}
	default:
		return false
	}
	return true
}

// restorePrimary names the primary of a running group in a status that has lost it, if only the other members report.
// It then keeps its label, or is replaced as any primary that the operator cannot reach.
func restorePrimary(p *plan.Plan) {
	if p.Status.CurrentPrimary != "" || p.Pending() != nil || p.Hibernated() {
		return
	}
	if v, ok := followedUnseen(p.View); ok {
		recordView(p, v)
		mirror(p, v)
		restoreHistory(p, v)
	}
}

// inherit adds the instances that have volumes as members, once no adoption is left to commit.
func inherit(p *plan.Plan) bool { return p.Snapshot.Adoption == nil && primary.Inherit(p) }

// StatusLost is the rule for a status without a primary when the Cluster had data. A running group was mirrored by
// Observe; a stopped one is bootstrapped as after an outage. No empty primary is created.
func StatusLost(p *plan.Plan) bool {
	switch {
	case p.Status.CurrentPrimary != "" || p.Pending() != nil:
		return false
	case primary.RefuseEmptyVolumes(p):
	case inherit(p):
		if !GroupDown(p) {
			reportNoView(p)
		}
	case primary.Adopt(p) || primary.AwaitDeletedClaims(p) || primary.RefuseEmptyPrimary(p):
	case p.Status.GroupReplication.Bootstrapped:
		primary.RefuseBootstrap(p, "the status names no primary although the Cluster once had data, and its PVCs are gone; "+
			"restore them, or delete the Cluster and recreate it from a backup")
	default:
		return false
	}
	return true
}

// NoPrimary is the rule for a new Cluster: it admits the first instance and makes it the target of a bootstrap.
func NoPrimary(p *plan.Plan) bool {
	if !primary.NoPrimaryYet(p) {
		return false
	}
	if t := p.Pending(); t != nil {
		admit(p, t.To)
	}
	return true
}
