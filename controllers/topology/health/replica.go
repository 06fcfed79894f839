package health

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// HasRecorded reports whether an instance has the primary's recorded GTID set. Under load, no replica ever has the
// primary's latest reported set.
func HasRecorded(view *plan.View, name string) bool {
	recorded, err := view.Snapshot.Timeline.Parse(view.Cluster.Status.GTIDExecutedByInstance[view.Status.CurrentPrimary])
	return err == nil && view.Instance(name).Report.MySQL.Held().Contains(recorded)
}

// Stopped reports whether a fenced instance's server has stopped. An operator that has just started trusts the status.
func Stopped(view *plan.View, i *snapshot.Instance) bool {
	switch {
	case !view.Fenced(i.Name) || i.Pod == nil:
		return false
	case i.Report == nil:
		return !i.Asked && slices.Contains(view.Cluster.Status.StoppedInstances, i.Name)
	case i.Report.Provision != nil:
		return i.Report.Provision.Step == protocol.StepFenced
	}
	return i.Report.Server.State == protocol.ServerFenced
}

// Broken reports whether replication stopped with an error, cannot continue, or cannot reach a healthy primary. A
// connection lost because the primary is changing or down is not a fault. An operator that has just started trusts the
// status.
func Broken(view *plan.View, i *snapshot.Instance) bool {
	if _, is := NeedsPurged(view, i); is {
		return true
	}
	if i.Report == nil {
		return !i.Asked && i.Pod != nil && slices.Contains(view.Cluster.Status.ReplicationBrokenInstances, i.Name)
	}
	if !i.Running() || i.Name == view.Status.CurrentPrimary {
		return false
	}
	settled := view.Pending() == nil && i.Source() == view.Status.CurrentPrimary && view.PrimaryLeads()
	fault := i.Report.MySQL.Replication.Fault()
	return fault != nil && (fault.Applier || settled) || settled && cannotConnect(view, i)
}

// Disconnected reports whether a replica's only fault is that it cannot reach a healthy primary. A replica that is
// denied access does not count: its password differs from the primary's, which a clone fixes.
func Disconnected(view *plan.View, i *snapshot.Instance) bool {
	if !i.Running() || i.Report.MySQL.Replication.Fault() != nil || i.Report.MySQL.Replication.Refused() {
		return false
	}
	_, outrun := NeedsPurged(view, i)
	return !outrun && Broken(view, i)
}

// connectTimeout is how long a replica may take to reach a healthy primary.
const connectTimeout = 30 * time.Second

// cannotConnect reports whether a replica keeps failing to connect, and has received nothing for connectTimeout while
// the primary was healthy.
func cannotConnect(view *plan.View, i *snapshot.Instance) bool {
	r, well := i.Report.MySQL.Replication, view.Status.PrimaryHealthySince
	silence := time.Duration(r.HeartbeatAgeMillis) * time.Millisecond
	if silence < 0 {
		// It has received nothing since its server started.
		silence = serverUptime(i.Report)
	}
	return r.Unconnected() != "" && silence >= connectTimeout && well != nil && view.Snapshot.Now.Sub(well.Time) >= connectTimeout
}

// Following reports whether an in-service replica receives and applies from the primary, whatever its lag.
func Following(view *plan.View, i *snapshot.Instance) bool {
	return Receiving(view, i) && i.Report.MySQL.Replication.SQLRunning
}

// Receiving is like Following, but ignores the applier.
func Receiving(view *plan.View, i *snapshot.Instance) bool {
	if !i.Running() || i.Name == view.Status.LeavingInstance || i.Stopping() || i.Source() != view.Status.CurrentPrimary || view.Diverged(i.Name) || view.Fenced(i.Name) || view.Discarding(i.Name) {
		return false
	}
	r := i.Report.MySQL.Replication
	return r != nil && r.IORunning && r.Connected
}
