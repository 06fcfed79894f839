package ruletest

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Holds sets what an instance has executed, and what it has received from its source.
func (w *World) Holds(n int, executed, received string) *World {
	m := w.Inst(n).Report.MySQL
	m.Executed = GTIDs(executed)
	if m.Replication != nil {
		m.Replication.Received = GTIDs(received)
	}
	return w
}

// Follows makes an instance a replica of another.
func (w *World) Follows(n, source int) {
	m := w.Inst(n).Report.MySQL
	m.ReadOnly, m.SuperReadOnly = true, true
	m.Replication = &protocol.Replication{
		SourceHost: w.Cluster.InstanceHost(w.Cluster.InstanceName(int32(source))), SourceUUID: UUIDs[source-1],
		IORunning: true, Connected: true, SQLRunning: true, Received: w.Inst(source).Report.MySQL.Executed, HeartbeatAgeMillis: 500, SecondsBehind: new(int64(0)),
	}
	w.Inst(n).Report.Role = protocol.Role{Name: api.RoleReplica, Generation: w.Cluster.Status.CurrentPrimaryGeneration}
}

// Backlog makes a replica report that its applier is d behind.
func (w *World) Backlog(n int, d time.Duration) *World {
	w.Inst(n).Report.MySQL.Replication.SecondsBehind = new(int64(d.Seconds()))
	return w
}

// Lag sets a replica's heartbeat lag. A negative d means unknown.
func (w *World) Lag(n int, d time.Duration) *World {
	h := &protocol.Heartbeat{}
	if d >= 0 {
		h.LagMillis = new(d.Milliseconds())
	}
	w.Inst(n).Report.Heartbeat = h
	return w
}

// Purge removes transactions from the primary's binary logs.
func (w *World) Purge(text string) *World {
	w.Inst(1).Report.MySQL.Purged = GTIDs(text)
	return w
}

// Histories sets the history that each instance reports.
func (w *World) Histories(all ...int64) *World {
	for n, history := range all {
		w.Inst(n + 1).Report.MySQL.History = history
	}
	return w
}

// Runs sets the server versions of the three instances.
func (w *World) Runs(primary, second, third string) *World {
	w.Cluster.Status.ServerVersion = primary
	for n, version := range []string{primary, second, third} {
		if r := w.Inst(n + 1).Report; r != nil {
			r.Server.Version = version
		}
	}
	return w
}

// Archive enables archiving, with the GTID sets that the archive covers and has disowned.
func (w *World) Archive(covered, disowned string) *World {
	w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{
		Enabled: true, LastArchivedGTID: GTIDs(covered).String(), DisownedGTIDs: GTIDs(disowned).String(),
	}
	return w
}

// SemiSync makes commits wait for this many replicas, with this data durability. Preferred comes with AcceptingLoss.
func (w *World) SemiSync(effective int32, durability api.DataDurability) *World {
	w.Cluster.Spec.MinSyncReplicas = max(effective, 1)
	w.Cluster.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), DataDurability: durability}
	if durability == api.DurabilityPreferred {
		w.AcceptingLoss()
	}
	w.Cluster.Status.SemiSync = &api.SemiSyncStatus{Configured: effective, Effective: effective}
	if i := w.Instance(w.Cluster.Status.CurrentPrimary); i.Running() {
		i.Report.MySQL.SemiSync.SourceEnabled, i.Report.MySQL.SemiSync.SourceActive = true, true
	}
	return w
}

// Ackers sets the replicas that the status lists as acknowledging.
func (w *World) Ackers(names ...string) *World {
	w.Cluster.Status.SemiSync.Ackers = names
	return w
}

// Lapse records that the primary of a generation committed without acknowledgements, and what it had executed then.
func (w *World) Lapse(generation int64, executed string) *World {
	w.Cluster.Status.SemiSync.Lapse = &api.SemiSyncLapse{Generation: generation}
	return w.LapseText(GTIDs(executed).String())
}

// LapseText sets the lapse's GTID set verbatim.
func (w *World) LapseText(executed string) *World {
	w.Cluster.Status.SemiSync.Lapse.Executed = executed
	return w
}

// ExternalAckers records that external replicas acknowledged commits. All instances hold the recorded set.
func (w *World) ExternalAckers() *World {
	w.Lapse(3, "1:1-100").Cluster.Status.SemiSync.Lapse.Outsiders = true
	return w
}

// Leaves makes a replica stop receiving, as its manager does during a scale-down.
func (w *World) Leaves(n int) *World {
	r := w.Inst(n).Report
	r.Role.Name, r.MySQL.SemiSync.ReplicaActive = protocol.RoleLeaving, false
	r.MySQL.Replication.IORunning, r.MySQL.Replication.Connected = false, false
	w.Inst(1).Report.MySQL.SemiSync.Clients = 1
	return w
}

// AcceptingLoss sets a loss limit that no candidate exceeds, unless there is one, so that a failover may lose acknowledged commits.
func (w *World) AcceptingLoss() *World {
	if f := w.Cluster.Spec.FailoverPolicy; f.MaxTransactionsBehind == nil {
		f.MaxTransactionsBehind = new(int64(1_000_000))
	}
	return w
}
