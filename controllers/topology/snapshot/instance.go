package snapshot

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// HeardSource reports whether a replica has received something from its source within that time.
func (i *Instance) HeardSource(within time.Duration) bool {
	if i.Source() == "" {
		return false
	}
	age := i.Report.MySQL.Replication.HeartbeatAgeMillis
	return age >= 0 && time.Duration(age)*time.Millisecond+i.Age < within
}

// Lag is how far an instance is behind the primary by now, by the heartbeat; known is false where nobody can say.
func (i *Instance) Lag() (lag time.Duration, known bool) {
	if !i.Running() {
		return 0, false
	}
	lag, known = i.Report.Lag()
	return lag + i.Age, known
}

// ReceiverStopped tells that the instance has done what it is told when it leaves. One that only happens to receive nothing would go on:
// its server was restarted, for example, and it has not heard yet.
func (i *Instance) ReceiverStopped() bool {
	return i.Running() && i.Joined() && !i.ReceiverRunning() && i.Report.Role.Name == protocol.RoleLeaving
}

// OldManager tells that an instance's manager is of a version that knew neither of instances that leave nor told which change of
// primary it knows.
func (i *Instance) OldManager() bool {
	return i != nil && i.Report != nil && i.Report.Role.Attempt == nil
}

// ReceiverRunning tells that the instance's server, which was read, has a connection to its source or looks for one.
func (i *Instance) ReceiverRunning() bool {
	r := i.Report.MySQL.Replication
	return r != nil && (r.IORunning || r.Connected)
}

// RefusesPromotion reports whether an instance does not take the role that this change of primary gives it.
func (i *Instance) RefusesPromotion(t *api.PrimaryTransition) bool {
	return i != nil && i.Report != nil && t != nil && i.Report.Role.PromotionRefusedAttempt == t.Attempt
}

// Settling tells that more is known of an instance in a moment: its server was started a moment ago and connects to the primary, or
// nobody has read it yet, as when the operator has just begun.
func (i *Instance) Settling(now time.Time) bool {
	switch {
	case i == nil || i.Pod == nil || !i.Pod.Running:
		return false
	case i.Report == nil, i.Report.Server.State == protocol.ServerRunning && i.Report.MySQL == nil:
		return i.Unread < protocol.SilentAfter
	}
	// By the date of another machine.
	r := i.Report.MySQL
	return i.Running() && r.Replication != nil && r.Replication.IORunning && !r.Replication.Connected && now.Sub(i.Report.Server.Since).Abs() < protocol.SilentAfter
}

// Running tells that the instance's server answers its manager.
func (i *Instance) Running() bool {
	return i != nil && i.Report != nil && i.Report.Server.State == protocol.ServerRunning && i.Report.MySQL != nil
}

// Ready tells that the Pod is Ready, and its manager does not know better: the kubelet asks once in a while, and a server that has
// just been killed is Ready for some seconds.
func (i *Instance) Ready() bool {
	return i != nil && i.Pod != nil && i.Pod.Ready && (i.Report == nil || i.Report.Server.State == protocol.ServerRunning)
}

// DataGone tells that the instance's volume is missing, or that its manager found it empty.
func (i *Instance) DataGone() bool {
	return i == nil || len(i.MissingVolumes) > 0 || i.Report != nil && i.Report.Provision != nil && !i.Report.Provision.Unseen()
}

// Joined tells that the instance has its data.
func (i *Instance) Joined() bool {
	return i != nil && i.Report != nil && i.Report.Provision == nil
}

// Writable tells that the instance reports itself as the writable primary of this generation.
func (i *Instance) Writable(generation int64) bool {
	return i.Running() && i.Report.Role.Generation == generation && i.Report.MySQL.Writable()
}

// StorageProblem says why the instance's server cannot write to its volumes; empty when it can, or nobody knows.
func (i *Instance) StorageProblem() string {
	if i == nil {
		return ""
	}
	return i.Report.NoRoom()
}

// Source is the instance that this one replicates from; empty when from none.
func (i *Instance) Source() string {
	if !i.Running() || i.Report.MySQL.Replication == nil {
		return ""
	}
	return protocol.HostInstance(i.Report.MySQL.Replication.SourceHost)
}

// Stopping tells that the instance's Pod is on its way out, or its manager was told to end: a machine that shuts down ends its Pods
// before the API server hears of it.
func (i *Instance) Stopping() bool {
	return i != nil && i.Pod != nil && (i.Pod.Terminating || i.Report != nil && i.Report.Stopping)
}

// ExpectedBack is for how much longer the instance, which was not read, is expected to answer with the data that it had: it was
// lost a moment ago, or is being started, and nothing is known that keeps it from coming back. Where machines are given time to
// boot (OutageTimeout), what keeps a Pod from running may be that its own still does.
func (i *Instance) ExpectedBack(bound time.Duration) time.Duration {
	switch {
	case i == nil || i.Refused != "" || len(i.MissingVolumes) > 0 || slices.ContainsFunc(i.Volumes, func(v Volume) bool { return v.Terminating }):
		return 0
	case i.Pod != nil && i.Pod.Trouble != "" && !i.Pod.Overdue && bound <= ReturnTimeout:
		return 0
	case i.Report != nil && i.Report.Provision != nil && (!i.Report.Provision.Unseen() || i.Report.Provision.Attempts > 0):
		// The manager has looked at its data, and makes it anew.
		return 0
	}
	return max(bound-i.Unread, 0)
}

// Recreating tells that the instance's Pod was deleted, and nothing is known that keeps another one from running in a moment.
func (i *Instance) Recreating() bool {
	return i != nil && (i.Pod == nil || i.Stopping()) && i.ExpectedBack(ReturnTimeout) > 0
}

// Starting tells that the instance's server is being started, or is about to be since its fence has ended.
func (i *Instance) Starting() bool {
	return i != nil && i.Pod != nil && !i.Stopping() && i.Report != nil &&
		(i.Report.Server.State == protocol.ServerStarting || i.Report.Server.State == protocol.ServerFenced)
}

// Unreachable tells that the instance was asked and did not answer.
func (i *Instance) Unreachable() bool { return i != nil && i.Report == nil && i.Asked }

// ReturnTimeout is how long an election waits for those who were lost a moment ago, where it may go on without them: when all
// Pods were ended at once, or several machines restart, they come back one after the other. Who has been away for that
// long is not expected any more. One that is held again, since its winner could not finish, waits anew.
const ReturnTimeout = 45 * time.Second
