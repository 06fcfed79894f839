package ruletest

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/protocol"
)

// Crash kills an instance's server. Its manager reports that, and releases the lease.
func (w *World) Crash(n int) *World {
	i := w.Inst(n)
	i.Report.Server = protocol.Server{State: protocol.ServerDown, LastExit: "killed by signal 9"}
	i.Report.MySQL = nil
	if w.Lease.HeldBy(i.Name) {
		w.Lease.Holder = ""
	}
	w.DisconnectReplicas(i.Name)
	return w
}

// Hang makes an instance's server stop responding to its manager, for longer than the timeout.
func (w *World) Hang(n int) *World {
	w.Inst(n).Report.MySQL, w.Inst(n).Unread = nil, api.PrimaryLeaseTTL
	return w
}

// DisconnectReplicas makes the replicas of an instance lose their connection to it.
func (w *World) DisconnectReplicas(source string) {
	for n := range w.Instances {
		if i := &w.Instances[n]; i.Source() == source {
			i.Report.MySQL.Replication.Connected = false
			i.Report.MySQL.Replication.HeartbeatAgeMillis = 60_000
		}
	}
}

// Unreachable makes an instance unreachable for the operator and for its replicas.
func (w *World) Unreachable(n int) *World {
	w.Inst(n).Report = nil
	w.DisconnectReplicas(w.Inst(n).Name)
	return w
}

// UnreachableFor makes an instance unreachable, and for this long already.
func (w *World) UnreachableFor(n int, since time.Duration) *World {
	w.Unreachable(n).Inst(n).Unread = since
	return w
}

// LosePod removes an instance's Pod.
func (w *World) LosePod(n int) *World {
	i := w.Inst(n)
	i.Pod, i.Report, i.Asked = nil, nil, false
	w.DisconnectReplicas(i.Name)
	return w
}

// DiskSpace sets the bytes that are available on the data volumes of instances.
func (w *World) DiskSpace(available uint64, ordinals ...int) *World {
	for _, n := range ordinals {
		w.Inst(n).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: available, Full: available == 0}}
	}
	return w
}

// FailsToStart makes an instance's server exit at every start.
func (w *World) FailsToStart(n int) *World {
	i := w.Inst(n)
	i.Pod.Ready, i.Report.MySQL = false, nil
	i.Report.Server = protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "corrupt page"}
	return w
}

// DuplicateKey stops a replica's applier with error 1062. It still receives and acknowledges.
func (w *World) DuplicateKey(n int) *World {
	r := w.Inst(n).Report.MySQL.Replication
	r.SQLRunning, r.SQLErrno, r.SQLError = false, int(errno.DuplicateEntry), "Duplicate entry"
	w.Inst(n).Pod.Ready = false
	return w
}

// StopReceiverAt stops a replica's receiver once it has executed this set.
func (w *World) StopReceiverAt(n int, executed string) *World {
	w.Holds(n, executed, "")
	r := w.Inst(n).Report.MySQL.Replication
	r.IORunning, r.Connected = false, false
	w.Inst(n).Pod.Ready = false
	return w
}

// CannotConnect makes a replica fail for a minute to connect to the primary, which has long been healthy.
func (w *World) CannotConnect(n int) *World {
	w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
	r := w.Inst(n).Report
	r.ReadAt, r.Server.Since = Now, Now.Add(-time.Hour)
	r.MySQL.Replication.Connected, r.MySQL.Replication.HeartbeatAgeMillis = false, 60_000
	r.MySQL.Replication.IOErrno, r.MySQL.Replication.IOError = int(errno.HostConnect), "This was attempt 60/100, with a delay of 1 seconds between attempts. Message: Can't connect"
	return w
}

// UnfinishedClone makes an instance await adoption with a volume that was never fully cloned.
func (w *World) UnfinishedClone(n int) {
	r := w.Inst(n).Report
	r.MySQL, r.Server.State, r.Provision = nil, protocol.ServerDown, &protocol.Provision{Step: protocol.StepAwaitingAdoption}
}
