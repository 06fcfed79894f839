package failover

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
)

// MayShareStall reports whether the primary's disk stalls, and another instance is not known to have written since.
func MayShareStall(view *plan.View, i *snapshot.Instance) bool {
	known := health.FailureTimeout(view) - health.TimeLeft(view)
	return hang.DiskStalls(view.Primary().Report) && !hang.WroteSince(i.Report, i.Age, known)
}

// awaitsWorkingDisk reports whether a primary with a stalled disk is kept because its successor's may have paused too,
// and then sets the outcome. It does not keep one that stops anyway, or that the user wants replaced.
func awaitsWorkingDisk(p *plan.Plan) bool {
	i := p.Primary()
	if i == nil || !hang.DiskStalls(i.Report) || i.Report.Server.State != protocol.ServerRunning || i.Stopping() ||
		!p.Snapshot.Lease.HeldBy(i.Name) || p.Fenced(i.Name) || p.RequestedPrimary() != "" {
		return false
	}
	wrote := p.Names(func(k *snapshot.Instance) bool { return p.IsMember(k.Name) && !MayShareStall(p.View, k) })
	if winner := election.Elect(withoutPrimary(p.Stored())).Winner; slices.Contains(wrote, winner) || winner == "" && len(wrote) > 0 {
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonVolumeNotWritable, "the primary %s cannot write: %s; it is replaced once a successor's test write succeeds, because all volumes may have paused; check the storage", i.Name, i.StorageProblem())
	p.Recheck(stalledRecheck)
	return true
}
