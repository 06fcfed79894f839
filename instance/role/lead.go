package role

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// leads reports whether this instance has passed the checks of resume, and nothing has ended its role since.
func leads(f Facts, i Intent) bool {
	return f.source().Leading && f.MySQL.Closed() && i.CurrentPrimary == f.Instance && i.pending() == nil &&
		f.Lease.held() && !f.Lease.Unwatched && !f.StepDownDue && !i.Fenced && !i.Diverged
}

// withdraw drops the handover lock and stops the source channel of a read-only server that does not lead a replica
// cluster. It precedes the release of the lease, and making the server writable.
//
// It also removes the channel from every instance but the primary. A clone can have one, and on MySQL the statements
// for the default channel would act on it too.
func withdraw(f Facts, i Intent) (Decision, bool) {
	switch s := f.source(); {
	case leads(f, i) && i.Replica.ReadOnly(), i.Fenced && (f.ServerStuck || f.ServerHeld):
		// In the second case mysqld is killed. The lease is released only after that.
	case s.Locked:
		return do(Replica, DropHandover, "releasing the handover lock"), true
	case s.Channel.Runs():
		return do(Replica, StopSource, "stopping replication from the source"), true
	case s.Channel != nil && i.CurrentPrimary != f.Instance:
		return do(Replica, RemoveSource, "removing the source channel because this instance is not the primary"), true
	}
	return Decision{}, false
}

// stopWrites demotes a writable primary whose Cluster is read-only. It keeps the lease and keeps admitting clients: the
// Cluster that takes over logs in as one.
func stopWrites(i Intent) Decision {
	d := do(Replica, Demote, "writable although the Cluster is a replica cluster")
	d.Step.Reads = i.pending() == nil
	if d.Step.Reads && i.Replica.State == api.ReplicaDemoting {
		d.Role, d.ReadOnlyPrimary, d.Why = Primary, true, "stopping writes because the Cluster is being demoted"
	}
	return d
}

// beginLeading ends resume in a replica cluster.
func beginLeading(f Facts, i Intent) Decision {
	if !f.MySQL.Offline && readsAwaitDemotion(f, i) {
		return do(Replica, Demote, "refusing clients until the replicas hold its last transactions, or the demotion is recorded")
	}
	if !i.Live {
		return do(Replica, Confirm, "rereading the Cluster and the Lease")
	}
	d := do(Primary, Lead, "serving as the read-only primary of a replica cluster")
	d.ReadOnlyPrimary = true
	return d
}

// leadUntilWritable keeps a read-only primary in its role during the steps that make it writable, so that it stays ready
// and routed.
func leadUntilWritable(f Facts, i Intent, d Decision) Decision {
	if leads(f, i) && !i.Replica.ReadOnly() && !slices.Contains([]StepKind{Wait, ReleaseLease}, d.Step.Kind) {
		d.Role, d.ReadOnlyPrimary = Primary, true
	}
	return d
}

// lead is the steady state of the primary of a replica cluster.
func lead(f Facts, i Intent) Decision {
	d := leadStep(f, i)
	s, report := f.source(), d.following()
	d.Role, d.ReadOnlyPrimary, report.Streaming = Primary, true, s.Channel.Streams() && s.Retried == nil
	report.LeftOut = s.LeftOut
	if s.Read != nil {
		report.Source, report.SourceAgeMillis = &s.Read.State, s.Read.Age.Milliseconds()
	}
	if s.Lag != nil {
		report.LagMillis = new(s.Lag.Milliseconds())
	}
	return d
}

// leadStep begins with what the other Cluster of a cutover waits for.
func leadStep(f Facts, i Intent) Decision {
	m, s := f.MySQL, f.source()
	if d, due := keepHandoverLock(f, i); due {
		return d
	}
	switch r := m.Replication; {
	case m.Offline && !readsAwaitDemotion(f, i):
		return do(Primary, AdmitClients, "admitting clients")
	case m.Offline && f.Peers == nil && s.Completed == i.Replica.Attempt:
		// A lost replica delays the query, so the demotion is reported first.
		return askAckers()
	case replicationLeftOver(f):
		return do(Primary, ResetReplica, "removing the old replication configuration")
	case r != nil && (r.IORunning || r.SQLRunning):
		return do(Primary, StopReplica, "stopping replication on the default channel")
	case s.Channel != nil && s.Channel.Obsolete:
		return do(Primary, RemoveSource, "removing the channel of the former source")
	case i.Replica.State == api.ReplicaDemoting:
		return complete(f, i, "writes have stopped; waiting for the operator to record the demotion")
	case m.SemiSync.SourceEnabled || m.SemiSync.ReplicaEnabled:
		// The applier must not wait for acknowledgements, and the source must not count this server as an acker.
		return do(Primary, SemiSyncOff, "disabling semi-sync on the primary of a replica cluster")
	case i.Replica.Promoting():
		return promoteCluster(f, i)
	}
	return followSource(f, i)
}

// keepHandoverLock holds the lock exactly while this Cluster promises not to accept writes before it has checked its
// source. A cached Cluster could predate a promotion that has already completed.
func keepHandoverLock(f Facts, i Intent) (Decision, bool) {
	r, locked := i.Replica, f.source().Locked
	switch wanted := r.State == api.ReplicaFollowing && r.Handover && !r.Unreadable && f.executed().Contains(r.Final); {
	case locked == wanted:
		return Decision{}, false
	case locked:
		return do(Primary, DropHandover, "releasing the handover lock"), true
	case !i.Live:
		return do(Primary, Confirm, "rereading the Cluster before taking the handover lock"), true
	}
	return do(Primary, TakeHandover, "taking the handover lock, which lets the other Cluster be promoted"), true
}

// complete stops the channel, and then reports the attempt as completed.
func complete(f Facts, i Intent, why string) Decision {
	if f.source().Channel.Runs() {
		return do(Primary, StopSource, "stopping replication from the source")
	}
	d := wait(Primary, why)
	d.following().Completed = i.Replica.Attempt
	return d
}

// belowFloor returns why a server has lost what its Cluster was promoted with, or "".
func belowFloor(f Facts, r *ReplicaIntent) string {
	switch {
	case r == nil || r.ReadOnly():
		return ""
	case r.Unreadable:
		return "status.replica has an invalid GTID set"
	case !f.executed().Contains(r.Promoted):
		return fmt.Sprintf("it lost transactions that it had when the Cluster was promoted: %s", r.Promoted.Minus(f.executed()))
	}
	return ""
}

// following returns the decision's report about the source, and creates it if there is none.
func (d *Decision) following() *protocol.Following {
	if d.Following == nil {
		d.Following = &protocol.Following{}
	}
	return d.Following
}

// with adds the problems that are not nil and have a new reason. The first one explains a wait.
func (d Decision) with(problems ...*protocol.SourceProblem) Decision {
	report := d.following()
	for _, p := range problems {
		if p != nil && !slices.ContainsFunc(report.Problems, func(q protocol.SourceProblem) bool { return q.Reason == p.Reason }) {
			report.Problems = append(report.Problems, *p)
		}
	}
	if len(report.Problems) > 0 && d.idle() {
		d.Step.Kind, d.Why = Wait, report.Problems[0].Message
	}
	return d
}

func (d Decision) idle() bool { return d.Step.Kind == Wait || d.Step.Kind == Rest }
