package failover

import (
	"cmp"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// startMargin is how long before its failure a server may have started, and still count as starting. A new primary's
// failure timer starts only once it has been promoted.
const startMargin = time.Minute

// openingLimit is how long a server that accepts connections still counts as starting. What keeps it read-only for longer
// is not slowness, and may need a new Pod.
const openingLimit = 90 * time.Second

// startsSlowly reports whether the failed primary's server is starting, and still within spec.maxStartDelay. Unless a
// replica takes over, a new Pod would only repeat that start.
func startsSlowly(p *plan.Plan) bool {
	i, failing := p.Primary(), p.Status.PrimaryFailingSince
	if i == nil || i.Report == nil || failing == nil {
		return false
	}
	server := i.Report.Server
	limit := time.Duration(cmp.Or(p.Cluster.Spec.MaxStartDelay, api.DefaultMaxStartDelay)) * time.Second
	if server.State == protocol.ServerRunning {
		limit = min(limit, openingLimit)
	}
	runs := server.State == protocol.ServerStarting || server.State == protocol.ServerRunning
	// The start is by the node's clock, so the limit counts from the failure.
	return runs && failing.Sub(server.Since) < startMargin && p.Snapshot.Now.Sub(failing.Time) < limit
}

// hasRunningCandidate reports whether a replica runs that an election might choose.
func hasRunningCandidate(p *plan.Plan) bool {
	return len(p.Names(func(i *snapshot.Instance) bool {
		excluded := i.Name == p.Status.CurrentPrimary || p.Diverged(i.Name) || p.Cluster.Spec.NeverPromotes(i.Name)
		return !excluded && i.Running() && !i.DataGone()
	})) > 0
}
