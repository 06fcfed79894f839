package record

import (
	"slices"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// recordKnown records which instances the primary asks to confirm its lease. Removing one takes effect at once, because
// that only makes it ineligible. Adding one needs the primary's report.
//
// status.primaryKnowsID changes whenever the primary may skip another replica. That invalidates every report from an
// earlier status, after which the primary could still see the status in which it skips the replica.
func recordKnown(p *plan.Plan) {
	removed := false
	if i := p.Primary(); i.Leads(p.Status) && len(i.Report.Lease.Peers) > 0 {
		addKnown(p, i.Report.Lease)
		removed = removeDown(p)
	}
	if removed || len(added(p.Cluster.Status.SkippedPeers(), p.Status.SkippedPeers())) > 0 {
		// A counter would repeat after the status is lost.
		p.Status.PrimaryKnowsID = max(p.Status.PrimaryKnowsID+1, p.Snapshot.Now.UnixMicro())
	}
}

// addKnown adds the peers of the primary's report, and removes the instances that no longer exist.
func addKnown(p *plan.Plan, l protocol.Lease) {
	current, skipped := l.PeersID == p.Status.PrimaryKnowsID, p.Cluster.Status.SkippedPeers()
	p.Status.PrimaryKnows = slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool {
		asked := current && slices.Contains(l.Peers, name) && !slices.Contains(skipped, name)
		return name != p.Status.CurrentPrimary && !asked && !slices.Contains(p.Status.PrimaryKnows, name)
	})
}

// removeDown removes the replicas that are down, and reports whether there were any. It removes none if commits would
// then have too few ackers. Writes are blocked anyway in that case, and a replica that returns may be the only one with
// every acknowledged commit.
func removeDown(p *plan.Plan) bool {
	up := slices.DeleteFunc(slices.Clone(p.Status.PrimaryKnows), p.Status.Down)
	ackers := slices.DeleteFunc(slices.Clone(up), func(name string) bool {
		return name == p.Status.CurrentPrimary || p.Status.NonAcker(name).Instance != ""
	})
	if len(up) == len(p.Status.PrimaryKnows) || len(ackers) < durability.MinAckers(p.Cluster) || p.Status.PrimaryTransition != nil {
		return false
	}
	p.Status.PrimaryKnows = up
	return true
}
