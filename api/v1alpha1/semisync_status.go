package v1alpha1

// AcksBegan tells that commits have waited for acknowledgements since these were asked for.
func (s *ClusterStatus) AcksBegan() bool { return s.Acknowledgements() > 0 }

// Acknowledgements is how many replicas hold each commit that a client was told of; 0 where that is not known of any.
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
	// Effective is how many replicas hold each acknowledged commit, unless there is a lapse. The primary waits for no fewer.
	Effective int32 `json:"effective"`
	// Raise announces a higher number. It becomes the effective one once so many replicas hold what was committed before.
	// +optional
	Raise *SemiSyncRaise `json:"raise,omitempty"`
	// Ackers are the replicas that acknowledge.
	// +optional
	Ackers []string `json:"ackers,omitempty"`
	// Active is what the primary's server says: false while it commits without acknowledgements.
	Active bool `json:"active"`
	// Lapse tells that acknowledgements did not come within timeoutMillis, and the primary went on without them, or that it takes
	// those of servers that are no instances. It goes once as many replicas as must acknowledge hold what was committed until that
	// was over.
	// +optional
	Lapse *SemiSyncLapse `json:"lapse,omitempty"`
}

// SemiSyncRaise is a number of acknowledgements that primaries keep to already, and that no election counts on yet.
type SemiSyncRaise struct {
	// To is the number. A primary that has read it neither opens for writes with fewer nor goes back to fewer.
	To int32 `json:"to"`
	// ID tells this announcement from one that was withdrawn. It has no other meaning.
	ID string `json:"id"`
}

// SemiSyncLapse is what is known of commits that clients were told of and that maybe no replica holds.
type SemiSyncLapse struct {
	// Generation is the primary's.
	Generation int64 `json:"generation"`
	// Executed is what the primary had executed when it was last seen, at most some seconds ago while it answers, or when outsiders
	// began to acknowledge. A failover measures its loss by it.
	Executed string `json:"executed"`
	// Outsiders reports whether servers that are no instances acknowledged commits. What was answered after Executed may be with them
	// and the primary alone.
	// +optional
	Outsiders bool `json:"outsiders,omitempty"`
}
