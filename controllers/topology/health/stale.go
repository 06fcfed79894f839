package health

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// A replica becomes stale above StaleLag, and current again at currentLag. The gap keeps a replica whose lag hovers
// around one of them from changing Services back and forth.
const (
	StaleLag   = 30 * time.Second
	currentLag = StaleLag / 2
)

// Stale reports whether reads should avoid a replica because of its lag. With maxReadyLag, its readiness decides that
// instead. A replica that cannot be read keeps its last verdict.
func Stale(view *plan.View, i *snapshot.Instance) bool {
	if view.Cluster.MaxReadyLag() > 0 || !view.IsMember(i.Name) || i.Name == view.Status.CurrentPrimary || view.Discarding(i.Name) {
		return false
	}
	was := slices.Contains(view.Cluster.Status.StaleReplicas, i.Name)
	switch {
	case !i.Running() || !i.Joined() || i.Report.MySQL.Replication == nil:
		return was
	case was:
		return !caughtUp(view, i)
	}
	return view.Pending() == nil && view.PrimaryLeads() && !HeartbeatStalled(view) && fellBehind(view, i)
}

// fellBehind reports whether a replica's lag exceeds StaleLag by each measure that it has. Neither suffices alone: clock
// skew and a pause of the primary inflate the heartbeat lag, and a long transaction inflates the server's figure.
func fellBehind(view *plan.View, i *snapshot.Instance) bool {
	lag, hasHeartbeat := i.Lag()
	late := hasHeartbeat && RoundLag(view, lag) > StaleLag
	if behind, known := serverLag(i); known {
		return behind > StaleLag && (late || !hasHeartbeat)
	}
	// A replication thread is not running. That is normal just after a failover, whose duration the heartbeat lag includes.
	since := view.Status.PrimaryHealthySince
	return late && since != nil && view.Snapshot.Now.Sub(since.Time) > StaleLag
}

// caughtUp reports whether a replica's lag is at most currentLag by either measure. The server's figure ignores what the
// replica has not received, so it counts only with the primary's recorded transactions.
func caughtUp(view *plan.View, i *snapshot.Instance) bool {
	if lag, known := i.Lag(); known && RoundLag(view, lag) <= currentLag {
		return true
	}
	behind, known := serverLag(i)
	return known && behind <= currentLag && HasRecorded(view, i.Name)
}

// serverLag returns a replica's Seconds_Behind_Source.
func serverLag(i *snapshot.Instance) (lag time.Duration, known bool) {
	seconds := i.Report.MySQL.Replication.SecondsBehind
	if seconds == nil {
		return 0, false
	}
	return time.Duration(*seconds) * time.Second, true
}
