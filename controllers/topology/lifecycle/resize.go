package lifecycle

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// resizePoll is how soon the timeout of an offline expansion is noticed. Its completion wakes the reconciler.
const resizePoll = 5 * time.Second

// awaitsExpansion reports whether an instance's Pod must not be recreated yet, because a volume is being expanded
// offline. It never delays an instance that a failover or another missing instance may need.
func awaitsExpansion(p *plan.Plan, i *snapshot.Instance) bool {
	n := slices.IndexFunc(i.Volumes, func(v snapshot.Volume) bool { return v.Expanding })
	if n < 0 || p.Pending() != nil {
		return false
	}
	for _, name := range p.Status.InstanceNames {
		if other := p.Instance(name); name != i.Name && (other == nil || other.Pod == nil || !p.PrimaryLeads()) {
			return false
		}
	}
	p.AddWait(i.Name + " stays stopped while PVC " + i.Volumes[n].Name + " is expanded")
	p.Recheck(resizePoll)
	return true
}

// needsDiskSpace reports whether an instance is to stop for an offline expansion, and is full or does not start. It must not
// wait for a healthy primary, which may be full too, or be this instance. A primary with replicas is left out: it fails over
// once one of them has disk space, and is expanded as a replica.
func needsDiskSpace(p *plan.Plan, name string) bool {
	i := p.Instance(name)
	if i == nil || i.Report == nil || !slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return v.StopsPod }) {
		return false
	}
	if name == p.Status.CurrentPrimary && len(p.Status.InstanceNames) > 1 {
		return false
	}
	problem, _ := health.Problem(i)
	return problem != "" && !i.Running() || slices.ContainsFunc(i.Report.Volumes, func(v protocol.Volume) bool { return v.Full })
}

// cannotStayStopped blocks a stop that awaitsExpansion would end at once. Each instance is stopped only once.
func cannotStayStopped(p *plan.Plan, name string) string {
	for _, other := range p.Status.InstanceNames {
		switch i := p.Instance(other); {
		case other == name:
		case i == nil || i.Pod == nil || i.Stopping():
			return other + " is not back yet"
		case !p.PrimaryLeads():
			return "the primary is not " + p.Serving()
		}
	}
	return ""
}
