package explain

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
)

// describeLease adds the lease and, with fencing by acknowledgements, whether a failover would wait for it.
func describeLease(p *plan.Plan, e *Explanation) {
	e.Lease = p.Snapshot.Lease.String()
	if !p.Cluster.FencesByAcknowledgements() || p.Status.CurrentPrimary == "" {
		return
	}
	if !p.MayRevoke() {
		e.Fencing = "by the lease, because the primary of a replica cluster needs no acknowledgements"
		return
	}
	if f := failover.Fallback(p.View); f.Applies() {
		e.Fencing, e.Fallback = fmt.Sprintf("by the lease (%s): %s", f.Cause, f.Why), f.Cause
		return
	}
	e.Fencing = fmt.Sprintf("by acknowledgements, after %s without contact", p.Cluster.Spec.FailureTimeout())
}

// fencedWhen describes what a failover of the primary waits for.
func fencedWhen(p *plan.Plan) string {
	if p.MayRevoke() && !failover.Fallback(p.View).Applies() {
		return "its replicas have stopped acknowledging"
	}
	return "its lease has expired"
}
