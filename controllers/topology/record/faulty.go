package record

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// A replica that cannot replicate gets the same entry as one in failoverPolicy.neverPromote, for as long as its fault
// lasts. It may not know what it has acknowledged, so the primary's binary log stands in for that.
//
// A replica that is merely unreachable gets none: its receiver may reconnect and acknowledge without its manager.

// faultOf returns why a replica should be excluded; empty if it should not, or could not be kept from acknowledging.
func faultOf(p *plan.Plan, i *snapshot.Instance) api.NonAckerFault {
	switch _, outrun := health.NeedsPurged(p.View, i); {
	case p.Diverged(i.Name) && i.Running():
		return api.NonAckerDiverged
	case outrun && i.Report != nil:
		return api.NonAckerBinlogsPurged
	case p.Status.Down(i.Name) && (i.Report != nil && hasVolumeLock(i) && !i.Report.Hung() || runsNowhere(p, i)):
		return api.NonAckerDown
	}
	return ""
}

// hasVolumeLock reports whether the manager that reports is the only one that can run the instance's server.
func hasVolumeLock(i *snapshot.Instance) bool {
	return i.Joined() || i.Report != nil && i.Report.Provision.Step == protocol.StepCloning
}

// runsNowhere reports whether no Pod of an instance is left that could run its server. The next one begins with a
// consistent read of the Cluster.
func runsNowhere(p *plan.Plan, i *snapshot.Instance) bool {
	nodes, known := health.LiveNodes(p.View, i.Name)
	return known && len(nodes) == 0 && i.Report == nil
}

// withFault returns a replica's entry with its present fault. The entry is new if only the fault calls for one.
func withFault(p *plan.Plan, i *snapshot.Instance, entry api.NonAcker) api.NonAcker {
	fault, confirmed := faultOf(p, i), entry.State != api.NonAckerStopping
	settled := p.Pending() == nil && p.Status.PrimaryFailingSince == nil
	switch {
	case !p.Cluster.SemiSyncEnabled():
		entry.Fault = ""
	case entry.Instance == "":
		if fault != "" && settled && p.SemiSync() && p.PrimaryWritable() && ackersHolding(p, gtid.Set{}) >= durability.CopiesNeeded(p.View) {
			// metadata.generation would repeat, and the confirmation of an earlier entry would count for this one.
			return api.NonAcker{Instance: i.Name, Generation: p.Snapshot.Now.UnixMicro(), State: api.NonAckerStopping, Fault: fault}
		}
	case fault != "":
		entry.Fault = fault
	case !confirmed, back(i) && !p.Diverged(i.Name) && (settled || p.PrimaryLeads()):
		// One that returns during a failover stays excluded: it may report a lost relay log.
		entry.Fault = ""
	}
	return entry
}

// advanceFaulty is advance for an entry with a fault. Each step relies on the previous one having been stored.
func advanceFaulty(p *plan.Plan, i *snapshot.Instance, entry api.NonAcker) api.NonAcker {
	if entry.State == api.NonAckerExcluded {
		return entry
	}
	switch held, err := p.Snapshot.Timeline.Parse(entry.GTIDSet); {
	case entry.State == api.NonAckerStopping:
		if hasVolumeLock(i) && i.Report.Role.NonAcker == entry.Generation || entry.Fault == api.NonAckerDown && runsNowhere(p, i) {
			entry.State = api.NonAckerStopped
			p.Recheck(time.Second)
		}
		return entry
	case err != nil || p.Cluster.Status.PrimaryTransition != nil || !p.PrimaryWritable():
		// The next primary may never have all of it.
		entry.GTIDSet = ""
		return entry
	case entry.GTIDSet != "":
		return excludeIfHeld(p, entry, held)
	case !p.Snapshot.Fresh:
		// The primary's last report may predate the replica's last acknowledgement.
		p.Decision.Refresh = p.Decision.Refresh || ackersHolding(p, gtid.Set{}) >= durability.CopiesNeeded(p.View)
		return entry
	}
	primary := p.Primary().Report.MySQL
	logged := primary.Executed.Union(primary.Committing)
	entry.GTIDSet = logged.String()
	return excludeIfHeld(p, entry, logged)
}
