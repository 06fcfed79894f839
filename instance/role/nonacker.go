package role

// stopAcknowledging turns off the replica side of semi-sync on a replica that is never promoted. It precedes every step
// that starts the receiver.
func stopAcknowledging(f Facts, i Intent) (Decision, bool) {
	switch {
	case i.NonAcker == 0 || !acknowledges(f):
		return Decision{}, false
	case f.MySQL.SemiSync.ReplicaEnabled:
		return do(Replica, StopAcks, "disabling semi-sync acknowledgements because this instance is never promoted"), true
	}
	return do(Replica, StopReceiver, "restarting the receiver without semi-sync acknowledgements"), true
}

// acknowledges reports whether a running server acknowledges commits, or would once its receiver starts.
func acknowledges(f Facts) bool {
	s := f.MySQL.SemiSync
	return s.ReplicaEnabled || s.ReplicaActive && f.MySQL.Replication.Receives()
}

// confirmedNonAcker returns Intent.NonAcker once the server no longer acknowledges, and 0 until then.
func confirmedNonAcker(f Facts, i Intent) int64 {
	if f.MySQL == nil || acknowledges(f) {
		return 0
	}
	return i.NonAcker
}

// AcksAsReplica reports whether the step ReplicaSemiSync leaves the replica side enabled.
func AcksAsReplica(f Facts, i Intent) bool {
	s := f.MySQL.SemiSync
	return i.NonAcker == 0 && (s.ReplicaEnabled || f.SemiSync && !s.ReplicaMissing)
}
