package health

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// HasRecorded tells that an instance holds what is recorded of the primary. Under load nobody holds what that has just reported.
func HasRecorded(view *plan.View, name string) bool {
	recorded, err := view.Snapshot.Timeline.Parse(view.Cluster.Status.GTIDExecutedByInstance[view.Status.CurrentPrimary])
	return err == nil && view.Instance(name).Report.MySQL.Held().Contains(recorded)
}

// Stopped tells that a fenced instance has no server any more. An operator that has just started believes what was known.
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

// Broken tells that an instance's replication stopped with an error, or cannot go on, or does not reach a primary that is well. A
// connection that was lost because the primary changes or is down is no fault. An operator that has just started believes what was known.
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
	settled := view.Pending() == nil && i.Source() == view.Status.CurrentPrimary && view.PrimaryWritable()
	fault := i.Report.MySQL.Replication.Fault()
	return fault != nil && (fault.Applier || settled) || settled && cannotConnect(view, i)
}

// Disconnected tells that nothing is wrong with a replica but that it does not reach the primary, which is well. One that is not let in
// has another password than the primary: a copy of that has the right one.
func Disconnected(view *plan.View, i *snapshot.Instance) bool {
	if !i.Running() || i.Report.MySQL.Replication.Fault() != nil || i.Report.MySQL.Replication.Refused() {
		return false
	}
	_, outrun := NeedsPurged(view, i)
	return !outrun && Broken(view, i)
}

// connectTimeout is how long a replica may take to reach a primary that is well.
const connectTimeout = 30 * time.Second

// cannotConnect tells that a replica tries in vain to reach the primary, and has heard nothing of it for too long while that was well.
func cannotConnect(view *plan.View, i *snapshot.Instance) bool {
	r, well := i.Report.MySQL.Replication, view.Status.PrimaryHealthySince
	silence := time.Duration(r.HeartbeatAgeMillis) * time.Millisecond
	if silence < 0 {
		// It has heard nothing since its server was started.
		silence = i.Report.ReadAt.Sub(i.Report.Server.Since)
	}
	return r.Unconnected() != "" && silence >= connectTimeout && well != nil && view.Snapshot.Now.Sub(well.Time) >= connectTimeout
}

// Following tells that an instance is a replica that follows the primary, however far behind, and is to go on with that.
func Following(view *plan.View, i *snapshot.Instance) bool {
	return Receiving(view, i) && i.Report.MySQL.Replication.SQLRunning
}

// Receiving tells the same, whether it applies what it receives or not.
func Receiving(view *plan.View, i *snapshot.Instance) bool {
	if !i.Running() || i.Name == view.Status.LeavingInstance || i.Stopping() || i.Source() != view.Status.CurrentPrimary || view.Diverged(i.Name) || view.Fenced(i.Name) || view.Discarding(i.Name) {
		return false
	}
	r := i.Report.MySQL.Replication
	return r.IORunning && r.Connected
}

// MaxSecondsBehind is how many seconds a replica may be behind that gets the role when nothing hurries: until it has applied that,
// nobody can write.
const MaxSecondsBehind = 10

// CaughtUp reports whether a fit replica is no further behind, as its server says, which knows of what it has received alone, and holds
// what is recorded of the primary. The heartbeat would know of both; but it compares the clocks of two machines, and where these differ
// nobody would ever have caught up.
func CaughtUp(view *plan.View, i *snapshot.Instance) bool {
	behind := i.Report.MySQL.Replication.SecondsBehind
	return behind != nil && *behind <= MaxSecondsBehind && HasRecorded(view, i.Name)
}
