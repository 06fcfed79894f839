package agent

import (
	"time"

	"cnmsql.co/operator/instance/pace"
)

// routes estimates whether the -rw Service may still route to this instance. A former primary that admitted those clients
// would serve them a replica's stale reads.
type routes struct {
	// primaryAt is when the instance was last seen to be the primary, and outageAt when the API server was last seen to be
	// unreachable. wasPrimary and hadOutage are false until then.
	primaryAt, outageAt   time.Duration
	wasPrimary, hadOutage bool
}

// observe records one reading, and returns role.Facts.LatelyPrimary.
func (r *routes) observe(primary, outage bool, now time.Duration) bool {
	if primary {
		r.wasPrimary, r.primaryAt = true, now
	}
	if outage {
		r.hadOutage, r.outageAt = true, now
	}
	lag := pace.RoutesLag
	if r.hadOutage && now-r.outageAt < pace.RoutesLagAfterOutage {
		lag = pace.RoutesLagAfterOutage
	}
	return r.wasPrimary && now-r.primaryAt < lag
}
