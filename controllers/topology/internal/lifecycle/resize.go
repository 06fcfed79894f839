package lifecycle

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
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
