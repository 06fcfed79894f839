package health

import (
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Lagging reports whether maxReadyLag keeps a replica from being Ready.
func Lagging(view *plan.View, i *snapshot.Instance) bool {
	bound := view.Cluster.MaxReadyLag()
	if bound == 0 || !i.Running() || !i.Joined() || i.Pod == nil || i.Pod.Ready || i.Name == view.Status.CurrentPrimary {
		return false
	}
	lag, known := i.Lag()
	return !known || lag > bound
}

// clockStep is by how much the time since a failure may exceed a replica's lag, through clock skew or late heartbeats.
const clockStep = time.Minute

// LagAtFailure is an instance's lag when the primary's failure was first observed. No heartbeat was written since, so
// a lag far below the time since then means that a clock was set. The present lag is then the only known bound.
func LagAtFailure(view *plan.View, i *snapshot.Instance) (lag time.Duration, known bool) {
	lag, known = i.Lag()
	if since := view.Status.PrimaryFailingSince; since != nil && view.Snapshot.Now.Sub(since.Time) <= lag+clockStep {
		lag -= max(view.Snapshot.Now.Sub(since.Time), 0)
	}
	return max(lag, 0), known
}

// RoundLag is a lag as the status shows it: 0 for less than can be measured.
func RoundLag(view *plan.View, lag time.Duration) time.Duration {
	if lag < 2*view.Cluster.HeartbeatInterval()+lagNoise {
		return 0
	}
	return lag.Round(time.Second)
}

// lagNoise is the apparent lag of a replica that is caught up, on top of one heartbeat interval between writes and one
// between reads: the time between two reports, plus a second for a late write or read.
const lagNoise = protocol.WatchHeartbeat + time.Second

// HeartbeatStalled reports whether the primary cannot commit its heartbeat.
func HeartbeatStalled(view *plan.View) bool {
	i := view.Primary()
	return i.Running() && (i.StorageProblem() != "" || i.Report.CommitsWait() || i.Report.AcksMissing())
}
