package v1alpha1

// AcksBegan reports whether a replica has every commit, which has been so since semi-sync was enabled or the primary was
// last alone.
func (s *ClusterStatus) AcksBegan() bool { return s.Acknowledgements() > 0 }

// Acknowledgements is how many replicas have every commit that returned to a client; 0 if there is no such guarantee.
func (s *ClusterStatus) Acknowledgements() int {
	if s.SemiSync == nil {
		return 0
	}
	return int(s.SemiSync.Effective)
}

// AcksRaise is the higher number of acknowledgements that is announced; the zero value when none is.
func (s *ClusterStatus) AcksRaise() SemiSyncRaise {
	if s.SemiSync == nil || s.SemiSync.Raise == nil {
		return SemiSyncRaise{}
	}
	return *s.SemiSync.Raise
}

// SemiSyncStatus is the state of semi-synchronous replication.
type SemiSyncStatus struct {
	// Configured is spec.minSyncReplicas.
	Configured int32 `json:"configured"`
	// Effective is how many replicas have every acknowledged commit, unless lapse is set. The primary never waits for
	// fewer. At 0 it may commit alone, so a failover needs it to come back.
	Effective int32 `json:"effective"`
	// Raise announces a higher acknowledgement count. It becomes effective once that many replicas have all earlier
	// commits.
	// +optional
	Raise *SemiSyncRaise `json:"raise,omitempty"`
	// Ackers are the replicas that acknowledge commits.
	// +optional
	Ackers []string `json:"ackers,omitempty"`
	// Active is the semi-sync status that the primary reports: false while it commits without acknowledgements.
	Active bool `json:"active"`
	// Lapse is set if the primary committed without acknowledgements after a timeout or KILL, or accepted acknowledgements
	// from external replicas. It is cleared once the required number of replicas have all commits from that period.
	// +optional
	Lapse *SemiSyncLapse `json:"lapse,omitempty"`
}

// SemiSyncRaise is an acknowledgement count that primaries already enforce but elections do not rely on yet.
type SemiSyncRaise struct {
	// To is the new count. A primary that has read it neither becomes writable with a lower count nor falls back to
	// one.
	To int32 `json:"to"`
	// ID distinguishes this announcement from a withdrawn one. It has no other meaning.
	ID string `json:"id"`
}

// SemiSyncLapse describes commits that returned to clients but may be on no replica.
type SemiSyncLapse struct {
	// Generation is the primary generation in which the lapse occurred.
	Generation int64 `json:"generation"`
	// Executed is the primary's last observed gtid_executed (a few seconds old at most while it is reachable), or its
	// value when external replicas started acknowledging. A failover measures its loss against it.
	Executed string `json:"executed"`
	// Outsiders is true if external replicas acknowledged commits. Commits after executed may exist only on them and
	// the primary.
	// +optional
	Outsiders bool `json:"outsiders,omitempty"`
}

// PrimaryShutdown describes a shutdown that may have confirmed commits which are on no replica.
type PrimaryShutdown struct {
	// Generation is the primary generation in which the server was shut down.
	Generation int64 `json:"generation"`
	// Executed is the primary's gtid_executed after its restart, which includes those commits; absent until it is known.
	// +optional
	Executed string `json:"executed,omitempty"`
}
