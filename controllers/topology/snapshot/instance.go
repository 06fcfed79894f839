package snapshot

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// HeardSource reports whether a replica has received something from its source within that time.
func (i *Instance) HeardSource(within time.Duration) bool {
	if i.Source() == "" {
		return false
	}
	age := i.Report.MySQL.Replication.HeartbeatAgeMillis
	return age >= 0 && time.Duration(age)*time.Millisecond+i.Age < within
}

// Lag is an instance's current heartbeat lag. known is false if it cannot be measured.
func (i *Instance) Lag() (lag time.Duration, known bool) {
	if !i.Running() {
		return 0, false
	}
	lag, known = i.Report.Lag()
	return lag + i.Age, known
}

// ReceiverStopped reports whether the instance has stopped its receiver in order to leave. One that merely is not
// receiving could resume: for example, its server restarted and it has not seen the instruction yet.
func (i *Instance) ReceiverStopped() bool {
	return i.Running() && i.Joined() && !i.ReceiverRunning() && i.Report.Role.Name == protocol.RoleLeaving
}

// ReceiverRunning reports whether the server is connected or connecting to its source. The instance must be Running.
func (i *Instance) ReceiverRunning() bool {
	return i.Report.MySQL.Replication.Receives()
}

// RefusesPromotion reports whether an instance refuses its promotion in this transition.
func (i *Instance) RefusesPromotion(t *api.PrimaryTransition) bool {
	return i != nil && i.Report != nil && t != nil && i.Report.Role.PromotionRefusedAttempt == t.Attempt
}

// Settling reports whether the instance's state will soon be known. Either its server has just started and is
// connecting to the primary, or it has not been read yet, as after an operator start.
func (i *Instance) Settling(now time.Time) bool {
	switch {
	case i == nil || i.Pod == nil || !i.Pod.Running:
		return false
	case i.Report == nil, i.Report.Server.State == protocol.ServerRunning && i.Report.MySQL == nil:
		return i.Unread < protocol.SilentAfter
	}
	// This uses another node's wall clock.
	r := i.Report.MySQL
	return i.Running() && r.Replication != nil && r.Replication.IORunning && !r.Replication.Connected && now.Sub(i.Report.Server.Since).Abs() < protocol.SilentAfter
}

// Running reports whether the instance's server responds to its manager.
func (i *Instance) Running() bool {
	return i != nil && i.Report != nil && i.Report.Server.State == protocol.ServerRunning && i.Report.MySQL != nil
}

// Ready reports whether the Pod is Ready and its manager agrees. The kubelet probes periodically, so a killed server
// stays Ready for some seconds.
func (i *Instance) Ready() bool {
	return i != nil && i.Pod != nil && i.Pod.Ready && (i.Report == nil || i.Report.Server.State == protocol.ServerRunning)
}

// DataGone reports whether the instance's volume is missing, or that its manager found it empty.
func (i *Instance) DataGone() bool {
	return i == nil || len(i.MissingVolumes) > 0 || i.Report != nil && i.Report.Provision != nil && !i.Report.Provision.Unseen()
}

// Joined reports whether the instance has its data.
func (i *Instance) Joined() bool {
	return i != nil && i.Report != nil && i.Report.Provision == nil
}

// Writable reports whether the instance reports itself as the writable primary of this generation.
func (i *Instance) Writable(generation int64) bool {
	return i.Running() && i.Report.Role.Generation == generation && i.Report.MySQL.Writable()
}

// Leads reports whether the instance serves as the primary that the status describes: it is writable in this generation,
// or it is the read-only primary of a Cluster that is not promoted.
func (i *Instance) Leads(s *api.ClusterStatus) bool {
	return i.Writable(s.CurrentPrimaryGeneration) ||
		s.ReadOnly() && i.Running() && i.Report.Role.Generation == s.CurrentPrimaryGeneration && i.Report.Leads()
}

// StorageProblem returns why the server cannot write to its volumes; empty when it can, or that is unknown.
func (i *Instance) StorageProblem() string {
	if i == nil {
		return ""
	}
	return i.Report.NoRoom()
}

// Source is the instance that this one replicates from; empty if there is none.
func (i *Instance) Source() string {
	if !i.Running() || i.Report.MySQL.Replication == nil {
		return ""
	}
	return protocol.HostInstance(i.Report.MySQL.Replication.SourceHost)
}

// Stopping reports whether the Pod is terminating or its manager was signaled to stop. A node that shuts down stops its
// Pods before the API server knows.
func (i *Instance) Stopping() bool {
	return i != nil && i.Pod != nil && (i.Pod.Terminating || i.Report != nil && i.Report.Stopping)
}

// ExpectedBack is how much longer an unread instance is expected to return with its data: it was just lost or is
// starting, and nothing known prevents its return. With a bound that lets nodes boot (OutageTimeout), a Pod's problem
// is ignored, because its node may still be booting.
func (i *Instance) ExpectedBack(bound time.Duration) time.Duration {
	switch {
	case i == nil || i.Refused != "" || len(i.MissingVolumes) > 0 || slices.ContainsFunc(i.Volumes, func(v Volume) bool { return v.Terminating }):
		return 0
	case i.Pod != nil && i.Pod.Trouble != "" && !i.Pod.Overdue && bound <= ReturnTimeout:
		return 0
	case i.Report != nil && i.Report.Provision != nil && (!i.Report.Provision.Unseen() || i.Report.Provision.Attempts > 0):
		// The manager has checked the data directory and is provisioning it again.
		return 0
	}
	return max(bound-i.Unread, 0)
}

// Recreating reports whether the Pod was deleted and nothing known prevents its replacement from running soon.
func (i *Instance) Recreating() bool {
	return i != nil && (i.Pod == nil || i.Stopping()) && i.ExpectedBack(ReturnTimeout) > 0
}

// Starting reports whether the server is starting, or is about to because it was unfenced.
func (i *Instance) Starting() bool {
	return i != nil && i.Pod != nil && !i.Stopping() && i.Report != nil &&
		(i.Report.Server.State == protocol.ServerStarting || i.Report.Server.State == protocol.ServerFenced)
}

// Unreachable reports whether the instance was queried and did not respond.
func (i *Instance) Unreachable() bool { return i != nil && i.Report == nil && i.Asked }

// ReturnTimeout is how long an election waits for recently lost instances that it could proceed without. After all Pods
// are killed or several nodes restart, they return one by one. An instance that has been gone this long is no longer
// expected. An election that is repeated because its winner could not finish waits again.
const ReturnTimeout = 45 * time.Second

// KubeletSilent reports whether an unreachable instance's Pod still shows as running or terminating, as on a lost node.
func (i *Instance) KubeletSilent() bool {
	return i != nil && i.Pod != nil && i.Report == nil && (i.Pod.Terminating || i.Pod.Running)
}

// Delayed reports whether a replica applies with a configured delay.
func (i *Instance) Delayed() bool { return i.Running() && i.Report.MySQL.Replication.Delayed() }

// RefusesClients reports whether the instance is a writable primary that refuses clients until replicas hold its
// transactions.
func (i *Instance) RefusesClients() bool {
	if !i.Running() {
		return false
	}
	m := i.Report.MySQL
	return m.Writable() && m.Offline && m.SemiSync.SourceEnabled
}
