package role

// stopAcknowledging turns off the replica side of semi-sync on a replica in status.neverPromote. It precedes every step
// that starts the receiver.
func stopAcknowledging(f Facts, i Intent) (Decision, bool) {
	switch {
	case i.NonAcker == 0 || !acknowledges(f):
		return Decision{}, false
	case f.MySQL.SemiSync.ReplicaEnabled:
		return do(Replica, StopAcks, "disabling semi-sync acknowledgements because status.neverPromote lists this instance"), true
	}
	return do(Replica, StopReceiver, "restarting the receiver without semi-sync acknowledgements"), true
}

// acknowledges reports whether a running server acknowledges commits, or would once its receiver starts.
func acknowledges(f Facts) bool {
	s := f.MySQL.SemiSync
	return s.ReplicaEnabled || s.ReplicaActive && f.MySQL.Replication.Receives()
}

// confirmedNonAcker returns Intent.NonAcker once the server no longer acknowledges, and 0 until then. A server
// that has exited starts with replication stopped.
func confirmedNonAcker(f Facts, i Intent) int64 {
	if !f.ServerGone && (f.MySQL == nil || acknowledges(f)) {
		return 0
	}
	return i.NonAcker
}

// AcksAsReplica reports whether the step ReplicaSemiSync leaves the replica side enabled.
func AcksAsReplica(f Facts, i Intent) bool {
	s := f.MySQL.SemiSync
	return i.NonAcker == 0 && (s.ReplicaEnabled || f.SemiSync && !s.ReplicaMissing)
}

// needsSemiSyncToAttach reports whether a replica that must not acknowledge lacks transactions that it committed as the
// primary. MariaDB skips those unless the connection is semi-sync.
func needsSemiSyncToAttach(f Facts, i Intent, primary Peer) bool {
	return i.NonAcker != 0 && !i.Timeline.IsZero() && !f.MySQL.Executed.Contains(i.Timeline.BySource(primary.Executed, f.MySQL.ServerUUID))
}
