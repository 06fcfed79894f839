package replication

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"cnmsql.co/operator/internal/protocol/pace"
)

// routes estimates whether the -rw Service may still route to this instance. A former primary that admitted those clients
// would serve them a replica's stale reads.
type routes struct {
	// primaryAt is when the instance was last seen to be the primary, and outageAt when the API server was last seen to be
	// unreachable. wasPrimary and hadOutage are false until then.
	primaryAt, outageAt   time.Duration
	wasPrimary, hadOutage bool
	// marker is a file that exists while an outage delays the routes, or "". A long outage restarts the container, and
	// the next manager has the same address. marked is true if the file was last known to exist.
	marker string
	marked bool
}

// resumeRoutes returns the routes of a manager that starts. If the marker exists, the outage counts as just ended.
func resumeRoutes(marker string, now time.Duration) routes {
	r := routes{marker: marker}
	if _, err := os.Stat(marker); err == nil {
		r.marked = true
		r.observe(true, true, now)
	}
	return r
}

// observe records one reading.
func (r *routes) observe(primary, outage bool, now time.Duration) {
	if primary {
		r.wasPrimary, r.primaryAt = true, now
	}
	if outage {
		r.hadOutage, r.outageAt = true, now
	}
}

// mayRouteHere returns role.Facts.LatelyPrimary.
func (r *routes) mayRouteHere(now time.Duration) bool {
	return r.wasPrimary && now-r.primaryAt < pace.RoutesLag || r.delayed(now)
}

// delayed reports whether both an outage and the instance's time as the primary were recent.
func (r *routes) delayed(now time.Duration) bool {
	return r.wasPrimary && r.hadOutage && now-min(r.primaryAt, r.outageAt) < pace.RoutesLagAfterOutage
}

// mark creates or removes the marker, if that is due.
func (r *routes) mark(now time.Duration) error {
	if r.marker == "" || r.marked == r.delayed(now) {
		return nil
	}
	if r.marked = !r.marked; r.marked {
		return os.WriteFile(r.marker, nil, 0o600)
	}
	if err := os.Remove(r.marker); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// latelyPrimary updates the routes, and returns role.Facts.LatelyPrimary.
func (l *Loop) latelyPrimary(primary bool, now time.Duration) bool {
	l.routes.observe(primary, l.o.Watcher.Disconnected() || l.o.Keeper.Failing(), now)
	if err := l.routes.mark(now); err != nil {
		l.o.Log.Error(err, "cannot update the record of an API server outage")
	}
	return l.routes.mayRouteHere(now)
}
